package io.tempo.livestore;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.storage.blocks.DeletedBlocks;
import io.tempo.core.storage.blocks.TenantBlocks;

import java.io.IOException;
import java.util.UUID;

/**
 * The state of an earlier upload with the same ID as a local block. After a volume's snapshot was
 * restored, the stored block can have more spans than the local one, or have been merged or
 * redacted.
 */
enum EarlierUpload {
    NONE,

    /** The stored block is live, and equals the local one. */
    SAME,

    /** The stored block, or whatever has replaced it, counts in place of the local one. */
    SUPERSEDES;

    /**
     * Asks the store, in the order of a block's life, and adds a block that it finds to the list.
     *
     * @param isInherited whether an earlier process wrote the block, perhaps with a wrong clock.
     *     Others are looked up only among the recent deletions, since an outage leaves many of them
     */
    static EarlierUpload find(
            LiveStore.Backend backend, TenantId tenant, BlockMeta local, boolean isInherited)
            throws IOException {
        UUID id = local.blockId();
        BlockStore store = backend.store();
        TenantBlocks listed = backend.list().blocks(tenant);
        if (listed.isReplaced(id) || listed.isCompacted(id)) {
            return SUPERSEDES;
        }
        if (store.has(tenant, id, BlockStore.META)) {
            BlockMeta stored = store.meta(tenant, id);
            backend.list().add(tenant, stored);
            return stored.size() == local.size() && stored.totalObjects() == local.totalObjects()
                    ? SAME
                    : SUPERSEDES;
        }
        if (store.has(tenant, id, BlockStore.COMPACTED_META)) {
            // The list lacks its successor until the next poll.
            backend.list().add(tenant, store.compactedMeta(tenant, id));
            return SUPERSEDES;
        }
        DeletedBlocks deleted = new DeletedBlocks(store.objects());
        boolean wasDeleted =
                isInherited
                        ? deleted.contains(tenant, id)
                        : deleted.contains(tenant, id, local.startTime());
        return wasDeleted ? SUPERSEDES : NONE;
    }
}
