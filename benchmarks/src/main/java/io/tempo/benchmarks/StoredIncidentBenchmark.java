package io.tempo.benchmarks;

import com.fasterxml.jackson.databind.ObjectMapper;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;

/** Measures the questions of {@link LiveIncidentBenchmark} on the blocks that it has left. */
@Command(
        name = "settled",
        description =
                "Starts a server with an empty disk on the bucket of a run of live, and repeats"
                        + " that run's first queries. Exits with 1 if a result is wrong.")
final class StoredIncidentBenchmark implements Callable<Integer> {

    /**
     * Blocks are neither merged nor deleted, so that every server gets the same. Tempo would look
     * for the last 15 minutes only in its live-store.
     */
    private static final String SETTINGS =
            """
            query_frontend:
              query_end_cutoff: 0s
              search:
                max_duration: 0s
                query_backend_after: 1s
              metrics:
                max_duration: 0s
                query_backend_after: 1s
            backend_scheduler:
              local_work_path: work
              provider:
                compaction:
                  compaction:
                    max_compaction_objects: 1
            backend_worker:
              compaction:
                block_retention: 87600h
            """;

    /** With a number of inputs, merges do not wait for the end of their hour. */
    private static final String MERGING =
            """
            backend_scheduler:
              local_work_path: work
              provider:
                compaction:
                  max_input_blocks: 32
            """;

    @Parameters(
            paramLabel = "COMMAND",
            arity = "1..*",
            description = "the server's command, after --")
    private List<String> command = List.of();

    @Option(names = "--folder", required = true, description = "folder of an earlier run of live")
    private Path folder;

    @Option(
            names = "--merge",
            paramLabel = "SECONDS",
            description =
                    "first lets the server compact, until it has written no block or index for so"
                            + " long")
    private int quietSeconds;

    @Option(names = "--warm-up", description = "rounds of the queries, each about 15 seconds")
    private int warmUpRounds = 2;

    @Option(
            names = "--save",
            paramLabel = "FILE",
            description = "adds the results to these figures")
    private Optional<Path> saved = Optional.empty();

    /**
     * The parameters that determine a run's spans up to its first queries. Times are Unix seconds.
     */
    record Run(
            long first,
            int rate,
            MarketplaceFaultOptions troubles,
            long incidentStart,
            long start,
            long end) {

        private static final String FILE = "run.json";

        void write(Path folder) throws IOException {
            new ObjectMapper().writeValue(folder.resolve(FILE).toFile(), this);
        }

        static Run read(Path folder) throws IOException {
            return new ObjectMapper().readValue(folder.resolve(FILE).toFile(), Run.class);
        }

        /** Makes the spans again, without sending them. */
        MarketplaceGroundTruth replay() {
            MarketplaceTraffic market =
                    new MarketplaceTraffic(
                            first, rate, troubles, second -> first + second >= incidentStart);
            for (long tick = 0;
                    tick <= (end - first) * MarketplaceTraffic.TICKS_PER_SECOND;
                    tick++) {
                market.advance();
            }
            return market.truth(MarketplaceFilter.NONE);
        }
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        Run run = Run.read(folder);
        MarketplaceGroundTruth truth = run.replay();
        if (quietSeconds > 0) {
            merge();
        }
        Path home = Files.createTempDirectory(folder, "server");
        List<ServerResults.Answer> answers;
        try (SlowBucket bucket = new SlowBucket(folder.resolve("bucket"), Duration.ofMillis(20));
                ServerSetup setup = ServerSetup.inBucket(command, home, bucket, SETTINGS, false);
                MeasuredServer server = setup.start()) {
            MarketplaceQueryRunner asker =
                    new MarketplaceQueryRunner(setup.api(), () -> ResourceUsage.of(server, bucket));
            for (int round = 1; round <= warmUpRounds; round++) {
                asker.warmUp(
                        truth,
                        Math.min(run.end, run.first + (long) round * MarketplaceQueries.STEP));
            }
            answers =
                    asker.investigate(
                            new MarketplaceQueries(truth, run.start, run.end),
                            () -> QueryCost.awaitQuiet(bucket));
            System.out.printf("peak resident memory %d MiB%n", server.peakMegabytes());
        }
        if (saved.isPresent()) {
            ServerResults.readOrEmpty(saved.get()).withSettled(answers).write(saved.get());
        }
        return MarketplaceQueryRunner.faults(answers) == 0 ? 0 : 1;
    }

    private void merge() throws IOException, InterruptedException {
        Path blocks = folder.resolve("bucket");
        BucketFiles.forgetSchedulers(blocks);
        Path home = Files.createTempDirectory(folder, "server");
        try (SlowBucket bucket = new SlowBucket(blocks, Duration.ZERO);
                ServerSetup setup = ServerSetup.inBucket(command, home, bucket, MERGING);
                MeasuredServer server = setup.start()) {
            double cpu = BucketFiles.awaitQuiet(server::cpuSeconds, blocks, quietSeconds);
            System.out.printf("merged with %.0f CPU seconds%n", cpu - server.readyCpuSeconds());
            server.stop();
        }
    }
}
