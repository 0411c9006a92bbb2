package io.tempo.core.search;

import io.tempo.core.traceql.Query;
import io.tempo.core.traceql.TraceQl;

/**
 * The query hint {@code details=true}, which adds the exact duration and the {@link Cause} to each
 * trace of a search. It is a hint so that it reaches every querier with the query's text, and
 * earlier releases ignore it.
 */
public final class DetailsHint {

    private static final String NAME = "details";

    private DetailsHint() {}

    public static boolean isIn(Query query) {
        return query.hints().findBoolean(NAME).orElse(false);
    }

    /** The query with the hint; one that does not parse is returned unchanged. */
    public static String addedTo(String query) {
        return TraceQl.withHint(query, NAME + "=true");
    }
}
