package io.tempo.backend.scheduler;

import io.tempo.backend.job.BlockJob;
import io.tempo.backend.scheduler.state.SchedulerContext;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockOrigin;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.blocks.CompactedBlock;
import io.tempo.core.storage.blocks.KnownBlocks;
import io.tempo.core.storage.blocks.PossibleDuplicate;
import io.tempo.core.storage.blocks.TenantBlocks;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * Plans the removal of the spans that Tempo 2 stored several times. A job rewrites one {@link
 * PossibleDuplicate} without the spans of its originals, and the new block is {@link
 * BlockOrigin#DEDUPLICATED}. Such blocks are always originals, so no two of them share a span, and
 * each block needs one job. Thread-safe.
 */
final class Deduplication {

    private final SchedulerContext context;

    Deduplication(SchedulerContext context) {
        this.context = context;
    }

    /** The blocks that need a job. Ingesters' come first, so that others have fewer originals. */
    List<BlockMeta> blocks(TenantId tenant) {
        return context.blocks().blocks(tenant).possibleDuplicates().stream()
                .map(PossibleDuplicate::block)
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
                PossibleDuplicate.of(block, blocks.live()).originals().stream()
                        .map(original -> original.withReplaces(List.of()))
                        .toList();
        return originals.isEmpty()
                ? Optional.empty()
                : Optional.of(new BlockJob.DropDuplicates(originals));
    }

    /** Two jobs at the same time could both keep a span, or both drop it. */
    private static boolean isNearJob(BlockMeta block, TenantBlocks blocks, Set<UUID> busy) {
        return blocks.live().stream()
                .filter(other -> busy.contains(other.blockId()))
                .anyMatch(other -> PossibleDuplicate.mayShareSpans(block, other));
    }

    /**
     * An expired block cannot be an original, because queries do not read it. But a deduplicated
     * one would not be compared with the new block after it is restored.
     */
    private static boolean isNearRestorable(BlockMeta block, TenantBlocks blocks) {
        return blocks.compacted().stream()
                .map(CompactedBlock::meta)
                .filter(other -> BlockOrigin.of(other) == BlockOrigin.DEDUPLICATED)
                .filter(other -> !blocks.isReplaced(other.blockId()))
                .anyMatch(other -> PossibleDuplicate.mayShareSpans(block, other));
    }
}
