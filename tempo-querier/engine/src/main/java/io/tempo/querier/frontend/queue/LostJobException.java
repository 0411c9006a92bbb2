package io.tempo.querier.frontend.queue;

/** The queriers that were given a job all went away or did not answer. */
public final class LostJobException extends RuntimeException {

    public LostJobException(int attempts, String reason) {
        super("a job of the query failed on " + attempts + " queriers: " + reason);
    }
}
