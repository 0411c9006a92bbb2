package io.tempo.core.ingest.kafka;

import java.time.Duration;

/**
 * Receives the partition events of a {@link SpanLogReader}, on the reader's thread, during a poll
 * or close.
 */
public interface SpanLogListener {

    /**
     * Called when a partition is assigned, or must be read again. Nothing is read from it until
     * {@link SpanLogReader#read} is called, now or later.
     */
    void assigned(LogPartition partition);

    /**
     * Called when a partition is revoked or lost, or its topic was recreated. No records of it may
     * be taken after this returns.
     */
    void revoked(LogPartition partition);

    /**
     * Called when a batch of records cannot be read.
     *
     * @param again when it will be retried
     */
    default void unreadable(LogPartition partition, long offset, Duration again) {}

    /** Called when a partition is readable again after {@link #unreadable}. */
    default void readable(LogPartition partition) {}
}
