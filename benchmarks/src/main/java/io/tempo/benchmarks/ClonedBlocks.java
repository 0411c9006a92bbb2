package io.tempo.benchmarks;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockMetaJson;
import io.tempo.core.model.TenantId;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.storage.LocalObjectStore;
import io.tempo.core.storage.ObjectInfo;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.storage.blocks.TenantBlocks;
import io.tempo.core.storage.blocks.TenantIndex;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import java.util.zip.CRC32C;

/**
 * The objects of any number of blocks, made on demand from the files of a few. A clone has its own
 * id, meta and index head; everything else is its original's. Thread-safe once all are added.
 */
final class ClonedBlocks {

    /** A tiered merge has this many inputs, and its meta names them. */
    private static final int REPLACED_BLOCKS = 32;

    // See "Head" in docs/internals/index-format.md.
    private static final int INDEX_TRAILER_BYTES = 16;
    private static final int INDEX_ID_OFFSET = 1;

    private final Map<Path, Original> originals = new HashMap<>();

    /** The size of a clone's metadata, by tenant and template; all IDs have the same length. */
    private final Map<Map.Entry<String, Path>, Integer> metaBytes = new HashMap<>();

    /** The clones by their folder, as {@code tenant/id/}. */
    private final NavigableMap<String, Clone> clones = new TreeMap<>();

    private final Set<String> deleted = ConcurrentHashMap.newKeySet();

    /**
     * A real block.
     *
     * @param sizes of the objects of a clone, by name; those of the metas are not known yet
     * @param indexTail the head and the trailer of its index
     */
    private record Original(
            Path folder, BlockMeta meta, SortedMap<String, Long> sizes, byte[] indexTail) {}

    private record Clone(String tenant, UUID id, Original original, int metaBytes) {}

    /** An object: the start of a file, and then some bytes in memory. */
    record Content(ObjectInfo info, Path file, byte[] tail) {

        ByteBuffer read(long offset, int length) throws IOException {
            byte[] bytes = new byte[length];
            long fileBytes = info.size() - tail.length;
            int ofFile = Math.clamp(fileBytes - offset, 0, length);
            if (ofFile > 0) {
                try (RandomAccessFile in = new RandomAccessFile(file.toFile(), "r")) {
                    in.seek(offset);
                    in.readFully(bytes, 0, ofFile);
                }
            }
            int from = Math.toIntExact(Math.max(0, offset - fileBytes));
            System.arraycopy(tail, from, bytes, ofFile, length - ofFile);
            return ByteBuffer.wrap(bytes);
        }
    }

    /** Adds a clone of the block in a folder. The same number gives the same id in every run. */
    void add(String tenant, int number, Path folder) throws IOException {
        if (!originals.containsKey(folder)) {
            originals.put(folder, read(folder));
        }
        Original original = originals.get(folder);
        UUID id = UUID.nameUUIDFromBytes((tenant + number).getBytes(UTF_8));
        int bytes =
                metaBytes.computeIfAbsent(
                        Map.entry(tenant, folder), _ -> meta(tenant, id, original).length);
        clones.put(tenant + '/' + id + '/', new Clone(tenant, id, original, bytes));
    }

    private static Original read(Path folder) throws IOException {
        Path metaFile = folder.resolve(BlockStore.META);
        BlockMeta meta = BlockMetaJson.read(Files.readAllBytes(metaFile), metaFile.toString());
        SortedMap<String, Long> sizes = new TreeMap<>(Map.of(BlockStore.META_COPY, 0L));
        try (Stream<Path> files = Files.list(folder)) {
            for (Path file : files.toList()) {
                sizes.put(file.getFileName().toString(), Files.size(file));
            }
        }
        Path index = folder.resolve(BlockStore.SPAN_INDEX);
        try (RandomAccessFile in = new RandomAccessFile(index.toFile(), "r")) {
            in.seek(in.length() - INDEX_TRAILER_BYTES);
            byte[] tail = new byte[Integer.reverseBytes(in.readInt()) + INDEX_TRAILER_BYTES];
            in.seek(in.length() - tail.length);
            in.readFully(tail);
            if (!ByteBuffer.wrap(withId(tail, meta.blockId())).equals(ByteBuffer.wrap(tail))) {
                throw new IOException("the head of " + index + " has an unknown format");
            }
            return new Original(folder, meta, Collections.unmodifiableSortedMap(sizes), tail);
        }
    }

