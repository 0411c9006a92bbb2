package io.tempo.livestore;

import io.tempo.core.files.FileFailure;
import io.tempo.core.storage.DiskCapacity;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Keeps the log from filling the disk to the last byte: the blocks that make it superfluous need
 * room too. Thread-safe.
 */
final class DiskGuard {

    private static final Logger log = LoggerFactory.getLogger(DiskGuard.class);

    private final FreeSpace usableBytes;
    private final long reserve;

    /** Why the free space was unknown last; "" if it was known. */
    private final AtomicReference<String> unknown = new AtomicReference<>("");

    /** Free bytes of a disk. */
    interface FreeSpace {

        /**
         * @throws IOException if the system does not tell
         */
        long bytes() throws IOException;

        /** Of the disk that has a directory. */
        static FreeSpace of(Path directory) {
            DiskCapacity disk = DiskCapacity.of(directory);
            return () -> disk.room().usable();
        }
    }

    /**
     * @param usableBytes asked for every request
     * @param reserve bytes that are left for blocks
     */
    DiskGuard(FreeSpace usableBytes, long reserve) {
        this.usableBytes = usableBytes;
        this.reserve = reserve;
    }

    /** Why {@code bytes} may not be written to the log; empty if they may. */
    Optional<String> refusal(long bytes) {
        long usable;
        try {
            usable = usableBytes.bytes();
        } catch (IOException e) {
            String reason = FileFailure.describe(e);
            if (!unknown.getAndSet(reason).equals(reason)) {
                log.error("Refusing spans: cannot read the free disk space: {}", reason);
            }
            return Optional.of(
                    "cannot read the free disk space for the write-ahead log: " + reason);
        }
        unknown.setPlain("");
        return usable - bytes >= reserve
                ? Optional.empty()
                : Optional.of(
                        "the disk of the write-ahead log has less than %,d bytes left; enlarge it, or, if the blocks are on it too, set backend_worker.compaction.max_bytes"
                                .formatted(reserve));
    }
}
