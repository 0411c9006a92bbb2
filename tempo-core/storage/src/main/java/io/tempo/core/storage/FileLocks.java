package io.tempo.core.storage;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Locks on files, between processes and between the threads of this one. Files are created where
 * they are missing and never deleted: a lock on a deleted file would exclude no other process.
 */
final class FileLocks {

    /**
     * One permit for each file. Without it, closing a second channel on a locked file would release
     * the first one's lock (POSIX).
     */
    private static final Map<Path, Semaphore> PERMITS = new ConcurrentHashMap<>();

    private FileLocks() {}

    /**
     * Takes a lock if it is free.
     *
     * @param file absolute, without symbolic links
     */
    static Optional<ProcessLocks.Held> tryLock(Path file) throws IOException {
        Semaphore permit = permit(file);
        return permit.tryAcquire() ? locked(file, permit, false) : Optional.empty();
    }

    /**
     * Waits for a lock.
     *
     * @param file absolute, without symbolic links
     */
    static ProcessLocks.Held lock(Path file) throws IOException {
        Semaphore permit = permit(file);
        try {
            permit.acquire();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while waiting for " + file);
        }
        return locked(file, permit, true).orElseThrow();
    }

    private static Semaphore permit(Path file) {
        return PERMITS.computeIfAbsent(file, f -> new Semaphore(1));
    }

    /** Releases the permit on failure, otherwise together with the lock. */
    private static Optional<ProcessLocks.Held> locked(Path file, Semaphore permit, boolean waits)
            throws IOException {
        FileChannel channel = null;
        boolean locked = false;
        try {
            channel = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE);
            FileLock lock = waits ? channel.lock() : channel.tryLock();
            locked = lock != null;
            return locked ? Optional.of(new HeldFile(channel, permit)) : Optional.empty();
        } catch (FileSystemException e) {
            throw e; // it names the file
        } catch (IOException e) {
            throw new IOException("cannot lock " + file + ": " + Ranges.reason(e), e);
        } finally {
            if (!locked) {
                if (channel != null) {
                    channel.close();
                }
                permit.release();
            }
        }
    }

    private static final class HeldFile implements ProcessLocks.Held {
        private final FileChannel channel;
        private final Semaphore permit;
        private final AtomicBoolean closed = new AtomicBoolean();

        HeldFile(FileChannel channel, Semaphore permit) {
            this.channel = channel;
            this.permit = permit;
        }

        @Override
        public void close() {
            if (closed.compareAndSet(false, true)) {
                try {
                    channel.close();
                } catch (IOException e) {
                    // Closing releases the lock even if it fails.
                } finally {
                    permit.release();
                }
            }
        }
    }
}
