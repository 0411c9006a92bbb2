package io.tempo.core.storage;

import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;

/** Measures the size and the free space of a disk. Thread-safe. */
public interface DiskCapacity {

    /** The unlimited capacity of a bucket, or of a volume that reports no size. */
    DiskCapacity ENDLESS = () -> new Room(Long.MAX_VALUE, Long.MAX_VALUE);

    /**
     * Size and free space.
     *
     * @param total bytes of the disk
     * @param usable bytes that this process can still write
     */
    record Room(long total, long usable) {}

    /**
     * Measures the disk.
     *
     * @throws IOException if the file system cannot be queried
     */
    public Room room() throws IOException;

    /**
     * Returns the capacity of a folder's disk. A disk that reports a size of zero, as ramfs and
     * some FUSE file systems do, is never full.
     */
    static DiskCapacity of(Path folder) {
        // Finding the store reads the system's table of mounts, so it is done once.
        AtomicReference<FileStore> found = new AtomicReference<>();
        AtomicBoolean logged = new AtomicBoolean();
        return () -> {
            if (found.get() == null) {
                found.set(Files.getFileStore(folder));
            }
            long total = found.get().getTotalSpace();
            if (total > 0) {
                return new Room(total, found.get().getUsableSpace());
            }
            if (!logged.getAndSet(true)) {
                LoggerFactory.getLogger(DiskCapacity.class)
                        .warn(
                                "the volume of {} reports no size, so its free space is not"
                                        + " watched",
                                folder);
            }
            return ENDLESS.room();
        };
    }
}
