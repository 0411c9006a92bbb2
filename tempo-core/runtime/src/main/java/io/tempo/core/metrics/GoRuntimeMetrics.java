package io.tempo.core.metrics;

import com.sun.management.ThreadMXBean;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.FunctionTimer;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;

import java.lang.management.GarbageCollectorMXBean;
import java.lang.management.ManagementFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.ToLongFunction;

/** Exports JVM equivalents of the Go runtime metrics that Tempo's dashboards show. */
public final class GoRuntimeMetrics {

    private GoRuntimeMetrics() {}

    /** Registers the metrics. Platform threads are reported as goroutines. */
    public static void bind(MeterRegistry registry) {
        Runtime runtime = Runtime.getRuntime();
        Gauge.builder(
                        "go_memstats_heap_inuse_bytes",
                        () -> runtime.totalMemory() - runtime.freeMemory())
                .register(registry);
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        Gauge.builder("go_goroutines", threads::getThreadCount).register(registry);
        // Meters refer to their objects weakly; these two are never collected.
        FunctionCounter.builder(
                        "go_memstats_alloc_bytes_total",
                        threads,
                        ThreadMXBean::getTotalThreadAllocatedBytes)
                .register(registry);
        FunctionTimer.builder(
                        "go_gc_duration_seconds",
                        runtime,
                        _ -> collectors(GarbageCollectorMXBean::getCollectionCount),
                        _ -> (double) collectors(GarbageCollectorMXBean::getCollectionTime),
                        TimeUnit.MILLISECONDS)
                .register(registry);
    }

    private static long collectors(ToLongFunction<GarbageCollectorMXBean> value) {
        return ManagementFactory.getGarbageCollectorMXBeans().stream().mapToLong(value).sum();
    }
}
