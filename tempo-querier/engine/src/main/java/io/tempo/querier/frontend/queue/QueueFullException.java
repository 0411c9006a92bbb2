package io.tempo.querier.frontend.queue;

/** A tenant has too many queries at a time; the client should come back later. */
public final class QueueFullException extends RuntimeException {

    QueueFullException() {
        super("job queue full");
    }
}
