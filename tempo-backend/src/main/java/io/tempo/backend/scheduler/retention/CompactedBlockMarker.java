package io.tempo.backend.scheduler.retention;

import io.tempo.backend.scheduler.state.SchedulerContext;
import io.tempo.backend.scheduler.state.SchedulerStateStore;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.NoSuchObjectException;
import io.tempo.core.storage.blocks.CompactedBlock;
import io.tempo.core.storage.blocks.TenantBlocks;

import java.io.IOException;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

/** Marks blocks as compacted, in the store and in this process's block list. */
public final class CompactedBlockMarker {

    private final SchedulerStateStore stateStore;
    private final SchedulerContext context;
    private final ExpiredBlocks expired;
    private final BlockSuccessors successors;

    public CompactedBlockMarker(
            SchedulerStateStore stateStore, SchedulerContext context, ExpiredBlocks expired) {
        this.stateStore = stateStore;
        this.context = context;
        this.expired = expired;
        this.successors = new BlockSuccessors(context);
    }

    /**
     * Marks blocks as compacted. Idempotent.
     *
     * @param successor the block that has their spans; empty if all spans were dropped
     * @param added published blocks that replace them
     * @throws IOException if a block could not be marked; earlier ones stay marked
     */
    public void replace(
            TenantId tenant,
            Collection<UUID> blocks,
            Optional<UUID> successor,
            List<BlockMeta> added)
            throws IOException {
        for (UUID block : blocks) {
            stateStore.check();
            if (successor.isPresent()) {
                successors.link(tenant, block, successor.get());
            } else {
                successors.unlink(tenant, block);
            }
            expired.removeMarker(tenant, block);
            try {
                context.store().markCompacted(tenant, block);
            } catch (NoSuchObjectException marked) {
                // Already marked.
            }
        }
        Instant now = context.clocks().now();
        Set<UUID> gone = Set.copyOf(blocks);
        TenantBlocks known = context.blocks().blocks(tenant);
        List<CompactedBlock> compacted =
                Stream.concat(known.live().stream(), known.unmarked().stream())
                        .filter(block -> gone.contains(block.blockId()))
                        .map(block -> new CompactedBlock(block, now))
                        .toList();
        context.blocks().update(tenant, added, gone, compacted, Set.of());
    }
}
