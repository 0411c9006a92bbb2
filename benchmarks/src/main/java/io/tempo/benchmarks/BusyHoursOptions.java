package io.tempo.benchmarks;

import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/** The server and the data of a benchmark on the {@link BusyHours}. */
final class BusyHoursOptions {

    @Mixin private ServerOptions options;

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
        BusyHours data = BusyHours.in(options.folder, spans);
        if (options.command.isEmpty()) {
            return;
        }
        Path original = options.folder.resolve("bucket");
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
        Path own = Files.createTempDirectory(options.folder, "server-");
        try (SlowBucket bucket = new SlowBucket(blocks, Duration.ofMillis(20));
                ServerSetup setup =
                        ServerSetup.inBucket(
                                options.command, own, bucket, BucketBenchmark.SETTINGS);
                MeasuredServer server = setup.start()) {
            measurement.run(data, server, setup.api(), bucket);
            System.out.printf("peak resident memory %d MiB%n", server.peakMegabytes());
            server.kill();
        }
        ServerSetup.delete(own);
    }
}
