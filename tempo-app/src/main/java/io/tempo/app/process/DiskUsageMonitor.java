package io.tempo.app.process;

import io.micrometer.core.instrument.Gauge;
import io.tempo.core.config.StorageBackend;
import io.tempo.core.config.StorageConfig;
import io.tempo.core.files.FileTrees;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.tasks.PeriodicTask;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * Warns when the disk fills up, or still has blocks from before a change of the storage backend.
 */
final class DiskUsageMonitor {
    private static final double NEARLY_FULL = 0.85;

    /**
     * No warning is given while this much space is free, even if other programs have filled most of
     * a large disk.
     */
    private static final long ENOUGH_FREE_BYTES = 10L << 30;

    private DiskUsageMonitor() {}

    /**
     * Adds the gauge {@code tempo_disk_used_ratio}, and warnings in the log and on the status page.
     */
    static void add(Shell shell) {
        StorageConfig.Trace trace = shell.config().storage().trace();
        Path log = shell.config().liveStore().wal().path();
        Path blocks = trace.local().path();
        boolean local = trace.kind() == StorageBackend.LOCAL;
        List<Path> folders = local ? List.of(log, blocks) : List.of(log);
        Gauge.builder(
                        "tempo_disk_used_ratio",
                        () ->
                                folders.stream()
                                        .mapToDouble(DiskUsageMonitor::used)
                                        .max()
                                        .orElseThrow())
                .register(shell.metrics());
        PeriodicTask task =
                new PeriodicTask(
                        "disk-check",
                        "the disk needs attention",
                        shell.metrics(),
                        () -> {
                            for (Path folder : folders) {
                                checkRoom(folder, local);
                            }
                            if (!local) {
                                checkNoBlocks(blocks);
                            }
                        });
        shell.serving("disk", task).start(Duration.ofMinutes(1));
        task.wake();
    }

    private static double used(Path folder) {
        // As df counts: space that is reserved for root is neither used nor available.
        long used = folder.toFile().getTotalSpace() - folder.toFile().getFreeSpace();
        return used <= 0 ? 0 : (double) used / (used + folder.toFile().getUsableSpace());
    }

    private static void checkRoom(Path folder, boolean hasBlocks) throws IOException {
        if (used(folder) > NEARLY_FULL && folder.toFile().getUsableSpace() < ENOUGH_FREE_BYTES) {
            throw new IOException(
                    "the disk of %s is nearly full; enlarge it%s"
                            .formatted(
                                    folder,
                                    hasBlocks
                                            ? ", or limit the blocks with"
                                                    + " backend_worker.compaction.max_bytes"
                                            : ""));
        }
    }

    private static void checkNoBlocks(Path folder) throws IOException {
        if (!folder.toString().isEmpty()
                && FileTrees.children(folder)
                        .flatMap(FileTrees::children)
                        .anyMatch(block -> Files.exists(block.resolve(BlockStore.META)))) {
            throw new IOException(
                    folder
                            + " has blocks that queries do not read, since"
                            + " storage.trace.backend is a bucket; move the tenants' folders"
                            + " into the bucket, or delete them");
        }
    }
}
