package io.tempo.app.process;

import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.core.config.StoreConfig;
import io.tempo.core.files.FileFailure;
import io.tempo.core.parquet.RangeReader;
import io.tempo.core.storage.DurableFiles;
import io.tempo.core.storage.ObjectInfo;
import io.tempo.core.storage.ObjectOutput;
import io.tempo.core.storage.ObjectStore;
import io.tempo.core.storage.VersionedObject;
import io.tempo.core.tasks.PeriodicTask;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * A bucket that has worked before, but could not be opened at startup. All calls fail until it can
 * be opened, and the live-store keeps spans on its disk meanwhile. Thread-safe.
 */
final class LazilyOpenedBucket implements ObjectStore {
    private static final Logger LOG = LoggerFactory.getLogger(LazilyOpenedBucket.class);
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(2);

    private final StoreConfig config;
    private final PeriodicTask opener;
    private final String firstFailure;
    private volatile ObjectStore opened;

    private LazilyOpenedBucket(StoreConfig config, MeterRegistry metrics, String firstFailure) {
        this.config = config;
        this.firstFailure = firstFailure;
        this.opener =
                new PeriodicTask(
                        "bucket-opener",
                        "the bucket is still unavailable",
                        metrics,
                        () -> {
                            if (opened == null) {
                                opened = ObjectStores.open(config, metrics);
                            }
                        });
    }

    /**
     * Opens a bucket, or returns a store that opens it later.
     *
     * @param note a local file that names the bucket that was last opened
     * @throws IOException if it fails and has never worked, which suggests a wrong configuration
     */
    static ObjectStore connect(StoreConfig config, Path note, MeterRegistry metrics)
            throws IOException {
        ObjectStore store;
        try {
            store = ObjectStores.open(config, metrics);
        } catch (IOException e) {
            if (!Files.isRegularFile(note) || !Files.readString(note).equals(config.root())) {
                throw e;
            }
            LOG.warn(
                    "starting without the bucket; spans stay on the disk until it is reachable: {}",
                    e.getMessage());
            LazilyOpenedBucket awaited = new LazilyOpenedBucket(config, metrics, e.getMessage());
            awaited.opener.start(RETRY_INTERVAL);
            return awaited;
        }
        try {
            DurableFiles.createDirectories(note.getParent());
            Files.writeString(note, config.root());
        } catch (IOException e) {
            LOG.warn(
                    "cannot record the bucket's name on the local disk, so the next start will fail"
                            + " if the bucket is unreachable: {}",
                    FileFailure.describe(e));
        }
        return store;
    }

    private ObjectStore store() throws IOException {
        if (opened == null) {
            throw new IOException(opener.problem().orElse(firstFailure));
        }
        return opened;
    }

    @Override
    public String location() {
        return opened == null ? config.root() : opened.location();
    }

    @Override
    public boolean limitsRewrites() {
        return opened != null && opened.limitsRewrites();
    }

    @Override
    public void put(String key, byte[] content) throws IOException {
        store().put(key, content);
    }

    @Override
    public void put(String key, Path file) throws IOException {
        store().put(key, file);
    }

    @Override
    public ObjectOutput create(String key) throws IOException {
        return store().create(key);
    }

    @Override
    public byte[] get(String key) throws IOException {
        return store().get(key);
    }

    @Override
    public RangeReader open(String key) throws IOException {
        return store().open(key);
    }

    @Override
    public RangeReader open(String key, long size) {
        try {
            return store().open(key, size);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public List<ObjectInfo> list(String prefix) throws IOException {
        return store().list(prefix);
    }

    @Override
    public void forEach(String prefix, Consumer<ObjectInfo> action) throws IOException {
        store().forEach(prefix, action);
    }

    @Override
    public List<String> listFolders(String prefix) throws IOException {
        return store().listFolders(prefix);
    }

    @Override
    public ObjectInfo stat(String key) throws IOException {
        return store().stat(key);
    }

    @Override
    public VersionedObject getVersioned(String key) throws IOException {
        return store().getVersioned(key);
    }

    @Override
    public String putIfAbsent(String key, byte[] content) throws IOException {
        return store().putIfAbsent(key, content);
    }

    @Override
    public String putIfUnchanged(String key, byte[] content, String version) throws IOException {
        return store().putIfUnchanged(key, content, version);
    }

    @Override
    public void delete(String key) throws IOException {
        store().delete(key);
    }

    @Override
    public Map<String, IOException> deleteAll(List<String> keys, int concurrency)
            throws IOException {
        return store().deleteAll(keys, concurrency);
    }

    @Override
    public void purge(String key) throws IOException {
        store().purge(key);
    }

    @Override
    public void rename(String from, String to) throws IOException {
        store().rename(from, to);
    }

    @Override
    public void close() {
        opener.close();
        if (opened != null) {
            opened.close();
        }
    }
}
