package io.tempo.querier.frontend.queue;

/** Thrown if a tenant has too many queries at a time; the client should retry later. */
public final class QueueFullException extends RuntimeException {

    QueueFullException() {
        super("job queue full");
    }
}
