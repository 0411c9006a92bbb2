package io.tempo.core.cause;

import io.tempo.core.traceql.Query;
import io.tempo.core.traceql.Static;
import io.tempo.core.traceql.TraceQl;

import java.util.Optional;

/**
 * The query hint {@code details}, which adds the exact duration and {@link TraceDetails} to each
 * trace of a search. It is a hint so that it reaches every querier with the query's text.
 */
public enum DetailsHint {
    /**
     * Asks for what clients show: the error that failed the request, the other errors and the
     * root's status code.
     */
    CAUSE(new Static.BooleanValue(true)),
    /**
     * Asks for what is needed to group errors: up to 50 errors of a trace besides its cause, each
     * with a TraceQL filter that finds it.
     */
    ERRORS(new Static.StringValue("errors"));

    private static final String NAME = "details";

    private final String value;

    DetailsHint(Static value) {
        this.value = value.text();
    }

    /**
     * The value of a query's hint {@code with (details=...)}; empty if the hint is missing or has
     * an unknown value.
     */
    public static Optional<DetailsHint> of(Query query) {
        String given = query.hints().find(NAME).map(Static::text).orElse("");
        for (DetailsHint hint : values()) {
            if (hint.value.equals(given)) {
                return Optional.of(hint);
            }
        }
        return Optional.empty();
    }

    public static boolean isIn(Query query) {
        return of(query).isPresent();
    }

    /**
     * Adds the hint {@code details=true} to a query. A query that does not parse is returned
     * unchanged.
     */
    public static String addedTo(String query) {
        return TraceQl.withHint(query, CAUSE.text());
    }

    /** The hint as it is written in {@code with (...)}. */
    public String text() {
        return NAME + "=" + value;
    }
}
