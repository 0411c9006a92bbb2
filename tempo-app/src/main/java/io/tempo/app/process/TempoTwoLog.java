package io.tempo.app.process;

import io.tempo.core.config.Config;
import io.tempo.core.config.loader.LoadedConfig;

import java.io.File;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Optional;
import java.util.stream.Stream;

/** Finds spans that Tempo 2 has left in its write-ahead log, which this server does not read. */
final class TempoTwoLog {

    /** Tempo 2 names a block of its log by its ID, its tenant and its format. */
    private static final String BLOCK = "[0-9a-f-]{36}[+:].+[+:](v2|vParquet\\d?)([+:].*)?";

    /** The magic number of a Parquet file without rows. */
    private static final int EMPTY_BYTES = 4;

    private TempoTwoLog() {}

    /**
     * A warning, if there are such spans.
     */
    static Optional<String> warning(LoadedConfig loaded) {
        Config config = loaded.config();
        Path folder = Path.of(loaded.effective().text("storage.trace.wal.path"));
        long open =
                children(folder.toFile())
                        .filter(block -> block.getName().matches(BLOCK))
                        .filter(block -> hasSpans(block) || children(block).anyMatch(TempoTwoLog::hasSpans))
                        .count();
        // Our own complete blocks look the same.
        long complete =
                folder.equals(config.liveStore().wal().path()) ? 0 : children(folder.resolve("blocks").toFile())
                        .flatMap(TempoTwoLog::children)
                        .filter(block -> new File(block, "meta.json").isFile())
                        .filter(block -> !new File(block, "flushed").exists())
                        .count();
        if (open + complete == 0) {
            return Optional.empty();
        }
        return Optional.of(
                "storage.trace.wal.path: %s has spans of Tempo 2 that are in no stored block (%d of its blocks), and this server does not read them. To keep them, start Tempo 2 once more and call its /shutdown; otherwise delete those blocks"
                        .formatted(folder, open + complete));
    }

    private static boolean hasSpans(File file) {
        return file.isFile() && file.length() > EMPTY_BYTES && !file.getName().equals("meta.json");
    }

    /** None if it is missing, unreadable or a file. */
    private static Stream<File> children(File folder) {
        return Stream.ofNullable(folder.listFiles()).flatMap(Arrays::stream);
    }
}
