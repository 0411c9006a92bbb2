package io.tempo.core.tls;

import io.tempo.core.tasks.RateLimitedLogger;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.util.List;

/**
 * A value that is parsed from PEM files, and parsed again when they change. While they cannot be
 * used, as between the replacement of a certificate and that of its key, the previous value stays.
 * Thread-safe.
 */
public final class ReloadingPem<T> {

    private static final Logger LOG = LoggerFactory.getLogger(ReloadingPem.class);
    private static final RateLimitedLogger WARNINGS = new RateLimitedLogger(ReloadingPem.class);

    /** Reads the files that the configuration names. */
    @FunctionalInterface
    public interface Source {
        List<PemSource> read() throws IOException;
    }

    /** Parses the files into the value. */
    @FunctionalInterface
    public interface Parser<T> {
        T parse(List<PemSource> files) throws IOException;
    }

    private final Source source;
    private final Parser<T> parser;
    private List<PemSource> files;
    private volatile T value;

    /**
     * Reads the files for the first time.
     *
     * @throws IOException naming the key, and the file, that cannot be used
     */
    public ReloadingPem(Source source, Parser<T> parser) throws IOException {
        this.source = source;
        this.parser = parser;
        this.files = source.read();
        this.value = parser.parse(files);
    }

    /** The newest usable value. */
    public T value() {
        return value;
    }

    /**
     * Parses the files again if they have changed.
     *
     * @throws IOException as the constructor
     */
    public synchronized void reload() throws IOException {
        List<PemSource> current = source.read();
        if (!current.equals(files)) {
            value = parser.parse(current);
            files = current;
            LOG.info("reloaded {}", files.getFirst());
        }
    }

    /** Calls {@link #reload}, only logs its failure, and returns the {@link #value}. */
    synchronized T reloaded() {
        try {
            reload();
        } catch (IOException e) {
            WARNINGS.warn(
                    files.getFirst().name(),
                    "reloading TLS certificates failed, so the previous certificates stay in use:"
                            + " {}",
                    e.getMessage());
        }
        return value;
    }
}
