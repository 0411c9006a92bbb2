package io.tempo.backend.scheduler.state;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.index.IndexCatalog;
import io.tempo.core.index.IndexEntry;
import io.tempo.core.index.IndexStore;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.Concurrently;
import io.tempo.core.storage.ObjectStore;
import io.tempo.core.storage.blocks.BlockFiles;
import io.tempo.core.storage.blocks.TenantBlocks;

import java.io.IOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * Measures the bytes that blocks take in the store. A block's metadata has only the size of its
 * Parquet file, so the other files are listed once for each block. The sizes of its index and of
 * its share of day files come from the tenant's catalog. Thread-safe.
 */
public final class BlockSizes {

    /** With more unmeasured blocks than this, listing the whole tenant takes fewer requests. */
    private static final int MAX_FOLDER_LISTINGS = 64;

    private static final int PARALLEL_LISTINGS = 16;

    private final ObjectStore objects;

    /** Bytes by tenant, and by the prefix of a block's keys. */
    private final Map<String, Map<String, Long>> measured = new ConcurrentHashMap<>();

    /** Bytes of index files, by tenant and block. */
    private final Map<String, Map<UUID, Long>> indexes = new ConcurrentHashMap<>();

    public BlockSizes(ObjectStore objects) {
        this.objects = objects;
    }

    /**
     * Lists those of a tenant's blocks that were not measured yet, and forgets all others.
     *
     * @param blocks all live and expired ones
     */
    public void measure(TenantId tenant, Collection<BlockMeta> blocks) throws IOException {
        Set<String> folders = blocks.stream().map(BlockSizes::folder).collect(Collectors.toSet());
        Map<String, Long> known =
                measured.computeIfAbsent(tenant.value(), _ -> new ConcurrentHashMap<>());
        known.keySet().retainAll(folders);
        List<String> unknown = folders.stream().filter(f -> !known.containsKey(f)).toList();
        Concurrently.forEach(
                unknown.size() > MAX_FOLDER_LISTINGS ? List.of(tenant.value() + "/") : unknown,
                PARALLEL_LISTINGS,
                prefix -> known.putAll(bytesByFolder(prefix)));
    }

    private Map<String, Long> bytesByFolder(String prefix) throws IOException {
        Map<String, Long> bytes = new HashMap<>();
        objects.forEach(
                prefix,
                object -> {
                    String key = object.key();
                    if (BlockFiles.isKey(key) && !key.endsWith('/' + IndexStore.BLOCK_INDEX)) {
                        bytes.merge(
                                key.substring(0, key.lastIndexOf('/') + 1),
                                object.size(),
                                Long::sum);
                    }
                });
        return bytes;
    }

    /**
     * Records the sizes of a tenant's index files. A day file is divided among its blocks that are
     * not merged.
     */
    public void indexed(TenantId tenant, IndexCatalog catalog, TenantBlocks blocks) {
        Map<UUID, Long> bytes = new HashMap<>();
        for (IndexEntry file : catalog.entries()) {
            List<UUID> members = file.blocks().stream().filter(b -> !blocks.isReplaced(b)).toList();
            for (int i = 0; i < members.size(); i++) {
                bytes.merge(members.get(i), (file.size() + i) / members.size(), Long::sum);
            }
        }
        indexes.put(tenant.value(), bytes);
    }

    /** Whether {@link #indexed} was called for a tenant; until then its blocks seem too small. */
    public boolean hasIndexes(TenantId tenant) {
        return indexes.containsKey(tenant.value());
    }

    /** Forgets the tenants that no longer exist. */
    public void retain(Collection<TenantId> tenants) {
        Set<String> names = tenants.stream().map(TenantId::value).collect(Collectors.toSet());
        measured.keySet().retainAll(names);
        indexes.keySet().retainAll(names);
    }

    /** The bytes of all files of a measured block; of any other, its Parquet and index files. */
    public long of(BlockMeta block) {
        return measured.getOrDefault(block.tenantId(), Map.of())
                        .getOrDefault(folder(block), block.size())
                + indexes.getOrDefault(block.tenantId(), Map.of())
                        .getOrDefault(block.blockId(), 0L);
    }

    /** The sum of {@link #of(BlockMeta)}. */
    public long of(Collection<BlockMeta> blocks) {
        return blocks.stream().mapToLong(this::of).sum();
    }

    private static String folder(BlockMeta block) {
        return block.tenantId() + "/" + block.blockId() + "/";
    }
}
