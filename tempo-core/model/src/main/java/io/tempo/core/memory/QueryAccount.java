package io.tempo.core.memory;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/** Tracks the memory and processor time that one query uses in a process. Thread-safe. */
public final class QueryAccount implements AutoCloseable {

    /** A second of computing puts a query behind those that begin up to this much later. */
    private static final int DELAY_FACTOR = 32;

    /** A query is short while its jobs have taken less than this. */
    public static final long SHORT_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private static final long MAX_DELAY_NANOS = TimeUnit.MINUTES.toNanos(1);

    final QueryMemory memory;
    final String tenant;

    private final long beganNanos;
    private final AtomicLong computedNanos = new AtomicLong();

    /** The bytes held in each category. Guarded by the lock of {@link #memory}. */
    private final long[] held = new long[MemoryCategory.values().length];

    private final AtomicLong bytes = new AtomicLong();
    private final AtomicLong peakBytes = new AtomicLong();
    private volatile MemoryRefusedException refusal;
    private volatile boolean isSlow;

    QueryAccount(QueryMemory memory, String tenant, long beganNanos) {
        this.memory = memory;
        this.tenant = tenant;
        this.beganNanos = beganNanos;
    }

    /** A new, empty reservation. */
    public MemoryReservation reserve(MemoryCategory category) {
        return reserve(category, 0);
    }

    /**
     * Creates an empty reservation with a priority. Among the query's waiting reservations, the
     * lowest number is served first.
     */
    public MemoryReservation reserve(MemoryCategory category, long number) {
        return new MemoryReservation(this, number, category);
    }

    /**
     * Checks that the query may continue.
     *
     * @throws MemoryRefusedException if it was ended for lack of memory
     */
    public void check() {
        if (refusal != null) {
            throw refusal;
        }
    }

    /** Whether the query was ended for lack of memory. */
    public boolean isEnded() {
        return refusal != null;
    }

    /** The most bytes that all its reservations have held at a time. */
    public long peakBytes() {
        return peakBytes.get();
    }

    /** Adds time for which a job of the query had a processor. */
    public void computed(long nanos) {
        computedNanos.addAndGet(nanos);
    }

    /**
     * Queries with a lower rank get memory and processors first. Short queries overtake long ones.
     * Long ones run in order of arrival, so that few hold memory at a time, and none starves.
     */
    public long rank() {
        return beganNanos + Math.min(MAX_DELAY_NANOS, DELAY_FACTOR * computedNanos.get());
    }

    /** Whether its jobs have computed for less than half a second in this process. */
    public boolean isShort() {
        return computedNanos.get() < SHORT_NANOS;
    }

    /** Notes that one of its jobs has computed on one table for longer than a short query takes. */
    public void markSlow() {
        isSlow = true;
    }

    boolean isSlow() {
        return isSlow;
    }

    long bytes() {
        return bytes.get();
    }

    long held(MemoryCategory category) {
        return held[category.ordinal()];
    }

    void add(MemoryCategory category, long more) {
        held[category.ordinal()] += more;
        peakBytes.accumulateAndGet(bytes.addAndGet(more), Math::max);
    }

    void end(MemoryRefusedException reason) {
        refusal = reason;
    }

    /** Ends the query. Its reservations still count until they are closed. */
    @Override
    public void close() {
        memory.closed(this);
    }
}
