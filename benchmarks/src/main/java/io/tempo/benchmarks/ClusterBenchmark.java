package io.tempo.benchmarks;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;

/** The cost of each component, of this project or of Tempo. Measuring needs Linux. */
@Command(
        name = "cluster",
        description =
                "Runs a broker and one process of each component. With --load, measures ingest and"
                        + " queries.",
        mixinStandardHelpOptions = true,
        showDefaultValues = true)
public final class ClusterBenchmark implements Callable<Integer> {

    /** Two cycles of the block-builder, in which one that keeps up stores all spans. */
    private static final Duration SETTLING = Duration.ofSeconds(65);

    private static final int REPETITIONS = 5;
    private static final String TENANT = "single-tenant";
    private static final List<String> QUERIES =
            List.of(
                    "{ status = error }",
                    "{ span.doesnotexist = \"x\" }",
                    "{ status = error } >> { kind = client }",
                    "{ } | rate() by (resource.service.name)",
                    "{ } | quantile_over_time(duration, .9) by (name)");

    @Mixin private LocalCluster cluster = new LocalCluster();

    @Option(
            names = "--load",
            description =
                    "shell command that sends spans to the OTLP port; without it, runs until it is"
                            + " stopped")
    private String load;

    private final Map<String, Double> cpuSeconds = new HashMap<>();

    public static void main(String[] arguments) {
        BenchmarkCommand.run(new ClusterBenchmark(), arguments);
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        Runtime.getRuntime().addShutdownHook(new Thread(cluster::close));
        System.out.println("starting; logs  " + cluster.log("*"));
        cluster.start();
        System.out.println("look at traces  " + cluster.address("query-frontend"));
        System.out.println("send spans to   " + cluster.otlp() + "/v1/traces");
        if (load == null) {
            Thread.currentThread().join();
        }
        report("start");
        long start = Instant.now().minusSeconds(60).getEpochSecond();
        if (new ProcessBuilder("sh", "-c", load).inheritIO().start().waitFor() != 0) {
            throw new IOException("the load has failed");
        }
        Thread.sleep(SETTLING);
        report("ingest");
        try (ServerApi api = cluster.api("query-frontend")) {
            long end = Instant.now().getEpochSecond();
            System.out.printf("%n%,d spans are found%n", api.count(TENANT, start, end));
            for (String query : QUERIES) {
                time(api, query, start, end);
            }
        }
        report("queries");
        return 0;
    }

    private static void time(ServerApi api, String query, long start, long end)
            throws IOException, InterruptedException {
        String path = query.contains("|") ? "/api/metrics/query_range" : "/api/search";
        long[] millis = new long[REPETITIONS];
        for (int i = 0; i < REPETITIONS; i++) {
            long began = System.nanoTime();
            api.query(TENANT, path, query, start, end);
            millis[i] = (System.nanoTime() - began) / 1_000_000;
        }
        // Not a median: repetitions may come from a cache.
        System.out.printf("%-52s %s ms%n", query, Arrays.toString(millis));
    }

    /** Prints the CPU time since the last report, and the peak of resident memory so far. */
    private void report(String phase) throws IOException {
        cluster.checkRunning();
        System.out.printf("%n%-18s %8s %9s%n", phase, "CPU s", "peak MiB");
        double totalCpu = 0;
        long totalMemory = 0;
        for (Map.Entry<String, Process> each : cluster.processes().entrySet()) {
            double used =
                    ProcessCost.cpuSeconds(each.getValue())
                            - cpuSeconds.getOrDefault(each.getKey(), 0.0);
            long memory = ProcessCost.peakMegabytes(each.getValue());
            cpuSeconds.merge(each.getKey(), used, Double::sum);
            System.out.printf("%-18s %8.1f %9d%n", each.getKey(), used, memory);
            if (LocalCluster.TARGETS.contains(each.getKey())) {
                totalCpu += used;
                totalMemory += memory;
            }
        }
        System.out.printf("%-18s %8.1f %9d%n", "all components", totalCpu, totalMemory);
    }
}
