package io.tempo.core.testing;

import io.tempo.core.parquet.RangeReader;
import io.tempo.core.storage.ObjectInfo;
import io.tempo.core.storage.ObjectOutput;
import io.tempo.core.storage.ObjectStore;
import io.tempo.core.storage.ProcessLocks;
import io.tempo.core.storage.VersionedObject;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;

/** A store that fails when a test says so, before it has done anything or after it has done it. */
public final class FaultyObjectStore implements ObjectStore {

    /** Decides about an operation. */
    public interface Fault {

        /**
         * Throws to make the operation fail.
         *
         * @param operation name of the method: put, putIf, create, get, open, list, stat, delete, rename
         * @param key key or prefix
         */
        void check(String operation, String key) throws IOException;
    }

    private final ObjectStore inner;
    private final AtomicInteger batches = new AtomicInteger();
    private volatile boolean limitsRewrites;
    private volatile Fault fault = (operation, key) -> {};
    private volatile Fault lateFault = (operation, key) -> {};
    private volatile boolean overlooksConditions;

    public FaultyObjectStore(ObjectStore inner) {
        this.inner = inner;
    }

    /** From now on, this decides. */
    public void failWhen(Fault newFault) {
        fault = newFault;
    }

    /** From now on, this decides whose answers are lost: the store has done what it was told. */
    public void loseAnswerWhen(Fault newFault) {
        lateFault = newFault;
    }

    /** From now on, conditional writes are done whatever is there. */
    public void overlookConditions() {
        overlooksConditions = true;
    }

    /** From now on, nothing fails. */
    public void heal() {
        fault = (operation, key) -> {};
        lateFault = (operation, key) -> {};
    }

    @Override
    public void put(String key, byte[] content) throws IOException {
        fault.check("put", key);
        inner.put(key, content);
        lateFault.check("put", key);
    }

    @Override
    public void put(String key, Path file) throws IOException {
        fault.check("put", key);
        inner.put(key, file);
        lateFault.check("put", key);
    }

    @Override
    public ObjectOutput create(String key) throws IOException {
        fault.check("create", key);
        return inner.create(key);
    }

    @Override
    public byte[] get(String key) throws IOException {
        fault.check("get", key);
        return inner.get(key);
    }

    @Override
    public RangeReader open(String key) throws IOException {
        fault.check("open", key);
        return inner.open(key);
    }

    @Override
    public RangeReader open(String key, long size) {
        return inner.open(key, size);
    }

    @Override
    public List<ObjectInfo> list(String prefix) throws IOException {
        fault.check("list", prefix);
        return inner.list(prefix);
    }

    @Override
    public List<String> listFolders(String prefix) throws IOException {
        fault.check("list", prefix);
        return inner.listFolders(prefix);
    }

    @Override
    public ObjectInfo stat(String key) throws IOException {
        fault.check("stat", key);
        return inner.stat(key);
    }

    @Override
    public VersionedObject getVersioned(String key) throws IOException {
        fault.check("get", key);
        return inner.getVersioned(key);
    }

    @Override
    public String putIfAbsent(String key, byte[] content) throws IOException {
        fault.check("putIf", key);
        String version =
                overlooksConditions
                        ? putAnyway(key, content)
                        : inner.putIfAbsent(key, content);
        lateFault.check("putIf", key);
        return version;
    }

    @Override
    public String putIfUnchanged(String key, byte[] content, String version) throws IOException {
        fault.check("putIf", key);
        String written =
                overlooksConditions
                        ? putAnyway(key, content)
                        : inner.putIfUnchanged(key, content, version);
        lateFault.check("putIf", key);
        return written;
    }

    private String putAnyway(String key, byte[] content) throws IOException {
        inner.put(key, content);
        return inner.getVersioned(key).version();
    }

    @Override
    public Optional<ProcessLocks> locks() {
        return inner.locks();
    }

    @Override
    public Map<String, IOException> deleteAll(List<String> keys, int concurrency)
            throws IOException {
        if (!keys.isEmpty()) {
            batches.incrementAndGet();
        }
        return ObjectStore.super.deleteAll(keys, concurrency);
    }

    /** The calls of {@link #deleteAll} with any key so far. */
    public int batches() {
        return batches.get();
    }

    @Override
    public void delete(String key) throws IOException {
        fault.check("delete", key);
        inner.delete(key);
        lateFault.check("delete", key);
    }

    @Override
    public void rename(String from, String to) throws IOException {
        fault.check("rename", from);
        inner.rename(from, to);
        lateFault.check("rename", from);
    }

    /** From now on, says that it limits the writes of an object, as GCS does. None waits. */
    public void limitRewrites() {
        limitsRewrites = true;
    }

    @Override
    public boolean limitsRewrites() {
        return limitsRewrites;
    }

    @Override
    public String location() {
        return inner.location();
    }

    @Override
    public void close() {
        inner.close();
    }
}
