package io.tempo.app.process;

import io.tempo.core.config.Config;
import io.tempo.core.config.loader.LoadedConfig;
import io.tempo.core.files.FileTrees;
import io.tempo.core.storage.ObjectStore;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** Finds spans that Tempo 2 has left in its write-ahead log, which this server does not read. */
final class TempoTwoWalCheck {

    /**
     * Matches the name of a block in Tempo 2's write-ahead log: its ID, its tenant and its format.
     */
    private static final String BLOCK_NAME =
            ObjectStore.UUID_REGEX + "[+:].+[+:](v2|vParquet\\d?)([+:].*)?";

    /** The size of a Parquet file without rows, which has only the magic number. */
    private static final int EMPTY_BYTES = 4;

    private TempoTwoWalCheck() {}

    /** Returns a warning if Tempo 2 has left spans in its write-ahead log. */
    static Optional<String> warning(LoadedConfig loaded) {
        Config config = loaded.config();
        Path folder = Path.of(loaded.effective().text("storage.trace.wal.path"));
        long open =
                FileTrees.children(folder)
                        .filter(block -> block.getFileName().toString().matches(BLOCK_NAME))
                        .filter(block ->
                                hasSpans(block)
                                        || FileTrees.children(block)
                                                .anyMatch(TempoTwoWalCheck::hasSpans))
                        .count();
        // This server's own complete blocks look the same, so do not count them in its folder.
        long complete =
                folder.equals(config.liveStore().wal().path())
                        ? 0
                        : FileTrees.children(folder.resolve("blocks"))
                                .flatMap(FileTrees::children)
                                .filter(block -> Files.exists(block.resolve("meta.json")))
                                .filter(block -> !Files.exists(block.resolve("flushed")))
                                .count();
        if (open + complete == 0) {
            return Optional.empty();
        }
        return Optional.of(
                "storage.trace.wal.path: %s has spans of Tempo 2 that are in no stored block (%d of its blocks), and this server does not read them. To keep them, start Tempo 2 once more and call its /shutdown; otherwise delete those blocks"
                        .formatted(folder, open + complete));
    }

    private static boolean hasSpans(Path file) {
        return Files.isRegularFile(file)
                && file.toFile().length() > EMPTY_BYTES
                && !file.endsWith("meta.json");
    }
}
