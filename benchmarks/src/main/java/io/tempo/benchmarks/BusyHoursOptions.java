package io.tempo.benchmarks;

import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** The server and the data of a benchmark on the {@link BusyHours}. */
final class BusyHoursOptions {

    @Parameters(
            paramLabel = "COMMAND",
            arity = "0..*",
            description = "the server's command after --, without -config.file; none to only write")
    private List<String> command = List.of();

    @Option(
            names = "--folder",
            required = true,
            description = "folder that keeps the data for later runs")
    private Path folder;

    @Option(names = "--spans", description = "number of spans to generate")
    private long spans = 10_000_000;

    @Option(names = "--settle", description = "first let the server index the data permanently")
    private boolean settle;

    /** A benchmark of a running server. */
    @FunctionalInterface
    interface Measurement {
        void run(BusyHours data, MeasuredServer server, ServerApi api, SlowBucket bucket)
                throws Exception;
    }

    /** Runs a benchmark on a copy of the data, so that every run begins with the same. */
    void measure(Measurement measurement) throws Exception {
        BusyHours data = BusyHours.in(folder, spans);
        if (command.isEmpty()) {
            return;
        }
        Path original = folder.resolve("bucket");
        if (settle) {
            serve(
                    original,
                    data,
                    (_, server, _, _) -> {
                        server.awaitIdle();
                        System.out.printf("settled with %.1f CPU seconds%n", server.stop());
                    });
        }
        Path copy = BucketFiles.copy(original);
        try {
            serve(copy, data, measurement);
        } finally {
            ServerSetup.delete(copy);
        }
    }

    /** The server's folder stays after a failure, for its log. */
    private void serve(Path blocks, BusyHours data, Measurement measurement) throws Exception {
        Path own = Files.createTempDirectory(folder, "server-");
        try (SlowBucket bucket = new SlowBucket(blocks, Duration.ofMillis(20));
                ServerSetup setup =
                        ServerSetup.inBucket(command, own, bucket, BucketBenchmark.SETTINGS);
                MeasuredServer server = setup.start()) {
            measurement.run(data, server, setup.api(), bucket);
            System.out.printf("peak resident memory %d MiB%n", server.peakMegabytes());
            server.kill();
        }
        ServerSetup.delete(own);
    }
}
