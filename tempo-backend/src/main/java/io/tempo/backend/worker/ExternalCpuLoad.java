package io.tempo.backend.worker;

import com.sun.management.OperatingSystemMXBean;
import com.sun.management.ThreadMXBean;

import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.function.ToDoubleFunction;

/**
 * Measures the CPU load outside some given threads since the last measurement, as a share from 0 to
 * 1 of the machine's or container's processors. The time of the garbage collector and the JIT
 * compiler is divided among the threads in proportion to their own. Thread-safe.
 */
final class ExternalCpuLoad implements ToDoubleFunction<Collection<Thread>> {

    /** The system counts processor time in ticks of 10 ms, so a shorter interval is noise. */
    private static final long LEAST_INTERVAL_NANOS = Duration.ofMillis(180).toNanos();

    private final OperatingSystemMXBean system =
            (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
    private final ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    private long lastNanos = System.nanoTime();
    private long lastProcessNanos = system.getProcessCpuTime();
    private Map<Long, Long> lastThreadNanos = threadNanos();

    /** The last measured load. It starts at 1, since a process that has just started is busy. */
    private double load = 1;

    @Override
    public synchronized double applyAsDouble(Collection<Thread> own) {
        long now = System.nanoTime();
        if (now - lastNanos < LEAST_INTERVAL_NANOS) {
            return load;
        }
        long processNanos = system.getProcessCpuTime();
        Map<Long, Long> threadNanos = threadNanos();
        double ofAll = threadNanos.keySet().stream().mapToLong(id -> used(id, threadNanos)).sum();
        double ofOwn = own.stream().mapToLong(one -> used(one.threadId(), threadNanos)).sum();
        double available = (double) (now - lastNanos) * system.getAvailableProcessors();
        double process = (double) (processNanos - lastProcessNanos) / available;
        // The system's load is negative where the JVM cannot tell.
        load = Math.max(system.getCpuLoad(), process) - process * ofOwn / Math.max(1, ofAll);
        lastNanos = now;
        lastProcessNanos = processNanos;
        lastThreadNanos = threadNanos;
        return load;
    }

    private long used(long thread, Map<Long, Long> now) {
        return Math.max(0, now.getOrDefault(thread, 0L) - lastThreadNanos.getOrDefault(thread, 0L));
    }

    private Map<Long, Long> threadNanos() {
        long[] ids = threads.getAllThreadIds();
        long[] nanos = threads.getThreadCpuTime(ids);
        Map<Long, Long> byId = HashMap.newHashMap(ids.length);
        for (int i = 0; i < ids.length; i++) {
            byId.put(ids[i], nanos[i]);
        }
        return byId;
    }
}
