package io.tempo.benchmarks;

import io.tempo.core.otlp.OtlpException;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.Callable;

/** Measures how fast a server compacts and indexes a {@link Backlog}. Linux only. */
@Command(
        name = "backlog",
        description = {
            "Writes small blocks of one tenant and one hour, and starts a server on a copy of them"
                    + " in an S3 bucket. Prints the time until each 32 have become one indexed"
                    + " block, and checks the number of spans.",
            "The data is kept in the folder and used again."
        })
final class BacklogBenchmark implements Callable<Integer> {

    /** One level of compaction: the next would be a single job, after a pause of the scheduler. */
    private static final String SETTINGS =
            """
            query_frontend:
              metrics:
                max_duration: 0s
            backend_scheduler:
              local_work_path: work
              provider:
                compaction:
                  max_compaction_level: 1
            backend_worker:
              compaction:
                block_retention: 87600h
            """;

    private static final int LOOK_MILLIS = 200;
    private static final Duration PATIENCE = Duration.ofMinutes(30);

    @Mixin private ServerOptions options;

    @Option(names = "--shape", description = "span size: narrow (355 bytes) or wide (1 kB)")
    private Backlog.Shape shape = Backlog.Shape.NARROW;

    @Option(names = "--merges", description = "compactions to prepare, of 32 blocks each")
    private int merges = 8;

    @Option(
            names = "--block-spans",
            description = "spans per new block; 0 for 40,000 narrow or 5,000 wide")
    private int spansPerBlock;

    @Option(names = "--delay", description = "latency of the bucket in milliseconds")
    private int delayMillis = 20;

    @Override
    public Integer call() throws IOException, InterruptedException, OtlpException {
        if (merges < 1 || spansPerBlock < 0) {
            throw new IOException("--merges must be positive, and --block-spans not negative");
        }
        Path home =
                Files.createDirectories(
                        options.folder.resolve(shape.name().toLowerCase(Locale.ROOT)));
        Backlog data =
                Backlog.in(
                        home,
                        shape,
                        merges * Backlog.BLOCKS_PER_MERGE,
                        spansPerBlock == 0 ? shape.defaultSpansPerBlock : spansPerBlock);
        System.out.printf(
                "%,d spans in %d blocks, %.0f MB as OTLP%n",
                data.spans(), data.blocks(), data.wireBytes() / 1e6);
        if (options.command.isEmpty()) {
            return 0;
        }
        Path copy = BucketFiles.copy(home.resolve("bucket"));
        Path own = Files.createTempDirectory(home, "server-");
        try (SlowBucket bucket = new SlowBucket(copy, Duration.ofMillis(delayMillis));
                ServerSetup setup = ServerSetup.inBucket(options.command, own, bucket, SETTINGS);
                MeasuredServer server = setup.start()) {
            measure(data, server, copy);
            long found =
                    setup.api().count(DaysOfTraces.TENANT, data.startSeconds(), data.endSeconds());
            if (found != data.spans()) {
                throw new IOException(
                        "the server has %,d spans, expected %,d".formatted(found, data.spans()));
            }
            System.out.println("all spans are there");
            server.kill();
        } finally {
            ServerSetup.delete(copy);
        }
        ServerSetup.delete(own); // it stays after a failure, for the server's log
        return 0;
    }

    private static void measure(Backlog data, MeasuredServer server, Path blocks)
            throws IOException, InterruptedException {
        long began = System.nanoTime();
        while (!BucketFiles.areCompacted(blocks, data.blocks())) {
            if (!server.process().isAlive() || System.nanoTime() - began > PATIENCE.toNanos()) {
                throw new IOException("the server has not cleared the backlog; see its output.log");
            }
            Thread.sleep(LOOK_MILLIS);
        }
        double seconds = (System.nanoTime() - began) / 1e9;
        System.out.printf(
                "%.1f seconds, %.1f CPU seconds: %.1f MB/s, %,.0f spans/s; peak resident memory %d"
                        + " MiB%n",
                seconds,
                server.cpuSeconds() - server.readyCpuSeconds(),
                (double) data.wireBytes() / 1e6 / seconds,
                (double) data.spans() / seconds,
                server.peakMegabytes());
        BucketFiles.printSizes(blocks, data.spans());
    }
}
