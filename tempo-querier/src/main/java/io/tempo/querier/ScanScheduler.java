package io.tempo.querier;

import io.tempo.core.parquet.ReadGate;

import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;

/**
 * Lets many scans wait for object storage while a few decode. A scan has one of the processors only
 * while it computes, and the bytes that it has requested count against a budget until it ends.
 * Thread-safe.
 */
public final class ScanScheduler {

    /** For jobs that the number of their threads limits. */
    static final ScanScheduler UNLIMITED =
            new ScanScheduler(Integer.MAX_VALUE, () -> Long.MAX_VALUE);

    /** Enough to hide 100 ms a request; a store has 256 connections. */
    private static final int MAX_WAITING_SCANS = 128;

    /** A waiting scan also holds a thread and a footer or small file, outside of the budget. */
    private static final long BYTES_PER_WAITING_SCAN = 256 << 10;

    private final FairSemaphore processors;
    private final FairSemaphore reads;
    private final long readBytes;

    /**
     * A scheduler with its own budget.
     *
     * @param processors scans that compute at a time
     * @param readBytes the budget for bytes that are requested or fetched, and still needed
     */
    ScanScheduler(int processors, LongSupplier readBytes) {
        this.processors = new FairSemaphore(() -> processors);
        this.reads = new FairSemaphore(readBytes);
        this.readBytes = readBytes.getAsLong();
    }

    /**
     * The scheduler of a process. Reads take up to an eighth of the memory for tables, and no more
     * than half of what its other users leave.
     */
    public static ScanScheduler of(int processors, TableMemory memory) {
        ScanScheduler scheduler =
                new ScanScheduler(
                        processors,
                        () -> Math.min(memory.maxBytes() / 8, memory.availableBytes() / 2));
        memory.countReads(scheduler.reads::taken);
        return scheduler;
    }

    /** How many scans should be started beyond those that compute, with blocks in a bucket. */
    public int waitingScans() {
        return Math.clamp(readBytes / BYTES_PER_WAITING_SCAN, 1, MAX_WAITING_SCANS);
    }

    /**
     * Waits for a processor.
     *
     * @param query equal for all jobs of a query
     * @throws java.util.concurrent.CancellationException if the query was cancelled meanwhile
     */
    Scan begin(Object query, BooleanSupplier cancelled) {
        processors.acquire(query, 1, 0, cancelled);
        return new Scan(query, cancelled);
    }

    /** Waits until the budget has room for a read that is no part of a scan. */
    TableMemory.Claim reserve(Object query, long bytes, BooleanSupplier cancelled) {
        reads.acquire(query, bytes, 0, cancelled);
        return () -> reads.release(bytes);
    }

    /** The scan of one table. For one thread. */
    final class Scan implements ReadGate, AutoCloseable {

        private final Object query;
        private final BooleanSupplier cancelled;
        private boolean hasProcessor = true;
        private boolean isDecoding;
        private long bytes;

        private Scan(Object query, BooleanSupplier cancelled) {
            this.query = query;
            this.cancelled = cancelled;
        }

        /**
         * The scan has its {@link TableMemory} now, and waits for nothing else any more: scans that
         * have the processors or the budget may be waiting for that memory.
         */
        void beginDecoding() {
            isDecoding = true;
        }

        @Override
        public void beforeRead(long more) {
            releaseProcessor();
            if (isDecoding) {
                reads.overdraw(more);
            } else {
                reads.acquire(query, more, bytes, cancelled);
            }
            bytes += more;
        }

        @Override
        public void afterRead() {
            if (isDecoding) {
                processors.overdraw(1);
            } else {
                processors.acquire(query, 1, 0, cancelled);
            }
            hasProcessor = true;
        }

        private void releaseProcessor() {
            if (hasProcessor) {
                hasProcessor = false;
                processors.release(1);
            }
        }

        @Override
        public void close() {
            releaseProcessor();
            reads.release(bytes);
        }
    }
}
