package io.tempo.livestore;

import com.google.common.primitives.Bytes;
import com.google.common.primitives.Ints;
import com.google.common.primitives.Longs;

import io.tempo.core.ingest.RecentRequests;
import io.tempo.core.ingest.RequestPart;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.DurableFiles;
import io.tempo.livestore.wal.WalWriter;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiPredicate;
import java.util.stream.Stream;

/**
 * Remembers which requests went into recent blocks, so that a retry is recognized after a restart
 * although the block's write-ahead log is gone. Losing a file only risks duplicates, so files are
 * not synced, and failures to write them are only logged. Thread-safe.
 *
 * <p>A file is {@code requests/<block id>+<tenant>} in the folder of the logs. It has entries, and
 * then their CRC-32C (u32). An entry is the arrival time (i64, unix ms) and a {@link RequestPart}.
 * The empty file {@code requests/<block id>} marks a block that has reached object storage.
 */
final class RequestFingerprintFiles {

    static final String FOLDER = "requests";

    private static final Logger LOG = LoggerFactory.getLogger(RequestFingerprintFiles.class);

    /** Receives the stored parts of requests. */
    interface Listener {
        void stored(TenantId tenant, RequestPart part, long arrivalMillis);

        /** Restores them to a memory of requests, with their ages by a clock. */
        static Listener restoring(RecentRequests requests, Clock clock) {
            return (tenant, part, arrival) ->
                    requests.restore(tenant, part, Duration.ofMillis(clock.millis() - arrival));
        }
    }

    /** The content of a file while its segment grows. Not thread-safe. */
    static final class Entries {
        private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();

        void add(RequestPart part, long arrivalMillis) {
            bytes.writeBytes(Longs.toByteArray(arrivalMillis));
            bytes.writeBytes(part.toBytes());
        }

        /** The content of the file. */
        byte[] encode() {
            byte[] content = bytes.toByteArray();
            return Bytes.concat(
                    content, Ints.toByteArray(WalWriter.checksum(content, 0, content.length)));
        }

        /** The buffer doubles as it grows. */
        long memoryBytes() {
            return 2L * bytes.size();
        }
    }

    private final Path folder;
    private final Clock clock;

    /** Lists and markers, with the time from which they are kept. */
    private final Map<Path, Instant> files = new ConcurrentHashMap<>();

    RequestFingerprintFiles(Path logFolder, Clock clock) {
        this.folder = logFolder.resolve(FOLDER);
        this.clock = clock;
    }

    private Path path(TenantId tenant, UUID blockId) {
        return folder.resolve(blockId + "+" + tenant.value());
    }

    /** Writes the file of a segment. If a restart reads it, the log must be synced already. */
    void write(TenantId tenant, UUID blockId, Entries entries) {
        Path path = path(tenant, blockId);
        try {
            Files.createDirectories(folder);
            files.put(path, clock.instant());
            Files.write(path, entries.encode());
        } catch (IOException e) {
            LOG.warn(
                    "Cannot write {}; a retry after a restart may count twice: {}",
                    path,
                    e.toString());
        }
    }

    /**
     * Notes that a block is in object storage. Its requests then stay stored, although compaction
     * or a redaction may delete the block before a restart.
     */
    void markStored(TenantId tenant, UUID blockId) {
        Instant written = files.get(path(tenant, blockId));
        if (written == null) {
            return;
        }
        Path marker = folder.resolve(blockId.toString());
        try {
            files.put(marker, written);
            Files.write(marker, new byte[0]);
        } catch (IOException e) {
            LOG.warn(
                    "Cannot write {}; a retry after a restart may count twice: {}",
                    marker,
                    e.toString());
        }
    }

