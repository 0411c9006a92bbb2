package io.tempo.querier.frontend.context;

/** A query took longer than queries may. */
public final class QueryTimeoutException extends RuntimeException {

    QueryTimeoutException() {
        super("unable to process request in the configured timeout");
    }
}
