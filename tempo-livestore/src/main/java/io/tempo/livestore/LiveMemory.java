package io.tempo.livestore;

import java.util.concurrent.atomic.AtomicLong;

/** The heap that a live-store holds for its tenants, and its limit. Thread-safe. */
final class LiveMemory {

    /** The overhead that is always allowed, however small the memory limit is. */
    private static final long MIN_OVERHEAD_LIMIT = 16 << 20;

    /** The share of the limit that heads and draining segments may use. */
    static final double OPEN_SHARE = 0.56;

    /**
     * The limit on retained columns. More would displace caches, and a large segment's block is
     * just as quick to read.
     */
    private static final long MAX_RETAINED_BYTES = 32 << 20;

    private final long limit;
    private final AtomicLong segments = new AtomicLong();
    private final AtomicLong overhead = new AtomicLong();
    private final AtomicLong heads = new AtomicLong();
    private final AtomicLong writing = new AtomicLong();
    private final RetainedColumns retained = new RetainedColumns();

    LiveMemory(long limit) {
        this.limit = limit;
    }

    /**
     * Counts memory of segments, which is freed when they become blocks. Retained columns give way
     * to it, so that slow queries never hold up ingest.
     */
    void add(long bytes) {
        segments.addAndGet(bytes);
        retained.shrinkTo(Math.min(limit - used(), MAX_RETAINED_BYTES));
    }

    /** Retained columns may fill a part of what {@link #used} leaves of the limit. */
    RetainedColumns retained() {
        return retained;
    }

    /** Counts the buffers of block writers. They are beyond the limit, since writing makes room. */
    void addWriting(long bytes) {
        writing.addAndGet(bytes);
    }

    /** The used bytes, the retained ones and those of block writers. */
    long held() {
        return used() + retained.bytes() + writing.get();
    }

    /** Counts memory that writing blocks does not free: local blocks, tables of live traces. */
    void addOverhead(long bytes) {
        overhead.addAndGet(bytes);
    }

    /** Notes how much of the used memory is in heads and draining segments. */
    void addToHeads(long bytes) {
        heads.addAndGet(bytes);
    }

    /** Overhead counts up to half of the limit, so that a replay always has room to continue. */
    long used() {
        return segments.get() + Math.min(overhead.get(), limit / 2);
    }

    boolean isFull() {
        return used() >= limit || overhead.get() >= Math.max(MIN_OVERHEAD_LIMIT, limit / 2);
    }

    /** Whether only the last eighth is left, which the largest tenants may not take. */
    boolean isInReserve() {
        return isInReserveWith(0);
    }

    /** Whether that would be so with so many bytes more. */
    boolean isInReserveWith(long more) {
        return used() + more >= limit - limit / 8;
    }

    /** Whether heads leave too little room for the segments that are being written. */
    boolean areHeadsTooLarge() {
        return heads.get() > limit * OPEN_SHARE;
    }

    /** Whether it is time to make room. */
    boolean isNearlyFull() {
        return isNearlyFullWith(0);
    }

    boolean isWriting() {
        return writing.get() > 0;
    }

    /** Whether blocks are being written, but too slowly to keep memory free. */
    boolean isBehind() {
        return isWriting() && isNearlyFull();
    }

    /** Heap bytes of the segments that are being written, or wait for a writer. */
    long closedBytes() {
        return segments.get() - heads.get();
    }

    /** Whether it would be with so many bytes more. */
    boolean isNearlyFullWith(long more) {
        return used() + more >= limit - limit / 4;
    }

    long limit() {
        return limit;
    }
}
