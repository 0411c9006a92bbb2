package io.tempo.querier.frontend;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.TraceId;
import io.tempo.core.search.TopTraces;
import io.tempo.core.search.TraceOrder;
import io.tempo.core.search.TracePosition;
import io.tempo.querier.job.Scope;
import io.tempo.querier.job.SearchTask;

import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Tells which split traces an earlier page had: those with a matching part up to the position of
 * this page. It repeats the search for these traces alone, in the blocks that have them, so parts
 * match and rank exactly as they did then.
 *
 * @param task the search of this page
 * @param end the position up to which the earlier pages reach
 */
record EarlierPages(SearchTask task, TracePosition end, Search search) {

    /** Runs a search on recent data and some blocks. */
    @FunctionalInterface
    interface Search {
        void run(SearchTask task, Set<BlockMeta> blocks, TopTraces found)
                throws InterruptedException;
    }

    /** Whether the earlier pages may have had a part that is in a block. */
    boolean mayCover(BlockMeta block) {
        return block.overlaps(task.startNanos(), task.endNanos())
                && (task.order() != TraceOrder.NEWEST || block.endNanos() >= end.startNanos());
    }

    /**
     * Those of some traces that an earlier page had.
     *
     * @param split their places, among them all in blocks that {@link #mayCover}
     */
    Set<TraceId> had(Map<TraceId, List<TraceShard>> split) throws InterruptedException {
        if (split.isEmpty()) {
            return Set.of();
        }
        Set<BlockMeta> blocks = new HashSet<>();
        for (TraceShard shard : split.values().stream().flatMap(List::stream).toList()) {
            if (shard.scope() instanceof Scope.Places places) {
                places.blocks().stream().filter(this::mayCover).forEach(blocks::add);
            }
        }
        TraceOrder order = task.order();
        TopTraces found = new TopTraces(order, split.size(), () -> order.rank(end), Long.MAX_VALUE);
        search.run(task.only(split.keySet()), blocks, found);
        return found.kept().stream()
                .map(trace -> TracePosition.of(trace.best()))
                .filter(part -> !order.isAfter(part, end))
                .map(TracePosition::traceId)
                .collect(Collectors.toSet());
    }
}
