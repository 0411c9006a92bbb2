package io.tempo.app.process;

import com.github.luben.zstd.util.Native;
import com.github.luben.zstd.util.ZstdVersion;

import io.tempo.core.files.FileFailure;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Arrays;
import java.util.Locale;

/**
 * Loads zstd before any span is accepted, since no block can be written without it. Its library is
 * unpacked into the temporary folder, which may be full, or mounted with {@code noexec}.
 */
final class NativeLibraries {

    private static final Logger LOG = LoggerFactory.getLogger(NativeLibraries.class);

    private NativeLibraries() {}

    /**
     * Loads zstd from the temporary folder, or else from a copy in the {@code fallback} folder.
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

    /**
     * Copies the library to the fallback folder in advance. A later start may find the disk full,
     * and must succeed to free it.
     */
    static void keepCopy(Path fallback) {
        try {
            copyIn(fallback);
        } catch (IOException e) {
            LOG.debug("cannot keep a copy of the zstd library in {}", fallback, e);
        }
    }

    private static void loadFrom(Path folder, String reason) throws IOException {
        String temporary = System.getProperty("java.io.tmpdir");
        try {
            System.setProperty("ZstdNativePath", copyIn(folder).toString());
            Native.load();
        } catch (IOException | LinkageError e) {
            String second = FileFailure.describe(e);
            String advice =
                    (reason + second).matches("(?s).*(No space left|quota exceeded).*")
                            ? "free some space on that disk"
                            : "start Java with -Djava.io.tmpdir=DIR, a writable folder that is not"
                                    + " mounted noexec";
            throw new IOException(
                    "cannot load the zstd library from %s (%s) or from %s (%s); %s"
                            .formatted(temporary, reason, folder, second, advice),
                    e);
        }
        // Kafka's clients load Snappy in the same way.
        System.getProperties().putIfAbsent("org.xerial.snappy.tempdir", folder.toString());
        LOG.info("native libraries cannot be loaded from {}, using {}", temporary, folder);
    }

    /** Unpacks the library into a folder, unless an intact copy is there. */
    static Path copyIn(Path folder) throws IOException {
        byte[] library = library();
        Path copy = Files.createDirectories(folder).resolve(System.mapLibraryName("zstd-jni"));
        if (!Files.exists(copy) || !Arrays.equals(Files.readAllBytes(copy), library)) {
            // Do not overwrite the file in place: another process may have loaded it.
            Path partial = folder.resolve(copy.getFileName() + "." + ProcessHandle.current().pid());
            try {
                Files.move(Files.write(partial, library), copy, StandardCopyOption.ATOMIC_MOVE);
            } finally {
                Files.deleteIfExists(partial);
            }
        }
        return copy;
    }

    /** Reads this platform's library from zstd-jni's jar. */
    private static byte[] library() throws IOException {
        String os = System.getProperty("os.name").toLowerCase(Locale.ROOT);
        String name =
                "/%s/%s/libzstd-jni-%s.%s"
                        .formatted(
                                os.replaceFirst("^win.*", "win").replaceFirst("^mac.*", "darwin"),
                                System.getProperty("os.arch"),
                                ZstdVersion.VERSION,
                                System.mapLibraryName("x").replaceFirst(".*\\.", ""));
        try (InputStream in = Native.class.getResourceAsStream(name)) {
            if (in == null) {
                throw new IOException("the jar has no " + name);
            }
            return in.readAllBytes();
        }
    }
}
