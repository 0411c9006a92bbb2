package io.tempo.querier.frontend;

/** A tenant has too many queries at a time; the client should come back later. */
public final class QueueFullException extends RuntimeException {

    QueueFullException() {
        super("job queue full");
    }
}
