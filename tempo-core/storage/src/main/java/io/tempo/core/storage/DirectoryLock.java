package io.tempo.core.storage;

import io.tempo.core.files.FileFailure;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/** Keeps two processes from using the same directory. Released when the process ends. */
public final class DirectoryLock implements AutoCloseable {

    private final ProcessLocks.Held lock;

    private DirectoryLock(ProcessLocks.Held lock) {
        this.lock = lock;
    }

    /**
     * Takes the lock of a directory, which is made if it is missing.
     *
     * @param key the configuration's key for the directory, for errors
     * @throws IOException naming the directory, if another process holds the lock or it cannot be
     *     used
     */
    public static DirectoryLock take(String key, Path directory) throws IOException {
        Optional<ProcessLocks.Held> lock;
        try {
            DurableFiles.createDirectories(directory);
            lock = FileLocks.tryLock(directory.toRealPath().resolve("lock"));
        } catch (IOException e) {
            throw FileFailure.of(key, e);
        }
        return new DirectoryLock(
                lock.orElseThrow(
                        () ->
                                new IOException(
                                        directory
                                                + " is in use by another process: give each its"
                                                + " own "
                                                + key)));
    }

    @Override
    public void close() {
        lock.close();
    }
}
