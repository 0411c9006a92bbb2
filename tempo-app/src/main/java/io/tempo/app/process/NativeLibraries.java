package io.tempo.app.process;

import com.github.luben.zstd.util.Native;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Loads zstd before any span is accepted, since no block can be written without it. Its library is
 * unpacked into the temporary folder, which hardened hosts mount with {@code noexec}.
 */
final class NativeLibraries {

    private static final Logger LOG = LoggerFactory.getLogger(NativeLibraries.class);

    private NativeLibraries() {}

    /**
     * Loads it from the temporary folder, or else from another one.
     *
     * @throws IOException with the remedy, if neither works
     */
    static void load(Path fallback) throws IOException {
        try {
            Native.load();
        } catch (LinkageError e) {
            loadFrom(fallback, String.valueOf(e.getMessage()).lines().findFirst().orElse(""));
        }
    }

    private static void loadFrom(Path folder, String reason) throws IOException {
        String temporary = System.getProperty("java.io.tmpdir");
        try {
            Native.load(Files.createDirectories(folder).toFile());
        } catch (IOException | LinkageError e) {
            throw new IOException(
                    "cannot load the zstd library from %s (%s) or from %s; start Java with -Djava.io.tmpdir=DIR, a writable folder that is not mounted noexec"
                            .formatted(temporary, reason, folder),
                    e);
        }
        // Kafka's clients load Snappy in the same way.
        System.getProperties().putIfAbsent("org.xerial.snappy.tempdir", folder.toString());
        LOG.info("native libraries cannot be loaded from {}, using {}", temporary, folder);
    }
}
