package io.tempo.core.storage.blocks;

import io.tempo.core.model.TenantId;
import io.tempo.core.storage.ObjectInfo;
import io.tempo.core.storage.ObjectStore;

import java.io.IOException;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Predicate;

/**
 * A compact summary of the block folders that one listing of a tenant has found. It takes about 150
 * bytes for a block, where the keys of its objects would take 3,000. Immutable.
 */
public final class TenantListing {

    /** The objects that say what state a block is in. */
    private static final List<String> NOTED =
            List.of(
                    BlockStore.META,
                    BlockStore.COMPACTED_META,
                    BlockStore.META_COPY,
                    BlockStore.DATA,
                    BlockStore.FIRST_BLOOM,
                    BlockStore.SUCCESSOR,
                    BlockStore.RESTORED,
                    BlockStore.NO_COMPACT_FLAG);

    private final Map<UUID, Folder> folders = new HashMap<>();
    private boolean hasV2Index;

    private static final class Folder {
        /** Bit {@code i} is set if the folder has object {@code i} of {@link #NOTED}. */
        int objects;

        long dataSize = -1;
        boolean hasForeignFiles;
        Instant metaModified;
        Instant compactedModified;
        Instant lastModified = Instant.MIN;

        boolean has(String name) {
            return (objects >> NOTED.indexOf(name) & 1) != 0;
        }
    }

    private TenantListing() {}

    /** Lists the objects of a tenant. */
    public static TenantListing of(ObjectStore objects, TenantId tenant) throws IOException {
        TenantListing listing = new TenantListing();
        int from = tenant.value().length() + 1;
        objects.forEach(tenant.value() + '/', object -> listing.add(object, from));
        return listing;
    }

    private void add(ObjectInfo object, int from) {
        int slash = object.key().indexOf('/', from);
        UUID id = slash < 0 ? null : BlockStore.uuid(object.key().substring(from, slash));
        if (id == null) {
            hasV2Index |= object.key().substring(from).equals(BlockStore.TENANT_INDEX_V2);
            return;
        }
        Folder folder = folders.computeIfAbsent(id, _ -> new Folder());
        String name = object.key().substring(slash + 1);
        if (!BlockFiles.isName(name)) {
            folder.hasForeignFiles = true;
            return;
        }
        int noted = NOTED.indexOf(name);
        folder.objects |= noted < 0 ? 0 : 1 << noted;
        if (name.equals(BlockStore.META)) {
            folder.metaModified = object.modified();
        } else if (name.equals(BlockStore.COMPACTED_META)) {
            folder.compactedModified = object.modified();
        } else if (name.equals(BlockStore.DATA)) {
            folder.dataSize = object.size();
        }
        if (object.modified().isAfter(folder.lastModified)) {
            folder.lastModified = object.modified();
        }
    }

    /**
     * A new set of the blocks that have an object: one of their metas, their data file, their first
     * bloom filter, or the marker of a successor or of a restored block.
     */
    public Set<UUID> having(String name) {
        if (!NOTED.contains(name)) {
            throw new IllegalArgumentException("expected one of " + NOTED + ", got " + name);
        }
        return where(folder -> folder.has(name));
    }

    /** A new set of the blocks that have one object and lack another, as in {@link #having}. */
    Set<UUID> havingWithout(String name, String lacking) {
        return where(folder -> folder.has(name) && !folder.has(lacking));
    }

    /** Whether a block has an object, as in {@link #having}. */
    boolean has(UUID block, String name) {
        Folder folder = folders.get(block);
        return folder != null && folder.has(name);
    }

    /** Whether the tenant has a {@value BlockStore#TENANT_INDEX_V2}. */
    boolean hasV2Index() {
        return hasV2Index;
    }

    /** The bytes of a block's data file; -1 if it has none. */
    long dataSize(UUID block) {
        Folder folder = folders.get(block);
        return folder == null ? -1 : folder.dataSize;
    }

    /** Whether a listed folder has anything but {@link BlockFiles}, at any depth. */
    boolean hasForeignFiles(UUID block) {
        return folders.get(block).hasForeignFiles;
    }

    /** A new set of the folders in which no file of a block was written since a time. */
    Set<UUID> unchangedSince(Instant time) {
        return where(folder -> folder.lastModified.isBefore(time));
    }

    /** Whether a block has a {@code meta.json} that was written before a time. */
    boolean wasPublishedBefore(UUID block, Instant time) {
        return has(block, BlockStore.META) && folders.get(block).metaModified.isBefore(time);
    }

    /** The blocks that have a meta, in the order of their keys. The caller may change them. */
    BlockStore.BlockIds ids() {
        Set<UUID> live = new TreeSet<>(TenantListing::compareAsKeys);
        Map<UUID, Instant> compacted = new TreeMap<>(TenantListing::compareAsKeys);
        folders.forEach((id, folder) -> {
            if (folder.metaModified != null) {
                live.add(id);
            }
            if (folder.compactedModified != null) {
                compacted.put(id, folder.compactedModified);
            }
        });
        return new BlockStore.BlockIds(live, compacted);
    }

    private static int compareAsKeys(UUID a, UUID b) {
        int order = Long.compareUnsigned(a.getMostSignificantBits(), b.getMostSignificantBits());
        return order != 0
                ? order
                : Long.compareUnsigned(a.getLeastSignificantBits(), b.getLeastSignificantBits());
    }

    private Set<UUID> where(Predicate<Folder> wanted) {
        Set<UUID> found = new HashSet<>();
        folders.forEach((id, folder) -> {
            if (wanted.test(folder)) {
                found.add(id);
            }
        });
        return found;
    }
}
