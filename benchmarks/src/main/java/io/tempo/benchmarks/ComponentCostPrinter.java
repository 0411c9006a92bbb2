package io.tempo.benchmarks;

import java.util.Map;

/** Prints what each process of a {@link LocalCluster} costs, period by period. */
final class ComponentCostPrinter {

    private final LocalCluster cluster;
    private Map<String, Double> before = Map.of();

    ComponentCostPrinter(LocalCluster cluster) {
        this.cluster = cluster;
    }

    /**
     * Prints the CPU time since the last call, and the peak of resident memory so far.
     *
     * @param spans that were sent meanwhile
     */
    void print(String period, long spans) {
        System.out.printf("%n%-22s %8s %16s %9s%n", period, "CPU s", "a million spans", "peak MiB");
        Map<String, Double> now = cluster.cpuSeconds();
        double totalCpu = 0;
        long totalMemory = 0;
        for (Map.Entry<String, Process> each : cluster.processes().entrySet()) {
            double used = now.get(each.getKey()) - before.getOrDefault(each.getKey(), 0.0);
            long memory = ProcessCost.peakMegabytes(each.getValue());
            printRow(each.getKey(), used, spans, memory);
            if (LocalCluster.TARGETS.contains(each.getKey())) {
                totalCpu += used;
                totalMemory += memory;
            }
        }
        printRow("all but the broker", totalCpu, spans, totalMemory);
        before = now;
    }

    private static void printRow(String name, double cpuSeconds, long spans, long megabytes) {
        String share = spans == 0 ? "" : "%.1f".formatted(cpuSeconds * 1e6 / spans);
        System.out.printf("%-22s %8.1f %16s %9d%n", name, cpuSeconds, share, megabytes);
    }
}
