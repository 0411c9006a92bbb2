package io.tempo.core.memory;

import com.sun.management.HotSpotDiagnosticMXBean;
import com.sun.management.ThreadMXBean;

import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryPoolMXBean;
import java.lang.management.MemoryType;
import java.lang.management.MemoryUsage;

/** Reads the management beans of any of the JDK's collectors. Thread-safe. */
final class JvmHeapMonitor implements HeapMonitor, HeapTrimmer.HeapSize {

    private static final String MIN_FREE = "MinHeapFreeRatio";
    private static final String MAX_FREE = "MaxHeapFreeRatio";
    private static final int SHRUNK_FREE_PERCENT = 30;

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
    public long allocatedBytes() {
        return ManagementFactory.getPlatformMXBean(ThreadMXBean.class)
                .getTotalThreadAllocatedBytes();
    }

    @Override
    public long committedBytes() {
        return Runtime.getRuntime().totalMemory();
    }

    @Override
    public long usedBytes() {
        return committedBytes() - Runtime.getRuntime().freeMemory();
    }

    @Override
    public void shrink() {
        var jvm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
        int min = percent(jvm, MIN_FREE);
        int max = percent(jvm, MAX_FREE);
        // In this order, since the JVM refuses a minimum above the maximum.
        jvm.setVMOption(MIN_FREE, "0");
        jvm.setVMOption(MAX_FREE, String.valueOf(Math.min(max, SHRUNK_FREE_PERCENT)));
        collect();
        jvm.setVMOption(MAX_FREE, String.valueOf(max));
        jvm.setVMOption(MIN_FREE, String.valueOf(min));
    }

    private static int percent(HotSpotDiagnosticMXBean jvm, String option) {
        return Integer.parseInt(jvm.getVMOption(option).getValue());
    }

    @Override
    public void collect() {
        System.gc();
    }
}
