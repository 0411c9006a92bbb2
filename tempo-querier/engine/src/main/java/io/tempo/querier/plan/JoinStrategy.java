package io.tempo.querier.plan;

/** How the fragments of split traces are joined. Immutable. */
public interface JoinStrategy {

    /** The strategies that need no parameters. */
    enum Simple implements JoinStrategy {
        /** Each fragment counts by itself. */
        NONE,
        /** Fragments are scanned, and only the traces that a search returns are joined. */
        AFTER_SCAN,
        /** Split traces are found first. Scans leave them out, and further jobs join them. */
        BEFORE_SCAN,
        /** Like {@link #BEFORE_SCAN}, but only among the sources that may have a span twice. */
        DUPLICATES,
        /** Jobs send the facts of fragments to the query-frontend, which joins them. */
        IN_FRONTEND
    }
}
