package io.tempo.backend.scheduler.state;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.index.IndexStore;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.Concurrently;
import io.tempo.core.storage.ObjectInfo;
import io.tempo.core.storage.ObjectStore;

import java.io.IOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * The bytes that blocks take in the store. A meta gives only the size of the Parquet file; the
 * other files are found by listing, once for each block and once more when it gets an index.
 * Thread-safe.
 *
 * <p>An index counts twice, the second time for its part of a day file. That does not depend on
 * whether the day file exists, or a size limit would expire and restore blocks by turns.
 */
public final class BlockSizes {

    /** For more unknown blocks, listing all of the tenant takes fewer requests. */
    private static final int MAX_FOLDER_LISTINGS = 64;

    private static final int PARALLEL_LISTINGS = 16;

    private final ObjectStore objects;

    /** Bytes by tenant, and by the prefix of a block's keys. */
    private final Map<String, Map<String, Long>> measured = new ConcurrentHashMap<>();

    /** The prefixes of measured blocks that have got an index since. */
    private final Set<String> grown = ConcurrentHashMap.newKeySet();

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
        List<String> unknown =
                folders.stream().filter(f -> grown.remove(f) || !known.containsKey(f)).toList();
        Concurrently.forEach(
                unknown.size() > MAX_FOLDER_LISTINGS ? List.of(tenant.value() + "/") : unknown,
                PARALLEL_LISTINGS,
                prefix -> known.putAll(bytesByFolder(prefix)));
    }

    private Map<String, Long> bytesByFolder(String prefix) throws IOException {
        Map<String, Long> bytes = new HashMap<>();
        for (ObjectInfo object : objects.list(prefix)) {
            String key = object.key();
            long size = object.size() * (key.endsWith('/' + IndexStore.BLOCK_INDEX) ? 2 : 1);
            bytes.merge(key.substring(0, key.lastIndexOf('/') + 1), size, Long::sum);
        }
        return bytes;
    }

    /** Notes that a block has got an index, so that it is measured again. */
    public void indexed(BlockMeta block) {
        if (measured.getOrDefault(block.tenantId(), Map.of()).containsKey(folder(block))) {
            grown.add(folder(block));
        }
    }

    /** Forgets the tenants that no longer exist. */
    public void retain(Collection<TenantId> tenants) {
        measured.keySet()
                .retainAll(tenants.stream().map(TenantId::value).collect(Collectors.toSet()));
        grown.removeIf(f -> measured.values().stream().noneMatch(known -> known.containsKey(f)));
    }

    /** The bytes of all files of a measured block; of any other, those of its Parquet file. */
    public long of(BlockMeta block) {
        return measured.getOrDefault(block.tenantId(), Map.of())
                .getOrDefault(folder(block), block.size());
    }

    /** The sum of {@link #of(BlockMeta)}. */
    public long of(Collection<BlockMeta> blocks) {
        return blocks.stream().mapToLong(this::of).sum();
    }

    private static String folder(BlockMeta block) {
        return block.tenantId() + "/" + block.blockId() + "/";
    }
}
