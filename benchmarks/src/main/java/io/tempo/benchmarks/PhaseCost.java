package io.tempo.benchmarks;

import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/**
 * The resources that the processes of one jar have used in a phase of a {@link DuetBenchmark}.
 *
 * @param secondsByPool CPU time; in microservices mode, each name begins with its target
 * @param liveHeapBytes after a full garbage collection at the end of the phase
 * @param meanMegabytes of resident memory
 */
record PhaseCost(
        double cpuSeconds,
        Map<String, Double> secondsByPool,
        double allocatedBytes,
        double liveHeapBytes,
        double meanMegabytes,
        long peakMegabytes) {

    static final String COMPILER = "JIT compiler";
    static final String COLLECTOR = "garbage collector";

    /** A pool gets a row of its own if it has this share of the CPU time of either jar. */
    private static final double SHOWN_SHARE = 0.02;

    /** A table of both costs and their ratios. */
    static String compare(String phase, PhaseCost old, PhaseCost current) {
        StringBuilder table =
                new StringBuilder(
                        "%n%-44s %9s %9s %11s%n".formatted(phase, "old", "new", "new / old"));
        List<PhaseCost> both = List.of(old, current);
        table.append(row("CPU seconds", both, PhaseCost::cpuSeconds));
        table.append(
                row(
                        "  without the " + COMPILER,
                        both,
                        cost -> cost.cpuSeconds - cost.secondsInAll(COMPILER)));
        table.append(
                row(
                        "  without it and the " + COLLECTOR,
                        both,
                        cost ->
                                cost.cpuSeconds
                                        - cost.secondsInAll(COMPILER)
                                        - cost.secondsInAll(COLLECTOR)));
        table.append(row("allocated MB", both, cost -> cost.allocatedBytes / 1e6));
        table.append(row("live heap MiB at the end", both, cost -> cost.liveHeapBytes / (1 << 20)));
        table.append(row("mean resident MiB", both, PhaseCost::meanMegabytes));
        table.append(row("peak resident MiB", both, PhaseCost::peakMegabytes));
        table.append("CPU seconds by thread pool%n".formatted());
        List<String> pools =
                Stream.concat(old.largePools(), current.largePools())
                        .distinct()
                        .sorted(
                                Comparator.comparingDouble(
                                        pool -> -old.seconds(pool) - current.seconds(pool)))
                        .toList();
        for (String pool : pools) {
            table.append(row("  " + pool, both, cost -> cost.seconds(pool)));
        }
        table.append(
                row(
                        "  other threads",
                        both,
                        cost -> cost.cpuSeconds - pools.stream().mapToDouble(cost::seconds).sum()));
        return table.toString();
    }

    private static String row(
            String name, List<PhaseCost> both, ToDoubleFunction<PhaseCost> figure) {
        double old = figure.applyAsDouble(both.getFirst());
        double current = figure.applyAsDouble(both.getLast());
        String ratio = old > 0 ? String.format(Locale.ROOT, "%.2f", current / old) : "-";
        return String.format(Locale.ROOT, "%-44s %9.1f %9.1f %11s%n", name, old, current, ratio);
    }

    private Stream<String> largePools() {
        return secondsByPool.keySet().stream()
                .filter(pool -> seconds(pool) >= SHOWN_SHARE * cpuSeconds);
    }

    private double seconds(String pool) {
        return secondsByPool.getOrDefault(pool, 0.0);
    }

    /** The CPU time of a pool in all processes. */
    private double secondsInAll(String name) {
        return secondsByPool.keySet().stream()
                .filter(pool -> pool.endsWith(name))
                .mapToDouble(this::seconds)
                .sum();
    }
}
