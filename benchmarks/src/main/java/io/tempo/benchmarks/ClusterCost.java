package io.tempo.benchmarks;

import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;

/**
 * What each component costs while spans come in: {@code JAR KAFKA DIRECTORY SPANS RATE} starts one
 * process of each on a running broker, with blocks in a folder that they share, sends spans of the
 * load generator over OTLP/HTTP at so many a second, waits until all are in blocks, and prints CPU
 * seconds a million spans, start-up not counted, and the peak of resident memory. Linux only: it
 * reads {@code /proc}.
 */
public final class ClusterCost {

    private static final int PARTITIONS = 2;

    private final LocalCluster cluster;
    private final Path directory;

    private ClusterCost(LocalCluster cluster, Path directory) {
        this.cluster = cluster;
        this.directory = directory;
    }

    public static void main(String[] arguments) throws Exception {
        Path directory = Path.of(arguments[2]);
        try (LocalCluster cluster =
                new LocalCluster(Path.of(arguments[0]), arguments[1], PARTITIONS, directory)) {
            cluster.start();
            new ClusterCost(cluster, directory)
                    .measure(Long.parseLong(arguments[3]), Long.parseLong(arguments[4]));
        }
    }

    private void measure(long spans, long rate) throws Exception {
        Map<String, Process> processes = cluster.processes();
        Map<String, Double> before = new LinkedHashMap<>();
        processes.forEach((target, process) -> before.put(target, ProcessCost.cpuSeconds(process)));
        long began = System.nanoTime();
        Process load =
                cluster.process(
                        "loadgen",
                        "loadgen",
                        "--endpoint=" + cluster.otlp(),
                        "--protocol=http",
                        "--spans=" + spans,
                        "--rate=" + rate);
        if (load.waitFor() != 0) {
            throw new IllegalStateException("loadgen has failed, see " + directory);
        }
        double seconds = (System.nanoTime() - began) / 1e9;
        awaitBlocks();
        System.out.printf("%,d spans in %.1f s%n", spans, seconds);
        for (Map.Entry<String, Process> each : processes.entrySet()) {
            double cpu = ProcessCost.cpuSeconds(each.getValue()) - before.get(each.getKey());
            System.out.printf(
                    "%-15s %6.2f CPU s/M spans, peak %,d MB%n",
                    each.getKey(), cpu / spans * 1e6, ProcessCost.peakMegabytes(each.getValue()));
        }
    }

    /** Waits until the block-builder lags by no more than the mark that ends a quiet section. */
    private void awaitBlocks() throws Exception {
        double lag;
        do {
            Thread.sleep(200);
            lag =
                    cluster.get("block-builder", "/metrics")
                            .lines()
                            .filter(line -> line.startsWith("tempo_ingest_group_partition_lag{"))
                            .mapToDouble(
                                    line ->
                                            Double.parseDouble(
                                                    line.substring(line.lastIndexOf(' ') + 1)))
                            .max()
                            .orElse(Double.MAX_VALUE);
        } while (lag > 1);
    }
}
