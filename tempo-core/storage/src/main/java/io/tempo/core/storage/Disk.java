package io.tempo.backend.scheduler.state;

import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;

/** The capacity of the disk that holds the blocks. */
public interface Disk {

    /** A bucket. */
    Disk ENDLESS = () -> new Room(Long.MAX_VALUE, Long.MAX_VALUE);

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

    /** The disk of a folder. */
    static Disk of(Path folder) {
        return () -> {
            FileStore store = Files.getFileStore(folder);
            return new Room(store.getTotalSpace(), store.getUsableSpace());
        };
    }
}
