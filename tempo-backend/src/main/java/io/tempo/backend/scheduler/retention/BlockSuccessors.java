package io.tempo.backend.scheduler.retention;

import io.tempo.backend.scheduler.state.SchedulerContext;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.NoSuchObjectException;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.storage.blocks.DamagedBlockException;
import io.tempo.core.storage.blocks.KnownBlocks;
import io.tempo.core.storage.blocks.TenantBlocks;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.UUID;

/**
 * Links each merged or rewritten block to the block that has its spans: {@value
 * BlockStore#SUCCESSOR} in its folder has that block's id. A copy of the store that was taken
 * during a merge can lack the successor. The inputs are then not deleted, but {@linkplain
 * ExpiredBlocks#adoptStranded restored}.
 *
 * <p>A successor is deleted only after the markers that name it, so one that is missing was not
 * removed on purpose. Blocks without a marker need no successor. Thread-safe.
 */
final class BlockSuccessors {

    private final SchedulerContext context;
    private final BlockStore store;

    BlockSuccessors(SchedulerContext context) {
        this.context = context;
        this.store = context.store();
    }

    /** Records the successor of a block that is about to be marked as compacted. */
    void link(TenantId tenant, UUID block, UUID successor) throws IOException {
        store.objects()
                .put(
                        BlockStore.key(tenant, block, BlockStore.SUCCESSOR),
                        successor.toString().getBytes(StandardCharsets.US_ASCII));
    }

    /**
     * Links an unlinked block to a nonexistent successor, so that it is reported and kept until it
     * is unlinked.
     */
    void linkToNothing(TenantId tenant, UUID block) throws IOException {
        if (!store.has(tenant, block, BlockStore.SUCCESSOR)) {
            link(tenant, block, new UUID(0, 0));
        }
    }

    /** Removes a block's link, so that a missing successor does not cause it to be restored. */
    void unlink(TenantId tenant, UUID block) throws IOException {
        // Deleting a missing object would add a delete marker to a versioned bucket.
        if (store.has(tenant, block, BlockStore.SUCCESSOR)) {
            store.objects().delete(BlockStore.key(tenant, block, BlockStore.SUCCESSOR));
        }
    }

    /** Returns the blocks that may link to this one, and must be unlinked before it is deleted. */
    Set<UUID> predecessors(TenantId tenant, BlockMeta block) {
        KnownBlocks known = context.blocks().known(tenant);
        Set<UUID> linked = new LinkedHashSet<>(block.replaces());
        if (known.missing().isEmpty()) {
            linked.removeIf(replaced -> !known.blocks().exists(replaced));
        }
        return linked;
    }

    /** Whether the data file has its full size. An interrupted copy can omit or truncate it. */
    private boolean hasAllData(TenantId tenant, UUID block) throws IOException {
        try {
            BlockMeta meta =
                    store.has(tenant, block, BlockStore.META)
                            ? store.meta(tenant, block)
                            : store.compactedMeta(tenant, block);
            return meta.size() > 0 && store.hasAllData(meta);
        } catch (NoSuchObjectException | DamagedBlockException incomplete) {
            return false;
        }
    }

    /** The state of a successor in the store. */
    enum Presence {
        COMPLETE,
        INCOMPLETE,
        MISSING
    }

    /** Checks whether a successor is completely stored. */
    Presence presence(TenantId tenant, UUID successor) throws IOException {
        if (!store.hasMeta(tenant, successor)) {
            return Presence.MISSING;
        }
        return hasAllData(tenant, successor) ? Presence.COMPLETE : Presence.INCOMPLETE;
    }

    /** Whether a compacted block can be deleted because another block has its spans. */
    boolean allowDeleting(TenantId tenant, UUID block, UUID successor, Presence presence) {
        if (presence != Presence.MISSING) {
            return presence == Presence.COMPLETE;
        }
        // A later merge may have the spans.
        TenantBlocks listed = context.blocks().blocks(tenant);
        return !listed.isLive(successor) && listed.isReplaced(block);
    }
}
