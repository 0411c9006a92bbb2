package io.tempo.core.storage.blocks;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.TenantId;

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
 * renamed meanwhile. Also finds the opposite: blocks that were deleted, but still have a meta.
 */
public final class StrandedBlocks {

    private final Set<UUID> linked;
    private final Set<UUID> withoutMeta;
    private final Set<UUID> mayBeEmptied;

    /** Creates the finder from a listing of a tenant's objects. */
    public StrandedBlocks(TenantListing listing) {
        linked = listing.having(BlockStore.SUCCESSOR);
        withoutMeta = listing.havingWithout(BlockStore.META_COPY, BlockStore.META);
        withoutMeta.removeIf(id ->
                !listing.has(id, BlockStore.DATA) || listing.has(id, BlockStore.COMPACTED_META));
        mayBeEmptied = listing.havingWithout(BlockStore.RESTORED, BlockStore.DATA);
        mayBeEmptied.removeIf(id -> !listing.has(id, BlockStore.META));
    }

    /** Published blocks of which only the copy of the meta is left. They count as compacted. */
    Set<UUID> withoutMeta() {
        return withoutMeta;
    }

    /**
     * {@linkplain BlockStore#RESTORED Restored} blocks without data, which count as deleted. A
     * life-cycle rule deletes objects one by one, and spares a meta that was written again
     * meanwhile. Any other block without data is damaged, and stays live so that answers name it.
     */
    Set<UUID> emptied(BlockStore store, TenantId tenant) throws IOException {
        Set<UUID> emptied = new HashSet<>();
        for (UUID block : mayBeEmptied) {
            if (isEmptied(store, tenant, block)) {
                emptied.add(block);
            }
        }
        return emptied;
    }

    /** Asks the store, since a listing can miss a file that is being put back. */
    private boolean isEmptied(BlockStore store, TenantId tenant, UUID block) throws IOException {
        return mayBeEmptied.contains(block) && !store.has(tenant, block, BlockStore.DATA);
    }

    /** The stranded ones among a tenant's compacted blocks. Asks the store about each suspect. */
    public List<BlockMeta> among(TenantBlocks blocks, BlockStore store, TenantId tenant)
            throws IOException {
        BlockIdSet inCompacted =
                new BlockIdSet(blocks.compacted().stream().map(block -> block.meta().replaces()));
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

    private boolean lacksSuccessor(BlockStore store, TenantId tenant, UUID block)
            throws IOException {
        Optional<UUID> successor;
        try {
            successor = store.successor(tenant, block);
        } catch (DamagedBlockException unknown) {
            return false; // reported when the block is due to be deleted
        }
        // A successor that is deleted on purpose has lost its links before.
        return successor.isPresent()
                && (!store.hasMeta(tenant, successor.get())
                        || isEmptied(store, tenant, successor.get()))
                && store.has(tenant, block, BlockStore.SUCCESSOR);
    }
}
