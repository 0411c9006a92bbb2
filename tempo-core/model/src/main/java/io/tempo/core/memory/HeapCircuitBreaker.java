package io.tempo.core.memory;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.core.tasks.RateLimitedLogger;

/**
 * Checks a {@link MemoryPool} against the real heap, since estimates always miss something. If a
 * collection leaves the old generation nearly full, the breaker trips: caches are emptied and scans
 * get no memory. After each further collection that leaves it full, queries {@linkplain
 * QueryMemory#relieve give way}. Not thread-safe.
 *
 * <p>Scans can also make garbage faster than a concurrent collector frees it, which would end in a
 * full collection. So they run one at a time while the old generation is over 85% full.
 *
 * <p>If a collection leaves the old generation over 92% full, scans pause, and all caches except
 * that of Parquet footers are emptied. If it stays that full, waiting jobs release their memory. If
 * queries still hold much of the heap, the largest query fails.
 */
public final class HeapCircuitBreaker {

    /** The share of the old generation, after a collection, at which the heap counts as full. */
    private static final double FULL = 0.92;

    /**
     * The share of the old generation, including garbage, at which it counts as crowded. G1 starts
     * marking below this level.
     */
    private static final double CROWDED = 0.85;

    /** Time for a concurrent collector to mark the heap on busy processors. */
    private static final long MARKING_MILLIS = 5_000;

    /** Time for caches and ended queries to release their memory. */
    private static final long RELEASE_MILLIS = 300;

    /** The application runs this many times as long as the breaker's own collections take. */
    private static final int COLLECTION_SPACING = 2;

    /** A process is stalled if collections take this share of the time, for so long. */
    private static final double STALLED = 0.9;

    private static final long STALLED_MILLIS = 60_000;

    /**
     * The shortest window for measuring a stall. Collections are counted when they end, so a
     * shorter one says nothing.
     */
    private static final long LEAST_WINDOW_MILLIS = 5_000;

    private final MemoryPool pool;
    private final HeapMonitor heap;
    private final Runnable onStall;
    private final Counter trips;
    private final RateLimitedLogger warnings = new RateLimitedLogger(HeapCircuitBreaker.class);
    private long hadRoomMillis;
    private long collectAtMillis;
    private long windowStartMillis;
    private long pausedBeforeWindow;

    /**
     * Creates a breaker that has not tripped.
     *
     * @param onStall runs when the process has spent a minute almost only in collections
     */
    public HeapCircuitBreaker(
            MemoryPool pool, HeapMonitor heap, Runnable onStall, MeterRegistry metrics) {
        this.pool = pool;
        this.heap = heap;
        this.onStall = onStall;
        this.pausedBeforeWindow = heap.pausedMillis();
        this.trips = metrics.counter("tempo_memory_breaker_trips");
    }

    /**
     * Checks the heap. Call it several times per second.
     *
     * @param nowMillis monotonic time since the breaker was created
     */
    public void check(long nowMillis) {
        checkStall(nowMillis);
        boolean isBehind = heap.oldUncollectedBytes() > CROWDED * heap.oldCapacityBytes();
        pool.setCollectorBehind(isBehind);
        if (!isFull()) {
            hadRoomMillis = nowMillis;
        }
        if (!pool.isHeapFull()) {
            // The heap that a concurrent collector has not freed yet may be garbage that it is
            // about to find.
            boolean mayBeMarking = isBehind && nowMillis - hadRoomMillis < MARKING_MILLIS;
            if (!mayBeMarking && isFull() && isFullAfterCollection()) {
                trip(nowMillis);
            }
        } else if (!isFull()) {
            pool.setHeapFull(false);
        } else if (nowMillis >= collectAtMillis && pool.queries().hasQueries()) {
            // Waiting scans allocate nothing, so no collection would show that there is room again.
            long before = heap.pausedMillis();
            boolean full = isFullAfterCollection();
            long pause = heap.pausedMillis() - before;
            collectAtMillis =
                    nowMillis + pause + Math.max(RELEASE_MILLIS, COLLECTION_SPACING * pause);
            if (full) {
                pool.queries().relieve();
            }
        }
    }

    private boolean isFull() {
        return heap.oldLiveBytes() > FULL * heap.oldCapacityBytes();
    }

    private boolean isFullAfterCollection() {
        heap.collect();
        return isFull();
    }

    private void trip(long nowMillis) {
        long reserved = pool.capacity() - pool.unreserved() + pool.queries().jobBytes();
        pool.setHeapFull(true);
        collectAtMillis = nowMillis + RELEASE_MILLIS;
        trips.increment();
        warnings.warn(
                "full",
                "The heap is nearly full ({} of {} MiB, {} reserved): emptying the caches and"
                        + " pausing scans. Raise -Xmx if this happens often",
                heap.oldLiveBytes() >> 20,
                heap.oldCapacityBytes() >> 20,
                reserved >> 20);
    }

    private void checkStall(long nowMillis) {
        long window = nowMillis - windowStartMillis;
        long paused = heap.pausedMillis();
        if (window >= LEAST_WINDOW_MILLIS && paused - pausedBeforeWindow < STALLED * window) {
            windowStartMillis = nowMillis;
            pausedBeforeWindow = paused;
        } else if (window >= STALLED_MILLIS) {
            onStall.run();
        }
    }
}
