package io.tempo.simulation;

import io.tempo.core.storage.ObjectInfo;
import io.tempo.core.testing.MemoryObjectStore;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.List;

/** The objects of the simulated bucket. */
record BucketStorage(MemoryObjectStore objects) implements Storage {

    @Override
    public List<String> keys(String prefix) {
        return objects.list(prefix).stream().map(ObjectInfo::key).toList();
    }

    @Override
    public byte[] read(String key) {
        try {
            return objects.get(key);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public Instant modified(String key) {
        try {
            return objects.stat(key).modified();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public void write(String key, byte[] content) {
        objects.put(key, content);
    }

    @Override
    public void delete(String key) {
        objects.delete(key);
    }
}
