package io.tempo.benchmarks;

import io.tempo.core.storage.blocks.BlockStore;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.DoubleSupplier;
import java.util.stream.Stream;

/** The blocks and indexes in the folder of a {@link SlowBucket}. */
final class BucketFiles {

    private BucketFiles() {}

    /** A server that waits for the scheduler of an earlier run would look idle. */
    static void forgetSchedulers(Path blocks) throws IOException {
        Files.deleteIfExists(blocks.resolve("work.json"));
        Files.deleteIfExists(blocks.resolve("backend-scheduler.json"));
    }

    /**
     * Copies the folder of a bucket with hard links; returns the new folder, which is beside it.
     */
    static Path copy(Path original) throws IOException {
        Path copy = Files.createTempDirectory(original.toAbsolutePath().getParent(), "bucket-");
        try (Stream<Path> files = Files.find(original, 4, (_, file) -> file.isRegularFile())) {
            // The hidden files are the store's locks, which a link would share.
            for (Path file :
                    files.filter(file -> !original.relativize(file).toString().startsWith("."))
                            .toList()) {
                Path link = copy.resolve(original.relativize(file));
                Files.createDirectories(link.getParent());
                Files.createLink(link, file);
            }
        }
        return copy;
    }

    /** Whether merges have replaced so many blocks, and all others have an index. */
    static boolean areCompacted(Path blocks, int inputs) {
        List<File> data =
                files(blocks).stream().filter(file -> file.getName().endsWith(".parquet")).toList();
        return data.stream().filter(BucketFiles::isReplaced).count() >= inputs
                && data.stream()
                        .allMatch(file ->
                                isReplaced(file)
                                        || new File(file.getParent(), BlockStore.SPAN_INDEX)
                                                .exists());
    }

    /** The data files of the blocks that exist, and that no merge has replaced. */
    static List<File> liveBlocks(Path blocks) {
        return files(blocks).stream()
                .filter(file -> file.getName().endsWith(".parquet") && !isReplaced(file))
                .filter(file -> new File(file.getParent(), BlockStore.META).exists())
                .toList();
    }

    /** Says how many blocks are live, and how many compaction has replaced. */
    static String blockCounts(Path blocks) {
        long replaced =
                files(blocks).stream()
                        .filter(file -> file.getName().endsWith(".parquet") && isReplaced(file))
                        .count();
        return "%d blocks are live; compaction has replaced %d"
                .formatted(liveBlocks(blocks).size(), replaced);
    }

    private static boolean isReplaced(File ofBlock) {
        return new File(ofBlock.getParent(), BlockStore.COMPACTED_META).exists();
    }

    /** Prints the bytes a span of the blocks that no merge has replaced. */
    static void printSizes(Path blocks, long spans) {
        List<File> live = files(blocks).stream().filter(file -> !isReplaced(file)).toList();
        long data = bytes(live, ".parquet") / Math.max(1, spans);
        long indexes = bytes(live, ".idx") / Math.max(1, spans);
        System.out.printf(
                "%d live blocks; bytes a span: %d in blocks, %d in indexes%n",
                live.stream().filter(file -> file.getName().endsWith(".parquet")).count(),
                data,
                indexes);
    }

    /** The bytes of all index files. */
    static long indexBytes(Path blocks) {
        return bytes(files(blocks), ".idx");
    }

    /**
     * Waits until no file has been added for so many seconds.
     *
     * @return the server's CPU seconds when it wrote its last one
     */
    static double awaitQuiet(DoubleSupplier cpuSeconds, Path blocks, int quietSeconds)
            throws InterruptedException {
        Set<File> seen = new HashSet<>();
        double cpu = cpuSeconds.getAsDouble();
        int quiet = 0;
        while (quiet++ < quietSeconds) {
            TimeUnit.SECONDS.sleep(1);
            if (seen.addAll(files(blocks))) {
                cpu = cpuSeconds.getAsDouble();
                quiet = 0;
            }
        }
        return cpu;
    }

    /** Data and index files. Unlike a walk, this tolerates files that are deleted meanwhile. */
    private static List<File> files(Path path) {
        File[] children = path.toFile().listFiles();
        if (children == null) {
            return path.toString().matches(".*\\.(parquet|idx)")
                    ? List.of(path.toFile())
                    : List.of();
        }
        return Stream.of(children).flatMap(child -> files(child.toPath()).stream()).toList();
    }

    private static long bytes(List<File> files, String ending) {
        return files.stream()
                .filter(file -> file.getName().endsWith(ending))
                .mapToLong(File::length)
                .sum();
    }
}