    /**
     * Reads the files of an earlier process.
     *
     * @param isIntact tells the blocks that have all spans of their segments; the files of other
     *     blocks are deleted, unless these were {@linkplain #markStored stored}
     */
    void restore(BiPredicate<TenantId, UUID> isIntact, Listener listener) throws IOException {
        if (!Files.isDirectory(folder)) {
            return;
        }
        List<Path> oldestFirst;
        try (Stream<Path> listing = Files.list(folder)) {
            oldestFirst =
                    // Desktops leave files such as .DS_Store.
                    listing.filter(path -> !path.getFileName().toString().startsWith("."))
                            .sorted(Comparator.comparingLong(path -> path.toFile().lastModified()))
                            .toList();
        }
        for (Path path : oldestFirst) {
            try {
                String[] name = path.getFileName().toString().split("\\+", 2);
                UUID block = UUID.fromString(name[0]);
                if (name.length < 2) {
                    files.put(path, clock.instant());
                    continue;
                }
                TenantId tenant = new TenantId(name[1]);
                if (!isIntact.test(tenant, block) && !Files.exists(folder.resolve(name[0]))) {
                    Files.delete(path);
                } else {
                    files.put(path, clock.instant());
                    read(tenant, Files.readAllBytes(path), listener);
                }
            } catch (IllegalArgumentException | BufferUnderflowException e) {
                LOG.warn(
                        "Ignoring the damaged request list {}; retries of its requests may count"
                                + " twice",
                        path);
            }
        }
    }

    /** The content of a block's file; empty if it has expired or cannot be read. */
    Optional<byte[]> content(TenantId tenant, UUID blockId) {
        try {
            return Optional.of(Files.readAllBytes(path(tenant, blockId)));
        } catch (IOException e) {
            LOG.debug("block {} has no request list", blockId, e);
            return Optional.empty();
        }
    }

    /** The tenants of the blocks that have a file. */
    Map<UUID, TenantId> blocks() {
        Map<UUID, TenantId> blocks = new TreeMap<>();
        for (Path path : files.keySet()) {
            String[] name = path.getFileName().toString().split("\\+", 2);
            if (name.length == 2) {
                blocks.put(UUID.fromString(name[0]), new TenantId(name[1]));
            }
        }
        return blocks;
    }

    /**
     * Reports the entries of a file's content.
     *
     * @throws IllegalArgumentException or {@link BufferUnderflowException}, if it is damaged
     */
    static void read(TenantId tenant, byte[] content, Listener listener) {
        int length = content.length - Integer.BYTES;
        if (length < 0
                || ByteBuffer.wrap(content).getInt(length)
                        != WalWriter.checksum(content, 0, length)) {
            throw new IllegalArgumentException("checksum mismatch");
        }
        ByteBuffer in = ByteBuffer.wrap(content, 0, length);
        while (in.hasRemaining()) {
            long arrivalMillis = in.getLong();
            listener.stored(tenant, RequestPart.read(in), arrivalMillis);
        }
    }

    /** Durably deletes a tenant's files, except those of blocks that are not stored yet. */
    void deleteStored(TenantId tenant, Set<UUID> unstored) throws IOException {
        boolean deleted = false;
        for (Map.Entry<UUID, TenantId> block : blocks().entrySet()) {
            if (block.getValue().equals(tenant) && !unstored.contains(block.getKey())) {
                Path path = path(tenant, block.getKey());
                deleted |= Files.deleteIfExists(path);
                files.remove(path);
            }
        }
        if (deleted) {
            DurableFiles.forceDirectory(folder);
        }
    }

    /** Deletes the files whose requests are too old to be retried. */
    void deleteExpired() {
        Instant oldest = clock.instant().minus(RecentRequests.REMEMBERED);
        try {
            for (Map.Entry<Path, Instant> file : Map.copyOf(files).entrySet()) {
                if (file.getValue().isBefore(oldest)) {
                    Files.deleteIfExists(file.getKey());
                    files.remove(file.getKey());
                }
            }
        } catch (IOException e) {
            LOG.warn("Cannot delete an expired list of requests, will retry: {}", e.toString());
        }
    }
}
