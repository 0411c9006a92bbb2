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
import java.util.concurrent.ExecutionException;

/** The cost of each component, of this project or of Tempo. Measuring needs Linux. */
@Command(
        name = "components",
        description =
                "Runs a broker and one process of each component. Measures them over a bucket under"
                        + " the fleet's load, and then some queries.")
final class ClusterBenchmark implements Callable<Integer> {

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

    @Option(names = "--rate", description = "spans of 1 kB a second")
    private int rate = 5_000;

    @Option(names = "--seconds", description = "of sending")
    private int seconds = 120;

    @Option(
            names = "--serve",
            description = "measure nothing: keep blocks in a folder, and run until stopped")
    private boolean serve;

    private final Map<String, Double> cpuSeconds = new HashMap<>();

    @Override
    public Integer call() throws IOException, InterruptedException, ExecutionException {
        Runtime.getRuntime().addShutdownHook(new Thread(cluster::close));
        System.out.println("starting; logs  " + cluster.log("*"));
        if (serve) {
            cluster.start("");
            System.out.println("look at traces  " + cluster.address("query-frontend"));
            System.out.println("send spans to   " + cluster.otlp() + "/v1/traces");
            Thread.currentThread().join();
        }
        try (SlowBucket bucket = new SlowBucket(cluster.blocks(), Duration.ofMillis(20));
                LocalCluster _ = cluster) {
            cluster.start("127.0.0.1:" + bucket.port());
            measure();
        }
        return 0;
    }

    private void measure() throws IOException, InterruptedException, ExecutionException {
        report("start");
        long start = Instant.now().minusSeconds(60).getEpochSecond();
        try (ServerApi api = cluster.api("distributor")) {
            FleetSender.Sent sent =
                    FleetSender.send(api, rate, Duration.ofSeconds(seconds), Duration.ofSeconds(5));
            System.out.printf("%n%,d spans were sent%n", sent.spans());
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
