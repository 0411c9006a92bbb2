package io.tempo.backend.scheduler;

import io.tempo.backend.job.BlockJob;
import io.tempo.backend.scheduler.state.BlockListRefresh;
import io.tempo.backend.scheduler.state.SchedulerContext;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockOrigin;
import io.tempo.core.ingest.RecentRequests;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.blocks.CompactedBlock;
import io.tempo.core.storage.blocks.KnownBlocks;
import io.tempo.core.storage.blocks.PossiblyDuplicateBlock;
import io.tempo.core.storage.blocks.TenantBlocks;

import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * Plans the removal of the spans that Tempo 2 stored several times. A job rewrites one {@link
 * PossiblyDuplicateBlock} without the spans of its originals, and the new block is {@link
 * BlockOrigin#DEDUPLICATED}. Such blocks are always originals, so no two of them share a span, and
 * each block needs one job.
 *
 * <p>The same job removes what replicas stored twice, and clears {@link
 * BlockMeta#hasPossibleDuplicates}. The other copy is in an ordinary block, which may not exist
 * yet, so the job waits until that block must be in the block list. Thread-safe.
 */
final class DeduplicationPlanner {

    /** The other copy arrives within this time of a marked one. The minute is for slow calls. */
    private static final Duration RETRIES = RecentRequests.REMEMBERED.plusMinutes(1);

    private final SchedulerContext context;

    /** When each marked block was first seen. For the thread of {@link #settle}. */
    private Map<UUID, Long> seenNanos = Map.of();

    /** The marked blocks whose originals are all listed. */
    private volatile Set<UUID> settled = Set.of();

    DeduplicationPlanner(SchedulerContext context) {
        this.context = context;
    }

    /**
     * Finds the marked blocks that need wait no longer; for one thread.
     *
     * @return whether there are new ones
     */
    boolean settle(BlockListRefresh refresh) throws IOException {
        long now = context.clocks().nanos();
        Map<UUID, Long> seen = new HashMap<>();
        Set<UUID> due = new HashSet<>();
        for (TenantId tenant : context.blocks().tenants()) {
            for (BlockMeta block : context.blocks().blocks(tenant).live()) {
                if (block.hasPossibleDuplicates()) {
                    UUID id = block.blockId();
                    seen.put(id, seenNanos.getOrDefault(id, now));
                    Duration age = Duration.ofNanos(now - seen.get(id)).minus(RETRIES);
                    if (settled.contains(id)
                            || (age.isPositive() && context.recent().areAllStored(age))) {
                        due.add(id);
                    }
                }
            }
        }
        seenNanos = seen;
        boolean hasNew = !settled.containsAll(due);
        if (hasNew) {
            refresh.run();
        }
        settled = due;
        return hasNew;
    }

    /** The blocks that need a job. Ingesters' come first, so that others have fewer originals. */
    List<BlockMeta> blocks(TenantId tenant) {
        return context.blocks().blocks(tenant).possibleDuplicates().stream()
                .map(PossiblyDuplicateBlock::block)
                .filter(block ->
                        !block.hasPossibleDuplicates() || settled.contains(block.blockId()))
                .sorted(Comparator.comparing(block -> block.replicationFactor() != 0))
                .toList();
    }

    /**
     * The operation for a block that gets its job now; empty if it needs none or must wait.
     *
     * @param busy the blocks of jobs and commits
     */
    Optional<BlockJob.Operation> operation(TenantId tenant, BlockMeta block, Set<UUID> busy) {
        KnownBlocks known = context.blocks().known(tenant);
        TenantBlocks blocks = known.blocks();
        if (!known.missing().isEmpty()
                || isNearJob(block, blocks, busy)
                || isNearRestorable(block, blocks)) {
            return Optional.empty();
        }
        List<BlockMeta> originals =
                PossiblyDuplicateBlock.of(block, blocks.live()).originals().stream()
                        .map(original -> original.withReplaces(List.of()))
                        .toList();
        return originals.isEmpty() && !block.hasPossibleDuplicates()
                ? Optional.empty()
                : Optional.of(new BlockJob.DropDuplicates(originals));
    }

    /** Two jobs at the same time could both keep a span, or both drop it. */
    private static boolean isNearJob(BlockMeta block, TenantBlocks blocks, Set<UUID> busy) {
        return blocks.live().stream()
                .filter(other -> busy.contains(other.blockId()))
                .anyMatch(other -> PossiblyDuplicateBlock.mayShareSpans(block, other));
    }

    /**
     * Returns whether a block is near an expired block that may be restored. An expired block
     * cannot serve as an original, because queries do not read it. But after its restoration, it
     * would not be compared with the deduplicated block.
     */
    private static boolean isNearRestorable(BlockMeta block, TenantBlocks blocks) {
        return blocks.compacted().stream()
                .map(CompactedBlock::meta)
                .filter(other -> BlockOrigin.of(other) == BlockOrigin.DEDUPLICATED)
                .filter(other -> !blocks.isReplaced(other.blockId()))
                .anyMatch(other -> PossiblyDuplicateBlock.mayShareSpans(block, other));
    }
}
