package io.tempo.benchmarks;

import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LongSummaryStatistics;
import java.util.Map;

/**
 * Measures the JVMs of a deployment from outside, from its creation until {@link #finish}. It
 * samples their threads, since Linux forgets the name and time of a thread that has ended.
 */
final class CostMeter implements AutoCloseable {

    private static final Duration INTERVAL = Duration.ofSeconds(1);

    private static final String ALLOCATED = "go_memstats_alloc_bytes_total";

    private final BenchmarkDeployment deployment;
    private final Map<String, ProcessHandle> jvms = new LinkedHashMap<>();
    private final Map<Long, Double> secondsByThread = new HashMap<>();
    private final Map<String, Double> secondsByPool = new HashMap<>();
    private final LongSummaryStatistics megabytes = new LongSummaryStatistics();
    private final double firstAllocatedBytes;
    private final double firstCpuSeconds;
    private final Thread sampler;

    CostMeter(BenchmarkDeployment deployment) throws IOException, InterruptedException {
        this.deployment = deployment;
        deployment
                .processes()
                .forEach((target, process) -> jvms.put(target, ProcessCost.jvm(process)));
        firstAllocatedBytes = sumOf(ALLOCATED);
        firstCpuSeconds = cpuSeconds();
        sample();
        secondsByPool.clear();
        sampler = Thread.ofPlatform().daemon().start(this::sampleUntilClosed);
    }

    private void sampleUntilClosed() {
        try {
            while (true) {
                Thread.sleep(INTERVAL);
                sample();
            }
        } catch (InterruptedException closed) {
            Thread.currentThread().interrupt();
        }
    }

    private synchronized void sample() {
        jvms.forEach((target, jvm) -> {
            String prefix = target.equals("all") ? "" : target + ": ";
            for (ProcessCost.ThreadTime thread : ProcessCost.threads(jvm)) {
                double before = secondsByThread.getOrDefault(thread.id(), 0.0);
                secondsByThread.put(thread.id(), thread.cpuSeconds());
                secondsByPool.merge(
                        prefix + poolOf(thread.name()), thread.cpuSeconds() - before, Double::sum);
            }
        });
        megabytes.accept(jvms.values().stream().mapToLong(ProcessCost::residentMegabytes).sum());
    }

    /** The pool of a thread, by the name that Linux has for it. */
    static String poolOf(String thread) {
        if (thread.matches("(GC Thread|G1 |VM Thread).*")) {
            return PhaseCost.COLLECTOR;
        }
        if (thread.matches("C[12] Compiler.*")) {
            return PhaseCost.COMPILER;
        }
        return thread.startsWith("ForkJoinPool-")
                ? "virtual threads"
                : thread.replaceFirst("[-#\\d ]+$", "");
    }

    private double cpuSeconds() {
        return jvms.values().stream().mapToDouble(ProcessCost::cpuSeconds).sum();
    }

    private double sumOf(String metric) throws IOException, InterruptedException {
        double bytes = 0;
        for (String target : jvms.keySet()) {
            bytes += deployment.api(target).metric(metric);
        }
        return bytes;
    }

    /** Ends the measurement, and then runs a full garbage collection in each JVM. */
    synchronized PhaseCost finish() throws IOException, InterruptedException {
        sample();
        double cpuSeconds = cpuSeconds() - firstCpuSeconds;
        double allocatedBytes = sumOf(ALLOCATED) - firstAllocatedBytes;
        double liveHeapBytes = 0;
        for (Map.Entry<String, Process> each : deployment.processes().entrySet()) {
            ProcessCost.collectGarbage(each.getValue());
            liveHeapBytes += deployment.api(each.getKey()).metric("go_memstats_heap_inuse_bytes");
        }
        return new PhaseCost(
                cpuSeconds,
                Map.copyOf(secondsByPool),
                allocatedBytes,
                liveHeapBytes,
                megabytes.getAverage(),
                megabytes.getMax());
    }

    @Override
    public void close() {
        sampler.interrupt();
    }
}
