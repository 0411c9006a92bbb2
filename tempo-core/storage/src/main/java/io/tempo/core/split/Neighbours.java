package io.tempo.core.split;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.columns.Bounds;
import io.tempo.core.model.TraceIds;
import io.tempo.core.parquet.ReadGate;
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

/** The blocks next to a block in time, and the traces that it shares with them. */
public final class Neighbours {

    private static final int MAX_BLOCKS = 256;

    /** Times the traces of the block itself, so that the cost follows its size. */
    private static final int MAX_TRACES_FACTOR = 6;

    private Neighbours() {}

    /** The nearest of some blocks, without those that the block replaces. */
    public static List<BlockMeta> of(BlockMeta block, List<BlockMeta> all) {
        Bounds times = FragmentSource.timesOf(block);
        Set<UUID> own = new HashSet<>(block.replaces());
        own.add(block.blockId());
        Iterator<BlockMeta> nearest =
                all.stream()
                        .filter(other -> !own.contains(other.blockId()))
                        .filter(
                                other ->
                                        FragmentSource.areNeighbours(
                                                times, FragmentSource.timesOf(other)))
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
     * The traces of a block that have a part in a neighbour which can be read.
     *
     * @return none if they have more than {@code maxFragments} parts
     * @throws IOException if the thread is interrupted
     */
    public static TraceIds sharedTraces(
            BlockStore store, BlockMeta block, List<BlockMeta> neighbours, long maxFragments)
            throws IOException {
        List<FragmentSource> sources =
                Stream.concat(Stream.of(block), neighbours.stream())
                        .map(meta -> FragmentSource.of(store, meta))
                        .toList();
        return SplitFinder.find(sources, 1, maxFragments, ReadGate.OPEN, () -> false)
                .bySource()
                .getFirst();
    }
}
