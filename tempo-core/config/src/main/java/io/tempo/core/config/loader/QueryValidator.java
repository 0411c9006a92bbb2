package io.tempo.core.config.loader;

import java.util.Optional;

/**
 * Validates the TraceQL queries in a configuration. The loader's caller supplies it, so that this
 * module does not depend on the query engine. Implementations are thread-safe.
 */
@FunctionalInterface
public interface QueryValidator {

    /** For documents that must not have queries. A query is never accepted without validation. */
    QueryValidator REFUSE_ALL = (_, _) -> Optional.of("a query is not allowed here");

    /** What the configuration does with a query. */
    enum Use {
        /** The web UI offers it. */
        DISPLAY,
        /** A retention rule deletes the traces that it finds. */
        DELETION
    }

    /** Returns why the query is invalid for that use, or nothing if it is valid. */
    Optional<String> problemOf(String query, Use use);
}
