package io.tempo.backend.scheduler.retention;

import io.tempo.backend.scheduler.state.Ledger;
import io.tempo.backend.scheduler.state.SchedulerContext;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.Concurrently;
import io.tempo.core.storage.ObjectInfo;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.storage.blocks.CompactedBlock;
import io.tempo.core.storage.blocks.KnownBlocks;
import io.tempo.core.storage.blocks.TenantBlocks;

import java.io.IOException;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/** Deletes the files of compacted blocks. Thread-safe. */
public final class BlockDeleter {

    private final Ledger ledger;
    private final SchedulerContext context;
    private final ExpiredBlocks expired;

    public BlockDeleter(Ledger ledger, SchedulerContext context, ExpiredBlocks expired) {
        this.ledger = ledger;
        this.context = context;
        this.expired = expired;
    }

    /**
     * The compacted blocks of a tenant that cannot be restored. While the block list is incomplete,
     * only those with a known successor: the others may be the last readable copy of their spans.
     */
    public List<CompactedBlock> obsolete(TenantId tenant) throws IOException {
        KnownBlocks known = context.blocks().known(tenant);
        TenantBlocks blocks = known.blocks();
        Set<UUID> restorable = new HashSet<>();
        expired.of(tenant, blocks).forEach(block -> restorable.add(block.meta().blockId()));
        return blocks.compacted().stream()
                .filter(block -> !restorable.contains(block.meta().blockId()))
                .filter(b -> known.missing().isEmpty() || blocks.isReplaced(b.meta().blockId()))
                .toList();
    }

    /** Whether no running query can have planned to read a compacted block. */
    public boolean isDue(CompactedBlock block) {
        Instant oldest = context.time().now().minus(context.settings().compactedRetention());
        return block.compactedTime().isBefore(oldest);
    }

    /** Deletes blocks in parallel, as {@link #delete(TenantId, UUID)}. */
    public void delete(TenantId tenant, List<CompactedBlock> blocks) throws IOException {
        Concurrently.forEach(
                blocks,
                context.settings().retentionConcurrency(),
                block -> delete(tenant, block.meta().blockId()));
    }

    /**
     * Deletes a compacted block, unless it is in a job or the store has it as live. The meta is
     * deleted last, so a block whose deletion fails stays listed and is tried again.
     *
     * @return bytes deleted
     */
    public long delete(TenantId tenant, UUID block) throws IOException {
        BlockStore store = context.store();
        List<ObjectInfo> objects = store.objects().list(BlockStore.key(tenant, block, ""));
        String live = BlockStore.key(tenant, block, BlockStore.META);
        String meta = BlockStore.key(tenant, block, BlockStore.COMPACTED_META);
        if (ledger.state().busy().contains(block)
                || objects.stream().anyMatch(object -> object.key().equals(live))) {
            return 0;
        }
        ledger.check();
        expired.removeMarker(tenant, block);
        for (ObjectInfo object : objects) {
            if (!object.key().equals(meta) && !object.key().endsWith(ExpiredBlocks.MARKER)) {
                store.objects().delete(object.key());
            }
        }
        store.objects().delete(meta);
        store.forget(tenant, block);
        context.blocks().update(tenant, List.of(), Set.of(), List.of(), Set.of(block));
        context.metrics().deleted.increment();
        return objects.stream().mapToLong(ObjectInfo::size).sum();
    }
}
