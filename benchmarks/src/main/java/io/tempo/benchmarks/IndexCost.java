package io.tempo.benchmarks;

import io.tempo.core.index.IndexStore;
import io.tempo.core.storage.blocks.BlockStore;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Measures what indexes add to the CPU of ingest with compaction. Linux only. */
@Command(
        name = "IndexCost",
        description = {
            "Sends spans to a server that stores them in a bucket, and prints its CPU seconds until"
                    + " they are merged, and then until they are indexed.",
            "The server indexes once the load has ended and the last merge is done, which separates"
                    + " the two. Its idle time after the load counts for neither."
        },
        mixinStandardHelpOptions = true,
        showDefaultValues = true,
        sortOptions = false)
public final class IndexCost implements Callable<Integer> {

    private static final Duration DELAY = Duration.ofMillis(20);
    private static final Duration PATIENCE = Duration.ofMinutes(30);
    private static final int LOOK_MILLIS = 250;

    /** The time for a day file after the last index of a block. */
    private static final Duration DONE = Duration.ofSeconds(20);

    /** Less CPU than this between two looks is that of an idle server. */
    private static final double IDLE_SECONDS = 0.015;

    @Parameters(paramLabel = "COMMAND", arity = "1..*", description = "the server's, after --")
    private List<String> command = List.of();

    @Option(names = "--jar", description = "for the load generator")
    private Path jar = Path.of("tempo-app/target/tempo.jar");

    @Option(names = "--shape", description = "of the load")
    private String shape = "bulk";

    @Option(names = "--spans", description = "the default is an hour at the default rate")
    private long spans = 6_000_000;

    @Option(names = "--rate", description = "spans a second; 0 is as fast as they are accepted")
    private int rate = 1650;

    /** Runs the benchmark; {@code --help} lists the arguments. */
    public static void main(String[] arguments) {
        BenchmarkCommand.run(new IndexCost(), arguments);
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        Path folder = Files.createTempDirectory("index-cost");
        try (SlowBucket bucket = new SlowBucket(folder.resolve("bucket"), DELAY);
                ServerSetup setup =
                        ServerSetup.inBucket(
                                command, folder.resolve("server"), bucket, settings());
                MeasuredServer server = setup.start()) {
            String[] load = {"--tenant=shop", "--shape=" + shape, "--rate=" + rate};
            long sent = LoadRun.send(jar, setup.api().otlp(), 1, spans, load).spans();
            double ingest = server.cpuSeconds() - server.readyCpuSeconds();
            Path blocks = folder.resolve("bucket").resolve("shop");
            NavigableMap<Instant, Double> busy = awaitIndexes(server, blocks);
            Instant merged = Collections.max(written(blocks, BlockStore.META));
            List<Instant> indexes = written(blocks, IndexStore.BLOCK_INDEX);
            if (Collections.min(indexes).isBefore(merged)) {
                throw new IOException("the server indexed a block before its last merge");
            }
            ingest += sum(busy.headMap(merged));
            double indexing = sum(busy.tailMap(merged));
            System.out.printf(
                    "%,d spans: ingest and compaction %.1f CPU s, indexing of %d blocks %.1f CPU s:"
                            + " %.1f%%%n",
                    sent, ingest, indexes.size(), indexing, 100 * indexing / ingest);
            server.stop();
        } finally {
            ServerSetup.delete(folder);
        }
        return 0;
    }

    /** Takes the window that stays open longest, since indexing begins when a window closes. */
    private static String settings() {
        long hour = Instant.now().getEpochSecond() / Duration.ofHours(1).toSeconds();
        int window =
                IntStream.rangeClosed(1, 24)
                        .boxed()
                        .max(Comparator.comparingLong(hours -> hours - hour % hours))
                        .orElseThrow();
        return """
        backend_scheduler:
          local_work_path: work
          provider:
            compaction:
              compaction:
                compaction_window: %dh
        """
                .formatted(window);
    }

    /** Returns the CPU seconds of each look at the server in which it was busy. */
    private static NavigableMap<Instant, Double> awaitIndexes(MeasuredServer server, Path blocks)
            throws IOException, InterruptedException {
        Instant began = Instant.now();
        NavigableMap<Instant, Double> busy = new TreeMap<>(Map.of(began, 0.0));
        double before = server.cpuSeconds();
        while (Instant.now().isBefore(began.plus(PATIENCE))) {
            Thread.sleep(LOOK_MILLIS);
            double cpu = server.cpuSeconds();
            if (cpu - before > IDLE_SECONDS) {
                busy.put(Instant.now(), cpu - before);
            } else if (isDone(blocks)) {
                return busy;
            }
            before = cpu;
        }
        throw new IOException("the server has not indexed its blocks within " + PATIENCE);
    }

    private static boolean isDone(Path blocks) throws IOException {
        List<Instant> indexes = written(blocks, IndexStore.BLOCK_INDEX);
        return !indexes.isEmpty()
                && indexes.size() >= written(blocks, BlockStore.META).size()
                && Collections.max(indexes).plus(DONE).isBefore(Instant.now());
    }

    /** When the files with a name were written, in the blocks that have one. */
    private static List<Instant> written(Path blocks, String name) throws IOException {
        try (Stream<Path> folders = Files.list(Files.createDirectories(blocks))) {
            return folders.map(block -> block.resolve(name).toFile().lastModified())
                    .filter(millis -> millis > 0)
                    .map(Instant::ofEpochMilli)
                    .toList();
        }
    }

    private static double sum(Map<Instant, Double> seconds) {
        return seconds.values().stream().mapToDouble(Double::doubleValue).sum();
    }
}
