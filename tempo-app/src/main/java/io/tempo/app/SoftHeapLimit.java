package io.tempo.app;

import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongSupplier;

import javax.management.NotificationEmitter;

/**
 * Keeps resident memory near what the server needs. The parallel collector fills the whole old
 * generation with garbage before it collects any, and has no option like ZGC's {@code
 * SoftMaxHeapSize}. This asks for a full collection earlier, as long as that frees enough: the rest
 * of the heap stays untouched until a large query or merge needs it. Not thread-safe.
 */
final class SoftHeapLimit {

    /**
     * Set by the launcher and the image where they have chosen the collector and its generations.
     */
    private static final String PROPERTY = "tempo.heap.soft";

    /** Of a larger old generation, all beyond so many times the eden space is a reserve. */
    private static final double MAX_EDENS = 9.4;

    /** The part of the old generation without its reserve that may always be used. */
    private static final double SOFT_PART = 0.33;

    /** The part that is filled between two collections at least, which bounds their cost. */
    private static final double STEP_PART = 0.14;

    /** Likewise of the live data, with which the cost of a collection grows. */
    private static final double LIVE_STEP_PART = 0.3;

    private final double usualBytes;
    private final LongSupplier usedBytes;
    private final Runnable collect;

    /** The least that was in use since the last collection. */
    private long liveBytes;

    /**
     * A limit that acts at each {@link #check}.
     *
     * @param maxBytes of the old generation
     * @param edenBytes where new objects are made; it is sized for the load, the heap for the worst
     * @param usedBytes of the old generation, garbage included
     * @param collect returns after a full collection
     */
    SoftHeapLimit(long maxBytes, long edenBytes, LongSupplier usedBytes, Runnable collect) {
        this.usualBytes = Math.min((double) maxBytes, edenBytes * MAX_EDENS);
        this.usedBytes = usedBytes;
        this.collect = collect;
    }

    /** From now on checks after each collection of this JVM, if it was started for that. */
    static void install() {
        if (!Boolean.getBoolean(PROPERTY)) {
            return;
        }
        Map<String, MemoryPoolMXBean> pools = new HashMap<>();
        ManagementFactory.getMemoryPoolMXBeans().forEach(pool -> pools.put(pool.getName(), pool));
        MemoryPoolMXBean old = pools.get("PS Old Gen");
        MemoryPoolMXBean eden = pools.get("PS Eden Space");
        if (old != null && eden != null) {
            watch(old, eden.getUsage().getMax());
        }
    }

    private static void watch(MemoryPoolMXBean old, long edenBytes) {
        SoftHeapLimit limit =
                new SoftHeapLimit(
                        old.getUsage().getMax(),
                        edenBytes,
                        () -> old.getUsage().getUsed(),
                        System::gc);
        for (GarbageCollectorMXBean collector : ManagementFactory.getGarbageCollectorMXBeans()) {
            if (collector instanceof NotificationEmitter emitter) {
                // The JVM delivers all of them on one thread.
                emitter.addNotificationListener((_, _) -> limit.check(), null, null);
            }
        }
    }

    /** Collects if the old generation is above the limit, and has grown enough to be worth it. */
    void check() {
        long used = usedBytes.getAsLong();
        liveBytes = Math.min(liveBytes, used);
        double step = Math.max(usualBytes * STEP_PART, liveBytes * LIVE_STEP_PART);
        if (used >= Math.max(usualBytes * SOFT_PART, liveBytes + step)) {
            collect.run();
            liveBytes = usedBytes.getAsLong();
        }
    }
}
