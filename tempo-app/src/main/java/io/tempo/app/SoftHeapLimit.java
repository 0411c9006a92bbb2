package io.tempo.app;

import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.util.function.LongSupplier;

import javax.management.NotificationEmitter;

/**
 * Keeps resident memory near what the server needs. The parallel collector fills the whole old
 * generation with garbage before it collects any, and has no option like ZGC's {@code
 * SoftMaxHeapSize}. This asks for a full collection earlier, as long as that frees enough: the rest
 * of the heap stays untouched until a large query or merge needs it. Not thread-safe.
 */
final class SoftHeapLimit {

    /** Set by the launcher where it has chosen both the heap and the collector. */
    private static final String PROPERTY = "tempo.heap.soft";

    /** The part of the old generation that may always be used. */
    private static final double SOFT_PART = 0.33;

    /** The part that is filled between two collections at least, which bounds their cost. */
    private static final double STEP_PART = 0.14;

    private final long maxBytes;
    private final LongSupplier usedBytes;
    private final Runnable collect;

    /** The least that was in use since the last collection. */
    private long liveBytes;

    /**
     * A limit that acts at each {@link #check}.
     *
     * @param maxBytes of the old generation
     * @param usedBytes of the old generation, garbage included
     * @param collect returns after a full collection
     */
    SoftHeapLimit(long maxBytes, LongSupplier usedBytes, Runnable collect) {
        this.maxBytes = maxBytes;
        this.usedBytes = usedBytes;
        this.collect = collect;
    }

    /** From now on checks after each collection of this JVM, if the launcher has asked for it. */
    static void install() {
        if (!Boolean.getBoolean(PROPERTY)) {
            return;
        }
        for (MemoryPoolMXBean pool : ManagementFactory.getMemoryPoolMXBeans()) {
            if (pool.getName().equals("PS Old Gen")) {
                watch(pool);
            }
        }
    }

    private static void watch(MemoryPoolMXBean old) {
        SoftHeapLimit limit =
                new SoftHeapLimit(
                        old.getUsage().getMax(), () -> old.getUsage().getUsed(), System::gc);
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
        if (used >= Math.max(maxBytes * SOFT_PART, liveBytes + maxBytes * STEP_PART)) {
            collect.run();
            liveBytes = usedBytes.getAsLong();
        }
    }
}
