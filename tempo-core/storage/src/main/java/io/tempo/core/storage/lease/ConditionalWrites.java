package io.tempo.core.storage.lease;

import io.tempo.core.files.FileFailure;
import io.tempo.core.storage.NoSuchObjectException;
import io.tempo.core.storage.ObjectStore;
import io.tempo.core.storage.PreconditionFailedException;
import io.tempo.core.storage.UnsupportedConditionException;
import io.tempo.core.storage.VersionedObject;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.util.Arrays;
import java.util.Objects;
import java.util.UUID;

/**
 * Compare-and-swap on objects: by the store's conditional writes or, if it has none, by reading
 * before and after the write.
 *
 * @param areAtomic whether the store itself enforces the condition. Otherwise two concurrent
 *     writers may both succeed, and the later write wins
 */
record ConditionalWrites(ObjectStore store, boolean areAtomic) {

    private static final Logger LOG = LoggerFactory.getLogger(ConditionalWrites.class);

    /**
     * Tests whether a store enforces conditions: some servers refuse them, others ignore them.
     *
     * @param key a trial object next to this key is written and deleted
     */
    static ConditionalWrites probe(ObjectStore store, String key) throws IOException {
        String trial = key + ".trial-" + UUID.randomUUID();
        String problem;
        try {
            problem = problem(store, trial);
        } catch (PreconditionFailedException e) {
            problem = "it refused a write whose condition was met";
        } catch (UnsupportedConditionException e) {
            store.put(trial, new byte[1]); // fails if the refusal had another cause
            problem = FileFailure.describe(e);
        } finally {
            try {
                store.delete(trial);
            } catch (IOException e) {
                LOG.warn(
                        "deleting {}, a test object for conditional writes, failed; it is safe to"
                                + " delete: {}",
                        trial,
                        FileFailure.describe(e));
            }
        }
        if (problem != null) {
            LOG.warn(
                    "the object store has no conditional writes: {}. Failover between"
                            + " processes will take longer",
                    problem);
        }
        return new ConditionalWrites(store, problem == null);
    }

    /** The defect of a store's conditional writes; null if they work. */
    private static String problem(ObjectStore store, String trial) throws IOException {
        String first = store.putIfAbsent(trial, new byte[] {1});
        try {
            store.putIfAbsent(trial, new byte[] {2});
            return "it ignored If-None-Match and replaced an existing object";
        } catch (PreconditionFailedException expected) {
            // Expected: the store has enforced the condition.
        }
        store.putIfUnchanged(trial, new byte[] {3}, first);
        try {
            store.putIfUnchanged(trial, new byte[] {4}, first);
            return "it ignored If-Match and replaced another version of an object";
        } catch (PreconditionFailedException expected) {
            return null;
        }
    }

    /**
     * Writes an object.
     *
     * @param content unlike any that the object had before
     * @param version the version to replace; null if the object must not exist
     * @return the new version
     * @throws PreconditionFailedException if another writer has changed the object
     */
    String replace(String key, byte[] content, String version) throws IOException {
        if (areAtomic) {
            return version == null
                    ? store.putIfAbsent(key, content)
                    : store.putIfUnchanged(key, content, version);
        }
        if (!Objects.equals(version, version(key))) {
            throw new PreconditionFailedException(key);
        }
        store.put(key, content);
        VersionedObject written = store.getVersioned(key);
        if (!Arrays.equals(written.content(), content)) {
            throw new PreconditionFailedException(key);
        }
        return written.version();
    }

    private String version(String key) throws IOException {
        try {
            return store.getVersioned(key).version();
        } catch (NoSuchObjectException none) {
            return null;
        }
    }
}
