package io.tempo.core.split;

import io.tempo.core.block.BlockIdentity;
import io.tempo.core.model.TraceIds;

import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The traces that a block shares with other blocks. Blocks never change, so this is cached with the
 * block's columns.
 *
 * @param compared the blocks that the block has been compared with
 * @param byBlock the shared traces, only for the blocks that share any
 */
record SharedTraces(Set<BlockIdentity> compared, Map<BlockIdentity, TraceIds> byBlock) {

    static final SharedTraces UNKNOWN = new SharedTraces(Set.of(), Map.of());

    /** The traces that are shared with a block; empty if that block was not compared. */
    Optional<TraceIds> with(BlockIdentity block) {
        return compared.contains(block)
                ? Optional.of(byBlock.getOrDefault(block, TraceIds.NONE))
                : Optional.empty();
    }

    SharedTraces plus(SharedTraces more) {
        Set<BlockIdentity> blocks = new HashSet<>(compared);
        blocks.addAll(more.compared);
        Map<BlockIdentity, TraceIds> traces = new HashMap<>(byBlock);
        traces.putAll(more.byBlock);
        return new SharedTraces(Set.copyOf(blocks), traces);
    }

    long memoryBytes() {
        return 48L * compared.size()
                + byBlock.values().stream().mapToLong(ids -> 100 + ids.memoryBytes()).sum();
    }
}
