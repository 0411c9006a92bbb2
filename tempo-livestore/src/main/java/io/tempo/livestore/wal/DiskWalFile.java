package io.tempo.livestore.wal;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Path;
import java.util.concurrent.Semaphore;

/**
 * A log file that is open only from a write to the next sync, so that quiet tenants hold no file
 * descriptors. At most {@value #MAX_OPEN} files of a process stay open; others are opened for each
 * write. Thread-safe.
 *
 * <p>It uses no channel, because an interrupted thread would close that.
 */
final class DiskWalFile implements WalFile {

    private static final int MAX_OPEN = 128;

    private static final Semaphore OPEN_FILES = new Semaphore(MAX_OPEN);

    private final Path path;
    private boolean closed;

    /** The open file; null while it is closed. */
    private RandomAccessFile file;

    /** Whether {@link #file} has a permit to stay open. */
    private boolean kept;

    /** The position of {@link #file}, which saves most seeks; -1 if it is unknown. */
    private long pointer;

    DiskWalFile(Path path) {
        this.path = path;
    }

    @Override
    public synchronized void write(long position, byte[] bytes, int offset, int length)
            throws IOException {
        open();
        try {
            long before = pointer;
            pointer = -1;
            if (before != position) {
                file.seek(position);
            }
            file.write(bytes, offset, length);
            pointer = position + length;
        } finally {
            kept = kept || OPEN_FILES.tryAcquire();
            if (!kept) {
                detach().close();
            }
        }
    }

    @Override
    public synchronized void truncate(long length) throws IOException {
        open();
        try (RandomAccessFile open = detach()) {
            open.setLength(length);
        }
    }

    @Override
    public void sync() throws IOException {
        RandomAccessFile open;
        synchronized (this) {
            open();
            open = detach();
        }
        // Outside the lock, so that appends continue. It covers writes of earlier descriptors too.
        try (open) {
            open.getFD().sync();
        }
    }

    @Override
    public synchronized void close() throws IOException {
        closed = true;
        if (file != null) {
            detach().close();
        }
    }

    private void open() throws IOException {
        if (closed) {
            throw new IOException("the file is closed");
        }
        if (file == null) {
            file = new RandomAccessFile(path.toFile(), "rw");
            pointer = 0;
        }
    }

    /** Hands the open file to the caller, which closes it. */
    private RandomAccessFile detach() {
        RandomAccessFile open = file;
        file = null;
        if (kept) {
            kept = false;
            OPEN_FILES.release();
        }
        return open;
    }
}
