package io.tempo.benchmarks;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;

/** Measures the whole cost of a span. */
@Command(
        name = "ingest",
        description =
                "Sends the busy fleet's spans, and prints what they have cost once the server has"
                        + " compacted and indexed them in a bucket.")
final class IngestCost implements Callable<Integer> {

    static final String SETTINGS =
            """
            query_frontend:
              query_end_cutoff: 0s
            backend_scheduler:
              local_work_path: work
            """;

    @Parameters(
            paramLabel = "COMMAND",
            arity = "1..*",
            description = "the server's command, after --")
    private List<String> command = List.of();

    @Option(names = "--rate", description = "spans per second, of 1 kB each")
    private int rate = 10_000;

    @Option(names = "--seconds", description = "seconds of sending")
    private int seconds = 240;

    @Option(
            names = "--quiet",
            description = "seconds without a new block or index that end the run")
    private int quietSeconds = 400;

    @Override
    public Integer call() throws IOException, InterruptedException, ExecutionException {
        Path folder = Files.createTempDirectory("ingest");
        Path blocks = folder.resolve("bucket");
        long start = Instant.now().getEpochSecond() - 60;
        try (SlowBucket bucket = new SlowBucket(blocks, Duration.ofMillis(20));
                ServerSetup setup =
                        ServerSetup.inBucket(command, folder.resolve("server"), bucket, SETTINGS);
                MeasuredServer server = setup.start()) {
            FleetSender.Sent sent =
                    FleetSender.send(
                            setup.api(), rate, Duration.ofSeconds(seconds), Duration.ofSeconds(5));
            double cpu =
                    BucketFiles.awaitQuiet(server::cpuSeconds, blocks, quietSeconds)
                            - server.readyCpuSeconds();
            System.out.printf(
                    "ready after %.1f s; %,d spans, %d refused requests%n",
                    server.readySeconds(), sent.spans(), sent.refusals());
            System.out.printf(
                    "%.1f CPU seconds a million spans; peak resident memory %d MiB%n",
                    cpu * 1e6 / sent.spans(), server.peakMegabytes());
            BucketFiles.printSizes(blocks, sent.spans());
            System.out.printf(
                    "%,d spans counted%n",
                    setup.api().count(DaysOfTraces.TENANT, start, Instant.now().getEpochSecond()));
        }
        ServerSetup.delete(folder);
        return 0;
    }
}
