package io.tempo.core.storage;

import io.tempo.core.parquet.RangeReader;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/**
 * Stores objects by key, like a bucket: they are written whole, read whole or by ranges, and listed
 * by prefix. An object is visible only when it is complete, and a reader sees either all of the old
 * content or all of the new. There are no folders: a prefix exists while an object below it does.
 *
 * <p>Keys must pass {@link ObjectKeys#check}. Every method throws {@link NoSuchObjectException} if
 * the object that it needs does not exist, and an {@link IOException} that names the key for all
 * other failures. Thread-safe. {@code ObjectStoreContract} tests the guarantees of every
 * implementation.
 */
public interface ObjectStore extends AutoCloseable {

    /** Matches the UUIDs by which blocks, processes and temporary folders are named. */
    String UUID_REGEX = "[0-9a-f-]{36}";

    /** Where the objects are, for messages: a folder, or a URL such as {@code s3://traces/}. */
    String location();

    /** Writes an object, in place of any that has the key. */
    void put(String key, byte[] content) throws IOException;

    /**
     * Writes an object with the content of a file, which nobody changes any more; it may be deleted
     * afterwards.
     */
    void put(String key, Path file) throws IOException;

    /** Begins an object that is written piece by piece, and that exists once it is committed. */
    ObjectOutput create(String key) throws IOException;

    /**
     * The content of a small object.
     *
     * @throws NoSuchObjectException if the object does not exist
     * @throws ForbiddenObjectException if this process may not read it
     */
    byte[] get(String key) throws IOException;

    /** Opens an object for reads of ranges; looks up its size. Nothing needs closing. */
    RangeReader open(String key) throws IOException;

    /**
     * Opens an object whose size is already known. It sends no request, so a missing object is
     * noticed only when it is read.
     */
    RangeReader open(String key, long size);

    /**
     * All objects whose keys begin with {@code prefix}, in ascending order of their keys.
     *
     * @param prefix "" for all, otherwise it ends with "/"
     */
    List<ObjectInfo> list(String prefix) throws IOException;

    /**
     * Passes the objects of {@link #list} to an action without keeping them, since a tenant can
     * have millions. They come in no particular order and one at a time, but possibly on other
     * threads.
     */
    default void forEach(String prefix, Consumer<ObjectInfo> action) throws IOException {
        list(prefix).forEach(action);
    }

    /**
     * The distinct next elements of all keys below {@code prefix} that have a further element: what
     * a file system would show as folders. Ascending, without slashes.
     *
     * @param prefix "" for the first elements, otherwise it ends with "/"
     */
    List<String> listFolders(String prefix) throws IOException;

    /** Size and age of an object. */
    ObjectInfo stat(String key) throws IOException;

    /** Reads an object with its version, for a {@linkplain #putIfUnchanged conditional write}. */
    VersionedObject getVersioned(String key) throws IOException;

    /**
     * Writes a small object if there is none with this key. Of several writers at a time one
     * succeeds. After any other failure than those below, the object may or may not have been
     * written.
     *
     * <p>Objects that are written on conditions are written in no other way.
     *
     * @return the version that was written
     * @throws PreconditionFailedException if there is one
     * @throws UnsupportedConditionException if the store refuses conditions; it may also overlook
     *     them, which {@link io.tempo.core.storage.lease.SharedState} finds out
     */
    String putIfAbsent(String key, byte[] content) throws IOException;

    /**
     * Writes a small object in place of the version that the writer knows. Otherwise as {@link
     * #putIfAbsent}.
     *
     * @throws PreconditionFailedException if there is another version, or no such object any more
     */
    String putIfUnchanged(String key, byte[] content, String version) throws IOException;

    /** Locks between processes; empty where the store cannot know whether a process lives. */
    default Optional<ProcessLocks> locks() {
        return Optional.empty();
    }

    /**
     * Whether one object can be written only about once a second, as in Google Cloud Storage. An
     * earlier write then waits, so writers of a shared object should batch their changes.
     */
    default boolean limitsRewrites() {
        return false;
    }

    /** Deletes an object; does nothing if it does not exist. */
    void delete(String key) throws IOException;

    /**
     * Deletes objects in no particular order, in batches where the store can. A failure does not
     * stop the others.
     *
     * @param concurrency the most requests at a time
     * @return why some could not be deleted, by key; empty if all are gone
     * @throws IOException if the thread is interrupted
     */
    default Map<String, IOException> deleteAll(List<String> keys, int concurrency)
            throws IOException {
        Map<String, IOException> failures = new ConcurrentHashMap<>();
        Concurrently.forEach(
                keys,
                concurrency,
                key -> {
                    try {
                        delete(key);
                    } catch (IOException e) {
                        if (Thread.currentThread().isInterrupted()) {
                            throw e;
                        }
                        failures.put(key, e);
                    }
                });
        return failures;
    }

    /**
     * Deletes an object that was written only once. Unlike {@link #delete}, it leaves no noncurrent
     * version in a versioned bucket, where the store supports and permits that.
     */
    default void purge(String key) throws IOException {
        delete(key);
    }

    /**
     * Moves an object to another key, replacing what is there. Its time is that of the move. Where
     * the store cannot do both at once it copies first, so that for a moment both exist.
     */
    void rename(String from, String to) throws IOException;

    /** Lets go of connections and files. Objects stay. */
    @Override
    void close();
}
