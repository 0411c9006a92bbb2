package io.tempo.benchmarks;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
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

    @Parameters(
            arity = "1..*",
            paramLabel = "SERVER",
            description = "command that runs a component, after --: java -jar tempo.jar")
    private List<String> server;

    @Option(names = "--directory", description = "folder for data and logs")
    private Path directory = Path.of("tempo-data", "components");

    @Mixin private ClusterOptions options = new ClusterOptions();

    @Option(names = "--rate", description = "spans per second, of 1 kB each")
    private int rate = 5_000;

    @Option(names = "--seconds", description = "seconds of sending")
    private int seconds = 120;

    @Option(
            names = "--serve",
            description = "measure nothing: keep blocks in a folder, and run until stopped")
    private boolean serve;

    @Override
    public Integer call() throws IOException, InterruptedException, ExecutionException {
        LocalCluster cluster = new LocalCluster(server, directory, options, true);
        Runtime.getRuntime().addShutdownHook(new Thread(cluster::close));
        System.out.println("starting; logs  " + cluster.log("*"));
        if (serve) {
            cluster.serve();
            System.out.println("look at traces  " + cluster.address("query-frontend"));
            System.out.println("send spans to   " + cluster.otlp() + "/v1/traces");
            Thread.currentThread().join();
        }
        try (SlowBucket bucket = new SlowBucket(cluster.blocks(), Duration.ofMillis(20));
                LocalCluster _ = cluster) {
            cluster.start("127.0.0.1:" + bucket.port());
            measure(cluster);
        }
        return 0;
    }

    private void measure(LocalCluster cluster)
            throws IOException, InterruptedException, ExecutionException {
        ComponentCostPrinter costs = new ComponentCostPrinter(cluster);
        costs.print("start", 0);
        long start = Instant.now().minusSeconds(60).getEpochSecond();
        long spans;
        try (BenchmarkApiClient api = cluster.api("distributor")) {
            spans =
                    FleetSender.send(api, rate, Duration.ofSeconds(seconds), Duration.ofSeconds(5))
                            .spans();
            System.out.printf("%n%,d spans were sent%n", spans);
        }
        Thread.sleep(SETTLING);
        costs.print("ingest", spans);
        try (BenchmarkApiClient api = cluster.api("query-frontend")) {
            long end = Instant.now().getEpochSecond();
            System.out.printf("%n%,d spans are found%n", api.count(TENANT, start, end));
            for (String query : QUERIES) {
                time(api, query, start, end);
            }
        }
        costs.print("queries", 0);
        cluster.checkRunning();
    }

    private static void time(BenchmarkApiClient api, String query, long start, long end)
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
}
