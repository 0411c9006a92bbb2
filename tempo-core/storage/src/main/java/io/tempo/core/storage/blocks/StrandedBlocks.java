package io.tempo.core.storage.blocks;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.ObjectInfo;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * Finds the blocks that are not live although no other block has their spans. A copy of the store
 * that was taken during a merge can lack the merged block, and the meta of an input that was
 * renamed meanwhile.
 */
public final class StrandedBlocks {

    private final Set<UUID> linked;
    private final Set<UUID> withoutMeta;

    /** From a listing of a tenant's objects. */
    public StrandedBlocks(List<ObjectInfo> listing) {
        linked = having(listing, BlockStore.SUCCESSOR);
        withoutMeta = having(listing, BlockStore.META_COPY);
        withoutMeta.retainAll(having(listing, BlockStore.DATA));
        withoutMeta.removeAll(having(listing, BlockStore.META));
        withoutMeta.removeAll(having(listing, BlockStore.COMPACTED_META));
    }

    private static Set<UUID> having(List<ObjectInfo> listing, String name) {
        String suffix = '/' + name;
        Set<UUID> blocks = new HashSet<>();
        for (ObjectInfo object : listing) {
            if (object.key().endsWith(suffix)) {
                BlockStore.blockOf(object.key()).ifPresent(blocks::add);
            }
        }
        return blocks;
    }

    /** Published blocks of which only the copy of the meta is left. They count as compacted. */
    Set<UUID> withoutMeta() {
        return withoutMeta;
    }

    /** The stranded ones among a tenant's compacted blocks. Asks the store about each suspect. */
    public List<BlockMeta> among(TenantBlocks blocks, BlockStore store, TenantId tenant)
            throws IOException {
        IdSet inCompacted =
                new IdSet(blocks.compacted().stream().map(block -> block.meta().replaces()));
        List<BlockMeta> stranded = new ArrayList<>();
        for (CompactedBlock block : blocks.compacted()) {
            UUID id = block.meta().blockId();
            if (!blocks.isReplaced(id)
                    && !inCompacted.contains(id)
                    && ((withoutMeta.contains(id) && !store.hasMeta(tenant, id))
                            || (linked.contains(id) && lacksSuccessor(store, tenant, id)))) {
                stranded.add(block.meta());
            }
        }
        return stranded;
    }

    private static boolean lacksSuccessor(BlockStore store, TenantId tenant, UUID block)
            throws IOException {
        Optional<UUID> successor;
        try {
            successor = store.successor(tenant, block);
        } catch (DamagedBlockException unknown) {
            return false; // reported when the block is due to be deleted
        }
        // A successor that is deleted on purpose has lost its links before.
        return successor.isPresent()
                && !store.hasMeta(tenant, successor.get())
                && store.has(tenant, block, BlockStore.SUCCESSOR);
    }
}
