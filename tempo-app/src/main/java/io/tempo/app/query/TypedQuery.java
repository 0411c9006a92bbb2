package io.tempo.app.query;

import io.tempo.core.traceql.Pipeline;
import io.tempo.core.traceql.Query;
import io.tempo.core.traceql.TraceQl;
import io.tempo.core.traceql.TraceQlException;

import java.util.Optional;

/** TraceQL as it is typed on a command line. The server reports what is wrong with it. */
final class TypedQuery {

    private TypedQuery() {}

    /** Adds the braces to bare conditions, such as {@code status = error}; null stays null. */
    static String completed(String text) {
        if (text == null || text.isBlank() || parse(text).isPresent()) {
            return text;
        }
        String braced = "{ " + text + " }";
        return parse(braced).isPresent() ? braced : text;
    }

    /** Whether it is a valid query that computes series. */
    static boolean isMetrics(String text) {
        return parse(text).filter(query -> !(query.body() instanceof Pipeline)).isPresent();
    }

    private static Optional<Query> parse(String text) {
        try {
            return Optional.of(TraceQl.parse(text));
        } catch (TraceQlException e) {
            return Optional.empty();
        }
    }
}
