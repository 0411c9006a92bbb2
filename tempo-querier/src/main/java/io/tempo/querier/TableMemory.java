package io.tempo.querier;

import java.util.concurrent.CancellationException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * The heap that tables may take while queries scan them. A stored row group of half a million spans
 * takes 50 MB, with all its attributes 140 MB, so that not every thread of a large machine can scan
 * one at once. Requests are served in order of arrival. Thread-safe.
 */
public final class TableMemory {

    /** Poll interval for cancellation and for memory that other users released. */
    private static final long LOOK_MILLIS = 100;

    /** Larger than any heap, and small enough not to overflow in sums. */
    private static final long ALL = Long.MAX_VALUE / 4;

    /** Of the capacity: what a part of a table, and the series of all jobs, may always take. */
    private static final double LEAST_SHARE = 1.0 / 8;

    private final long most;
    private final LongSupplier others;
    private final DecodedTraces traces;
    private volatile LongSupplier reads = () -> 0;

    /** Held by the request at the head of the queue. */
    private final Semaphore next = new Semaphore(1, true);

    private long taken; // guarded by this
    private long series; // guarded by this

    /**
     * Memory for the tables of all queries of a process.
     *
     * @param bytes the capacity
     * @param others the part that other users currently hold
     */
    public TableMemory(long bytes, LongSupplier others) {
        this.most = bytes;
        this.others = others;
        this.traces = new DecodedTraces(bytes / 2);
    }

    /** Large traces between their pages. They never delay a table, since they can be dropped. */
    DecodedTraces traces() {
        return traces;
    }

    /** Half of the heap. */
    static TableMemory ofHeap() {
        return new TableMemory(Runtime.getRuntime().maxMemory() / 2, () -> 0);
    }

    /** The memory reserved for one table. */
    @FunctionalInterface
    public interface Claim extends AutoCloseable {
        @Override
        void close();
    }

    /**
     * Waits until this much is free, or no other table holds memory: a table larger than the
     * capacity runs alone. A table that is already in memory needs nothing and never waits.
     *
     * @throws CancellationException if the query was cancelled meanwhile
     */
    public Claim take(long bytes, BooleanSupplier cancelled) {
        if (bytes == 0) {
            return () -> {};
        }
        try {
            while (!next.tryAcquire(LOOK_MILLIS, TimeUnit.MILLISECONDS)) {
                check(cancelled);
            }
            try {
                await(bytes, cancelled);
            } finally {
                next.release();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CancellationException("the query was interrupted");
        }
        return () -> give(bytes);
    }

    /** Waits until no table holds memory, and reserves all of it. */
    Claim takeAll(BooleanSupplier cancelled) {
        return take(ALL, cancelled);
    }

    private synchronized void await(long bytes, BooleanSupplier cancelled)
            throws InterruptedException {
        while (taken > 0 && bytes > free()) {
            wait(LOOK_MILLIS);
            check(cancelled);
        }
        taken += bytes;
    }

    /** The capacity, if nobody else holds any of it. */
    long maxBytes() {
        return most;
    }

    /** What other users leave of the capacity now. */
    long availableBytes() {
        return most - others.getAsLong();
    }

    /** Into how many parts a table is divided, so that one fits beside the other users. */
    int parts(long tableBytes) {
        return (int) Math.ceil(tableBytes / Math.max(most * LEAST_SHARE, availableBytes() / 1.5));
    }

    /**
     * Counts more or fewer bytes of the series of running jobs. It never waits, because those jobs
     * hold tables that others wait for.
     *
     * @return false if there is no room for more; nothing is counted then
     */
    synchronized boolean tryAddSeries(long bytes) {
        boolean fits = bytes <= free() || series + bytes <= most * LEAST_SHARE;
        series += fits ? bytes : 0;
        return fits;
    }

    /** Counts the stored bytes that scans have fetched for their tables. */
    void countReads(LongSupplier bytes) {
        reads = bytes;
    }

    /** Bytes that scans hold now. */
    public synchronized long used() {
        return taken + series + reads.getAsLong();
    }

    /** Bytes that tables can take now without waiting. */
    public synchronized long free() {
        return Math.max(0, availableBytes() - used());
    }

    private synchronized void give(long bytes) {
        taken -= bytes;
        notifyAll();
    }

    private static void check(BooleanSupplier cancelled) {
        if (cancelled.getAsBoolean()) {
            throw new CancellationException("the query was cancelled");
        }
    }
}
