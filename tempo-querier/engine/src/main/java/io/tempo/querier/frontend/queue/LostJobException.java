package io.tempo.querier.frontend.queue;

/** Thrown if all queriers that were given a job have disconnected or not responded. */
public final class LostJobException extends RuntimeException {

    public LostJobException(int attempts, String reason) {
        super("a job of the query failed on " + attempts + " queriers: " + reason);
    }
}
