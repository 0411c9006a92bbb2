package io.tempo.benchmarks;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.time.Instant;
import java.util.concurrent.Callable;

/**
 * Compares the time of queries in a cluster with that in one process. The two take turns, so that a
 * machine whose speed varies treats them alike. Linux only.
 */
@Command(
        name = "ClusterQueries",
        description = "Sends a cluster and one process the same spans, then the same queries.",
        mixinStandardHelpOptions = true,
        showDefaultValues = true)
public final class ClusterQueries implements Callable<Integer> {

    private static final URI API = URI.create("http://localhost:3200");
    private static final URI OTLP = URI.create("http://localhost:4318");

    /** How often a round asks each of the twenty queries. */
    private static final int TURNS = 10;

    @Parameters(index = "0", paramLabel = "JAR", description = "tempo.jar")
    private Path jar;

    @Parameters(index = "1", paramLabel = "KAFKA", description = "host:port of a running broker")
    private String kafka;

    @Parameters(index = "2", paramLabel = "DIRECTORY", description = "a new one, for all data")
    private Path directory;

    @Option(names = "--spans", description = "spans that each of the two gets")
    private long spans = 3_000;

    @Option(names = "--partitions", description = "of the span log")
    private int partitions = 12;

    @Option(names = "--rounds", description = "of 200 queries")
    private int rounds = 10;

    private ClusterQueries() {}

    public static void main(String[] arguments) {
        BenchmarkCommand.run(new ClusterQueries(), arguments);
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        try (LocalCluster cluster = new LocalCluster(jar, kafka, partitions, directory);
                ServerApi one = new ServerApi(API, OTLP);
                ServerApi several =
                        new ServerApi(cluster.address("query-frontend"), cluster.otlp());
                MeasuredServer single = MeasuredServer.start(cluster.command(), directory, one)) {
            cluster.start();
            LoadRun ofSeveral = LoadRun.send(jar, cluster.otlp(), 1, spans);
            LoadRun ofOne = LoadRun.send(jar, OTLP, 1, spans);
            do {
                single.awaitIdle();
            } while (Instant.now().getEpochSecond() <= ofOne.endSeconds());
            System.out.println("round  one process  cluster  (mean ms of a query)");
            for (int round = 1; round <= rounds; round++) {
                double inOne = 0;
                double inSeveral = 0;
                for (int turn = 0; turn < TURNS; turn++) {
                    inOne += meanMillis(one, ofOne) / TURNS;
                    inSeveral += meanMillis(several, ofSeveral) / TURNS;
                }
                System.out.printf(
                        "%5d %12.1f %8.1f  %.2f times%n",
                        round, inOne, inSeveral, inSeveral / inOne);
            }
        }
        return 0;
    }

    private static double meanMillis(ServerApi api, LoadRun load)
            throws IOException, InterruptedException {
        long began = System.nanoTime();
        for (String query : QueryBenchmark.SEARCHES) {
            api.search(query, load.startSeconds(), load.endSeconds());
        }
        for (String query : QueryBenchmark.METRICS) {
            api.metrics(query, load.startSeconds(), load.endSeconds());
        }
        int queries = QueryBenchmark.SEARCHES.size() + QueryBenchmark.METRICS.size();
        return (System.nanoTime() - began) / 1e6 / queries;
    }
}
