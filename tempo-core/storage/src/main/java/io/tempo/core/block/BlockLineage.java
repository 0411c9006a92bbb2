package io.tempo.core.block;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/**
 * The metadata that a merged block inherits from its inputs.
 *
 * @param start the start of the earliest input, from its metadata
 * @param end the end of the latest input, from its metadata
 * @param latestStartNanos the highest {@link BlockMeta#latestStartNanos} of the inputs
 * @param level compaction level of the merged block
 * @param replicationFactor 0 if an input has none: such blocks are where the duplicates of Tempo 2
 *     are looked for. Otherwise 1
 * @param replaces the inputs, and the blocks that these replaced
 * @param retentionApplied the inputs' value if all have the same, else empty
 * @param origin the least certain of the inputs' origins
 * @param hasPossibleDuplicates whether an input has
 */
public record BlockLineage(
        Instant start,
        Instant end,
        long latestStartNanos,
        int level,
        int replicationFactor,
        List<UUID> replaces,
        String retentionApplied,
        BlockOrigin origin,
        boolean hasPossibleDuplicates) {

    public BlockLineage {
        replaces = List.copyOf(replaces);
    }

    /**
     * The lineage of a block that is merged from some others, at least one. The scheduler drops the
     * ids of deleted blocks from old inputs, which keeps {@code replaces} from growing.
     */
    public static BlockLineage of(List<BlockMeta> inputs) {
        Instant start = inputs.getFirst().startTime();
        Instant end = inputs.getFirst().endTime();
        long latestStart = 0;
        int level = 0;
        Set<UUID> replaces = new LinkedHashSet<>();
        for (BlockMeta input : inputs) {
            start = input.startTime().isBefore(start) ? input.startTime() : start;
            end = input.endTime().isAfter(end) ? input.endTime() : end;
            latestStart = Math.max(latestStart, input.latestStartNanos());
            level = Math.max(level, input.compactionLevel());
            replaces.add(input.blockId());
        }
        for (BlockMeta input : inputs) {
            replaces.addAll(input.replaces());
        }
        int factor = inputs.stream().anyMatch(input -> input.replicationFactor() == 0) ? 0 : 1;
        List<String> applied = inputs.stream().map(BlockMeta::retentionApplied).distinct().toList();
        return new BlockLineage(
                start,
                end,
                latestStart,
                level + 1,
                factor,
                new ArrayList<>(replaces),
                applied.size() == 1 ? applied.getFirst() : "",
                Collections.max(inputs.stream().map(BlockOrigin::of).toList()),
                inputs.stream().anyMatch(BlockMeta::hasPossibleDuplicates));
    }

    /** Returns a copy for a merge that drops the expired traces of all inputs. */
    public BlockLineage withRetentionApplied(String rules) {
        return new BlockLineage(
                start,
                end,
                latestStartNanos,
                level,
                replicationFactor,
                replaces,
                rules,
                origin,
                hasPossibleDuplicates);
    }

    /** Returns a copy for a rewrite that drops all spans that its input's originals also have. */
    public BlockLineage asDeduplicated() {
        return new BlockLineage(
                start,
                end,
                latestStartNanos,
                level,
                replicationFactor,
                replaces,
                retentionApplied,
                origin == BlockOrigin.UNKNOWN ? BlockOrigin.DEDUPLICATED : origin,
                false);
    }
}
