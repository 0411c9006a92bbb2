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
import java.util.concurrent.Future;

/** Measures the whole cost of a span. */
@Command(
        name = "ingest",
        description = {
            "Sends the busy fleet's spans, and prints their cost with compaction and indexing.",
            "Exits with 1 if a request is refused or a span is not counted."
        })
final class IngestBenchmark implements Callable<Integer> {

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
        int faults;
        try (SlowBucket bucket = new SlowBucket(blocks, Duration.ofMillis(20));
                ServerSetup setup =
                        ServerSetup.inBucket(command, folder.resolve("server"), bucket, SETTINGS);
                MeasuredServer server = setup.start()) {
            faults = measure(setup.api(), server, bucket, blocks);
        }
        ServerSetup.delete(folder);
        return faults == 0 ? 0 : 1;
    }

    private int measure(BenchmarkApiClient api, MeasuredServer server, SlowBucket bucket, Path blocks)
            throws IOException, InterruptedException, ExecutionException {
        FleetSender sender = new FleetSender(api);
        IngestProgressPrinter periods =
                new IngestProgressPrinter(
                        sender,
                        () -> ResourceUsage.of(server, bucket),
                        (_, _) -> System.out.println("  " + BucketFiles.blockCounts(blocks)));
        long first = Instant.now().getEpochSecond();
        Future<?> sent =
                sender.start(
                        FleetSender.fleet(
                                rate, Duration.ofSeconds(seconds), Duration.ofSeconds(5)));
        periods.reportUntil(first, first + seconds, 0).print(server.peakMegabytes());
        sent.get();
        periods.report("last exports");

        long spans = periods.total().spans();
        double cpu =
                BucketFiles.awaitQuiet(server::cpuSeconds, blocks, quietSeconds)
                        - server.readyCpuSeconds();
        System.out.printf(
                "until the server was quiet: %.1f CPU seconds a million spans; peak resident memory"
                        + " %d MiB%n",
                cpu * 1e6 / (double) spans, server.peakMegabytes());
        BucketFiles.printSizes(blocks, spans);
        long counted = api.count(MultiDayBlocks.TENANT, first - 60, Instant.now().getEpochSecond());
        System.out.printf("%,d spans were acknowledged, and %,d counted%n", spans, counted);
        return periods.faults() + (counted == spans ? 0 : 1);
    }
}
