package io.tempo.core.memory;

import java.util.function.BooleanSupplier;

/**
 * Heap bytes that are reserved for a query. The holder sets the size before it allocates, and
 * closing releases it. Thread-safe; one thread at a time may wait.
 */
public final class MemoryReservation implements AutoCloseable {

    final QueryAccount query;

    final long number;

    // Guarded by the lock of QueryMemory.
    MemoryCategory category;
    long bytes;
    boolean staysLeader;
    volatile boolean isRevoked;

    MemoryReservation(QueryAccount query, long number, MemoryCategory category) {
        this.query = query;
        this.number = number;
        this.category = category;
    }

    /** Sets the size if there is room; never waits. A smaller size always succeeds. */
    public boolean trySet(long size) {
        return query.memory.trySet(this, size);
    }

    /**
     * Sets the category and the size of a job's reservation, and waits until there is room. A
     * thread must not wait while it holds another reservation of a job.
     *
     * @param beforeWaiting runs if there is no room now
     * @throws MemoryRefusedException if the query was ended for lack of memory
     * @throws java.util.concurrent.CancellationException if cancelled, interrupted or {@linkplain
     *     #isRevoked revoked} meanwhile; a job that holds nothing is never revoked
     */
    public void awaitSet(
            MemoryCategory newPurpose,
            long size,
            Runnable beforeWaiting,
            BooleanSupplier cancelled) {
        query.memory.awaitSet(this, newPurpose, size, beforeWaiting, cancelled);
    }

    /**
     * Sets the size of an answer. If there is no room, waits for older queries to end.
     *
     * @param check called while it waits; throws if the query is over
     * @return false if answers that clients have not fetched yet leave no room
     */
    public boolean awaitAnswer(long size, Runnable check) {
        return query.memory.awaitAnswer(this, size, check);
    }

    /** Sets the size whatever the limits, for memory that is in use already. */
    public void force(long size) {
        query.memory.force(this, size);
    }

    /**
     * Marks the reservation of a job that has had to start again. Once such a job is the leader, it
     * remains so until this is closed, and so cannot lose its memory again.
     */
    public void markRestarted() {
        query.memory.markRestarted(this);
    }

    /** Whether another job needs this memory, so that its own job must stop and start again. */
    public boolean isRevoked() {
        return isRevoked;
    }

    @Override
    public void close() {
        query.memory.release(this);
    }
}
