package io.tempo.backend.scheduler;

import io.tempo.backend.scheduler.state.MergeLimits;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.HashRange;
import io.tempo.core.model.SizeThresholds;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Divides each busy compaction window of a tenant into hash ranges, within which blocks are merged.
 * Only consecutive blocks of one Kafka partition share traces, so a merge across all partitions
 * would join no split trace.
 *
 * <p>A window has as many ranges as still receive a full block in a sixth of it, rounded down to a
 * power of two. More ranges would make blocks longer in time, and queries over minutes more
 * expensive. Blocks that are wider than a range merge among themselves. Immutable.
 */
final class CompactionRanges {

    private static final int BLOCKS_PER_WINDOW = 6;
    private static final long FULL_BYTES = SizeThresholds.get("hashRangeBytes", 1 << 30);

    /**
     * The share of bytes that must be in blocks with narrow hash ranges. Below it, they are narrow
     * only because they have few traces.
     */
    private static final double MIN_NARROW_SHARE = 0.1;

    private final long windowSeconds;
    private final Map<Long, Integer> bitsByWindow;

    private CompactionRanges(long windowSeconds, Map<Long, Integer> bitsByWindow) {
        this.windowSeconds = windowSeconds;
        this.bitsByWindow = bitsByWindow;
    }

    /**
     * Chooses the ranges of a tenant.
     *
     * @param live all its blocks, also final and busy ones, so that merges do not change the ranges
     */
    static CompactionRanges of(Collection<BlockMeta> live, MergeLimits limits) {
        long seconds = limits.window().toSeconds();
        Map<Long, Integer> bits = new HashMap<>();
        live.stream()
                .collect(Collectors.groupingBy(block -> window(block, seconds)))
                .forEach((window, blocks) ->
                        bits.put(window, bits(window * seconds, blocks, limits)));
        return new CompactionRanges(seconds, bits);
    }

    /** Returns the range in which a block is merged. */
    HashRange rangeOf(BlockMeta block) {
        return block.hashRange()
                .nearestPart(bitsByWindow.getOrDefault(window(block, windowSeconds), 0));
    }

    private static long window(BlockMeta block, long seconds) {
        return Math.floorDiv(block.endTime().getEpochSecond(), seconds);
    }

    private static int bits(long startSecond, List<BlockMeta> blocks, MergeLimits limits) {
        double bytes = 0;
        double narrowBytes = 0;
        long endSecond = startSecond;
        for (BlockMeta block : blocks) {
            bytes += (double) block.size();
            narrowBytes += block.hashRange().bits() > 0 ? (double) block.size() : 0;
            endSecond = Math.max(endSecond, block.endTime().getEpochSecond());
        }
        if (narrowBytes < MIN_NARROW_SHARE * bytes) {
            return 0;
        }
        double blockSeconds = (double) limits.window().toSeconds() / BLOCKS_PER_WINDOW;
        // A few seconds of a new window would overstate the rate: their blocks began before it.
        double rate = bytes / Math.max((double) (endSecond - startSecond), blockSeconds / 2);
        double fullBlocks =
                rate * blockSeconds / (double) Math.clamp(limits.maxBytes(), 1, FULL_BYTES);
        return Math.max(0, Math.getExponent(fullBlocks));
    }
}
