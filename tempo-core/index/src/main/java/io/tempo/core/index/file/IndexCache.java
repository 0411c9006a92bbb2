package io.tempo.core.index.file;

import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.core.storage.blocks.SharedReads;

import java.io.IOException;
import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.Predicate;

/** Catalogs, heads and decoded pages of index files, within one budget. Thread-safe. */
public final class IndexCache {
    private static final int ENTRY_BYTES = 400;

    private final SharedReads<Key, Cacheable> reads;

    private record Key(String object, Object item) {}

    public IndexCache(long maxBytes) {
        reads =
                new SharedReads<>(
                        maxBytes,
                        value ->
                                Math.clamp(
                                        value.memoryBytes() + ENTRY_BYTES, 0, Integer.MAX_VALUE));
    }

    /** An item of an object. Of several threads that miss it, one reads it. */
    public <T extends Cacheable> T get(String object, Object item, Class<T> type, Callable<T> read)
            throws IOException {
        return type.cast(reads.get(new Key(object, item), read::call));
    }

    /** An item of an object; null if it is not cached. */
    public <T extends Cacheable> T find(String object, Object item, Class<T> type) {
        return type.cast(reads.find(new Key(object, item)));
    }

    /** Sets or replaces an item of an object. */
    public void put(String object, Object item, Cacheable value) {
        reads.put(new Key(object, item), value);
    }

    public void forget(String object, Object item) {
        reads.forget(new Key(object, item));
    }

    /** Drops all items of some objects. */
    public void forget(Set<String> objects) {
        if (!objects.isEmpty()) {
            reads.forget(key -> objects.contains(key.object));
        }
    }

    /**
     * Drops all but the items of some files; pages stay only with their file's head.
     *
     * @param others the keys of further objects whose items stay
     */
    public void retain(Predicate<IndexFile> wanted, Predicate<String> others) {
        Set<String> kept = new HashSet<>();
        reads.values()
                .filter(value -> value instanceof IndexFile file && wanted.test(file))
                .forEach(file -> kept.add(((IndexFile) file).key()));
        reads.forget(key -> !kept.contains(key.object) && !others.test(key.object));
    }

    /** Sets the limit in bytes, and evicts what exceeds it. */
    public void resize(long maxBytes) {
        reads.resize(maxBytes);
    }

    public void bindMetrics(MeterRegistry registry) {
        reads.bind(registry, "index");
    }
}