    private static byte[] withId(byte[] indexTail, UUID id) {
        ByteBuffer tail = ByteBuffer.wrap(indexTail.clone()).order(ByteOrder.LITTLE_ENDIAN);
        tail.putLong(INDEX_ID_OFFSET, id.getMostSignificantBits());
        tail.putLong(INDEX_ID_OFFSET + Long.BYTES, id.getLeastSignificantBits());
        int headBytes = indexTail.length - INDEX_TRAILER_BYTES;
        CRC32C checksum = new CRC32C();
        checksum.update(tail.array(), 0, headBytes);
        return tail.putInt(headBytes + Integer.BYTES, (int) checksum.getValue()).array();
    }

    private static byte[] meta(String tenant, UUID id, Original original) {
        ObjectNode json = BlockMetaJson.toJsonNode(original.meta);
        ArrayNode replaces =
                json.put("blockID", id.toString()).put("tenantID", tenant).putArray("replaces");
        SplittableRandom random = new SplittableRandom(id.getLeastSignificantBits());
        for (int i = 0; i < REPLACED_BLOCKS; i++) {
            replaces.add(new UUID(random.nextLong(), random.nextLong()).toString());
        }
        return json.toString().getBytes(UTF_8);
    }

    private static boolean isMeta(String name) {
        return name.equals(BlockStore.META) || name.equals(BlockStore.META_COPY);
    }

    private static ObjectInfo info(String folder, Clone clone, String name) {
        long size = isMeta(name) ? clone.metaBytes : clone.original.sizes.get(name);
        return new ObjectInfo(folder + name, size, clone.original.meta.endTime());
    }

    /** The object with a key; empty if no clone has it. */
    Optional<Content> find(String key) {
        String folder = key.substring(0, key.lastIndexOf('/') + 1);
        String name = key.substring(folder.length());
        Clone clone = clones.get(folder);
        if (clone == null || !clone.original.sizes.containsKey(name) || deleted.contains(key)) {
            return Optional.empty();
        }
        byte[] tail = new byte[0];
        if (isMeta(name)) {
            tail = meta(clone.tenant, clone.id, clone.original);
        } else if (name.equals(BlockStore.SPAN_INDEX)) {
            tail = withId(clone.original.indexTail, clone.id);
        }
        return Optional.of(
                new Content(info(folder, clone, name), clone.original.folder.resolve(name), tail));
    }

    /**
     * Writes the index of a tenant into a folder, as a running scheduler would have left it.
     * Without it, each process would begin by reading every meta.
     */
    void writeTenantIndex(String tenant, Path folder) throws IOException {
        Instant now = Instant.now();
        List<BlockMeta> metas = new ArrayList<>();
        for (Clone clone : clones.values()) {
            if (clone.tenant.equals(tenant)) {
                BlockMeta meta = BlockMetaJson.read(meta(tenant, clone.id, clone.original), tenant);
                // Polls forget the deleted inputs of blocks that are over a day old.
                boolean isOld = meta.endTime().isBefore(now.minus(Duration.ofDays(1)));
                metas.add(isOld ? meta.withReplaces(List.of()) : meta);
            }
        }
        try (BlockStore store =
                new BlockStore(new LocalObjectStore(folder), 0, 0, new ColumnCache(0))) {
            store.writeIndex(
                    new TenantId(tenant), new TenantIndex(now, new TenantBlocks(metas, List.of())));
        }
    }

    /** The first object whose key is greater than a text. */
    Optional<ObjectInfo> after(String text) {
        String first = Optional.ofNullable(clones.floorKey(text)).orElse(text);
        for (Map.Entry<String, Clone> clone : clones.tailMap(first, true).entrySet()) {
            for (String name : clone.getValue().original.sizes.keySet()) {
                String key = clone.getKey() + name;
                if (key.compareTo(text) > 0 && !deleted.contains(key)) {
                    return Optional.of(info(clone.getKey(), clone.getValue(), name));
                }
            }
        }
        return Optional.empty();
    }

    /** Removes an object until the end of this process, if a clone has it. */
    void delete(String key) {
        if (find(key).isPresent()) {
            deleted.add(key);
        }
    }
}
