package io.tempo.core.split;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.columns.Bounds;
import io.tempo.core.model.TraceIds;
import io.tempo.core.parquet.ReadThrottle;
import io.tempo.core.storage.blocks.BlockStore;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Finds the blocks that are next to a block in time, and the traces that the block shares with
 * them.
 */
public final class NeighbourBlocks {

    private static final int MAX_BLOCKS = 256;

    /**
     * No further neighbour is added once the neighbours have this many times the traces of the
     * block itself, so that the cost of comparing follows the block's size.
     */
    private static final int MAX_TRACES_FACTOR = 6;

    private NeighbourBlocks() {}

    /**
     * The blocks of {@code all} that are nearest to a block in time, nearest first. Blocks that it
     * replaces are left out, and so are those with a disjoint hash range.
     */
    public static List<BlockMeta> of(BlockMeta block, List<BlockMeta> all) {
        Bounds times = FragmentSource.timesOf(block);
        Set<UUID> own = new HashSet<>(block.replaces());
        own.add(block.blockId());
        Iterator<BlockMeta> nearest =
                all.stream()
                        .filter(other -> !own.contains(other.blockId()))
                        .filter(other -> other.hashRange().overlaps(block.hashRange()))
                        .filter(other ->
                                FragmentSource.areNeighbours(times, FragmentSource.timesOf(other)))
                        .sorted(
                                Comparator.comparingDouble(
                                        other -> gap(times, FragmentSource.timesOf(other))))
                        .limit(MAX_BLOCKS)
                        .iterator();
        List<BlockMeta> neighbours = new ArrayList<>();
        long spareTraces = MAX_TRACES_FACTOR * block.totalObjects();
        while (nearest.hasNext() && spareTraces > 0) {
            neighbours.add(nearest.next());
            spareTraces -= neighbours.getLast().totalObjects();
        }
        return neighbours;
    }

    private static double gap(Bounds a, Bounds b) {
        return (double) Math.max(a.min(), b.min()) - Math.min(a.max(), b.max());
    }

    /**
     * The traces of a block that also have a fragment in one of its neighbours. Neighbours that
     * cannot be read are skipped.
     *
     * @return no traces if they have more than {@code maxFragments} fragments
     * @throws IOException if the thread is interrupted
     */
    public static TraceIds sharedTraces(
            BlockStore store, BlockMeta block, List<BlockMeta> neighbours, long maxFragments)
            throws IOException {
        List<FragmentSource> sources =
                Stream.concat(Stream.of(block), neighbours.stream())
                        .map(meta -> FragmentSource.of(store, meta))
                        .toList();
        return SplitTraceFinder.find(sources, 1, maxFragments, ReadThrottle.OPEN, () -> false)
                .bySource()
                .getFirst();
    }
}
