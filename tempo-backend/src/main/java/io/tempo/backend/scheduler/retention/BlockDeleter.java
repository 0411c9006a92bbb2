package io.tempo.backend.scheduler.retention;

import com.google.common.collect.Lists;

import io.tempo.backend.scheduler.state.SchedulerContext;
import io.tempo.backend.scheduler.state.SchedulerStateStore;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.blocks.CompactedBlock;
import io.tempo.core.storage.blocks.DeletedBlocks;
import io.tempo.core.storage.blocks.KnownBlocks;
import io.tempo.core.storage.blocks.TenantBlocks;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/** Deletes the files of compacted blocks. Thread-safe. */
public final class BlockDeleter {

    private static final long FULL_DISK_BYTES = 16 << 20;

    /** The blocks in a batch, few enough that they are deleted within seconds of their checks. */
    private static final int BATCH_BLOCKS = 128;

    /** When this scheduler first saw each block whose compaction time is in the future. */
    private final Map<UUID, SeenMark> markedInFuture = new ConcurrentHashMap<>();

    private record SeenMark(String tenant, Instant marked, long seenNanos) {}

    private final SchedulerStateStore stateStore;
    private final SchedulerContext context;
    private final ExpiredBlocks expired;

    public BlockDeleter(
            SchedulerStateStore stateStore, SchedulerContext context, ExpiredBlocks expired) {
        this.stateStore = stateStore;
        this.context = context;
        this.expired = expired;
    }

    /**
     * Returns a tenant's compacted blocks that cannot be restored. While the block list is
     * incomplete, it returns only those with a known successor, since the others may be the last
     * readable copy of their spans.
     */
    public List<CompactedBlock> obsolete(TenantId tenant) throws IOException {
        RetentionFailures failed = new RetentionFailures();
        List<CompactedBlock> obsolete = obsolete(tenant, failed);
        failed.report();
        return obsolete;
    }

    /**
     * Returns the blocks of {@link #obsolete(TenantId)}, except those whose markers are unreadable.
     */
    List<CompactedBlock> obsolete(TenantId tenant, RetentionFailures failed) throws IOException {
        KnownBlocks known = context.blocks().known(tenant);
        TenantBlocks blocks = known.blocks();
        forgetRemovedMarks(tenant, blocks);
        Set<UUID> restorable = new HashSet<>();
        expired.of(tenant, blocks, failed).forEach(block -> restorable.add(block.meta().blockId()));
        return blocks.compacted().stream()
                .filter(block -> !restorable.contains(block.meta().blockId()))
                .filter(block -> !failed.holdBack(block.meta()))
                .filter(b -> known.missing().isEmpty() || blocks.isReplaced(b.meta().blockId()))
                .toList();
    }

    /** Forgets the marks of blocks that were restored, or deleted by others. */
    private void forgetRemovedMarks(TenantId tenant, TenantBlocks blocks) {
        if (!markedInFuture.isEmpty()) {
            Set<UUID> marked = new HashSet<>();
            blocks.compacted().forEach(block -> marked.add(block.meta().blockId()));
            markedInFuture
                    .entrySet()
                    .removeIf(seen ->
                            seen.getValue().tenant.equals(tenant.value())
                                    && !marked.contains(seen.getKey()));
        }
    }

    /** Whether a block was compacted so long ago that no running query can still need it. */
    public boolean isDue(CompactedBlock block) {
        Instant now = context.clocks().now();
        Duration delay = context.settings().compactedRetention();
        if (block.compactedTime().isAfter(now)) {
            // The marking clock was ahead, perhaps by years. Count running time instead.
            UUID id = block.meta().blockId();
            SeenMark mark =
                    new SeenMark(
                            block.meta().tenantId(),
                            block.compactedTime(),
                            context.clocks().nanos());
            // A block that was restored and marked again waits again.
            SeenMark first =
                    markedInFuture.merge(
                            id, mark, (old, _) -> old.marked.equals(mark.marked) ? old : mark);
            return context.clocks().hasPassed(delay, first.seenNanos);
        }
        return block.compactedTime().isBefore(now.minus(delay));
    }

    /**
     * Deletes compacted blocks in batches. Skips blocks that are in a job, are live in the store,
     * or lack their successor. The meta is deleted last, so a block whose deletion fails stays
     * listed and is retried.
     *
     * @throws IOException the first failure. All other blocks are still deleted, except the
     *     successors of failed ones
     */
    public void delete(TenantId tenant, List<CompactedBlock> blocks) throws IOException {
        RetentionFailures failed = new RetentionFailures();
        delete(tenant, blocks.stream().map(CompactedBlock::meta).toList(), failed);
        failed.report();
    }

    /**
     * Deletes blocks like {@link #delete(TenantId, List)}, but adds failures to {@code failed}.
     *
     * @return bytes deleted
     */
    long delete(TenantId tenant, List<BlockMeta> blocks, RetentionFailures failed)
            throws IOException {
        record(tenant, blocks, failed);
        // Delete inputs first, so that no successor markers remain to be removed later.
        Map<Integer, List<BlockMeta>> byLevel =
                new TreeMap<>(
                        blocks.stream().collect(Collectors.groupingBy(BlockMeta::compactionLevel)));
        long bytes = 0;
        for (List<BlockMeta> level : byLevel.values()) {
            List<BlockMeta> free = level.stream().filter(b -> !failed.holdBack(b)).toList();
            // Sort by time, so that the inputs of a merge share a batch and one successor check.
            for (List<BlockMeta> some :
                    Lists.partition(RetentionPlan.oldestFirst(free), BATCH_BLOCKS)) {
                bytes +=
                        new DeletionBatch(stateStore, context, expired, tenant, failed)
                                .delete(some);
            }
        }
        blocks.forEach(block -> markedInFuture.remove(block.blockId()));
        return bytes;
    }

    /**
     * Records the IDs of deleted level-0 blocks, since only those can be uploaded again under the
     * same ID.
     */
    private void record(TenantId tenant, List<BlockMeta> blocks, RetentionFailures failed)
            throws IOException {
        List<UUID> received =
                blocks.stream()
                        .filter(block -> block.compactionLevel() == 0)
                        .map(BlockMeta::blockId)
                        .toList();
        if (received.isEmpty()) {
            return;
        }
        stateStore.check();
        try {
            new DeletedBlocks(context.store().objects())
                    .add(tenant, received, context.clocks().now());
        } catch (IOException e) {
            // A full disk has no room for the record until blocks are deleted.
            if (context.disk().room().usable() > FULL_DISK_BYTES) {
                received.forEach(block -> failed.add(block, e));
            }
        }
    }
}
