package io.tempo.core.storage;

import io.tempo.core.files.FileFailure;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Objects;
import java.util.Optional;

/** Keeps two processes from using the same directory. Released when the process ends. */
public final class DirectoryLock implements AutoCloseable {

    private final ProcessLocks.Held lock;
    private final Path file;
    private final Object identity;

    private DirectoryLock(ProcessLocks.Held lock, Path file) throws IOException {
        this.lock = lock;
        this.file = file;
        this.identity = identity(file);
    }

    /**
     * Locks a directory, and creates it if it is missing.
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
                                                + key)),
                directory.resolve("lock"));
    }

    /** Whether its file has been deleted, so that it no longer keeps other processes out. */
    public boolean isLost() {
        try {
            return !Objects.equals(identity, identity(file));
        } catch (IOException e) {
            return e instanceof NoSuchFileException;
        }
    }

    private static Object identity(Path file) throws IOException {
        return Files.readAttributes(file, BasicFileAttributes.class).fileKey();
    }

    @Override
    public void close() {
        lock.close();
    }
}
