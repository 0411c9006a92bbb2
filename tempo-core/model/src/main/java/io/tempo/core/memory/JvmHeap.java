package io.tempo.core.memory;

import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.lang.management.MemoryUsage;

/** Reads the management beans of any of the JDK's collectors. Thread-safe. */
final class JvmHeap implements Heap {

    private final MemoryPoolMXBean old =
            ManagementFactory.getMemoryPoolMXBeans().stream()
                    .filter(pool -> pool.getType() == MemoryType.HEAP)
                    .filter(pool -> !pool.getName().matches(".*(Eden|Survivor|Young).*"))
                    .findFirst()
                    .orElseThrow();

    /** The "cycles" of ZGC and Shenandoah run beside the application. */
    private final GarbageCollectorMXBean[] pausing =
            ManagementFactory.getGarbageCollectorMXBeans().stream()
                    .filter(collector -> !collector.getName().endsWith("Cycles"))
                    .toArray(GarbageCollectorMXBean[]::new);

    /** The old generations of the serial and the parallel collector have these names. */
    private final boolean isConcurrent = !old.getName().matches("Tenured Gen|PS Old Gen");

    @Override
    public long oldCapacityBytes() {
        long max = old.getUsage().getMax();
        return max > 0 ? max : Runtime.getRuntime().maxMemory();
    }

    @Override
    public long oldLiveBytes() {
        MemoryUsage collected = old.getCollectionUsage();
        return collected == null ? 0 : Math.min(collected.getUsed(), old.getUsage().getUsed());
    }

    @Override
    public long oldUncollectedBytes() {
        return isConcurrent ? old.getUsage().getUsed() : 0;
    }

    /** Allocates nothing, so that it works in a full heap. */
    @Override
    public long pausedMillis() {
        long millis = 0;
        for (GarbageCollectorMXBean collector : pausing) {
            millis += Math.max(0, collector.getCollectionTime());
        }
        return millis;
    }

    @Override
    public void collect() {
        System.gc();
    }
}
