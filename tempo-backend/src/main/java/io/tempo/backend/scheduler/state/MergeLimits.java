package io.tempo.backend.scheduler.state;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.index.IndexStore;

import java.time.Duration;

/**
 * The limits on which blocks may be merged with each other, from {@code
 * backend_scheduler.provider.compaction}.
 *
 * @param window blocks are merged with others that end in the same window, counted from the epoch;
 *     at least a second
 * @param maxTraces the most traces in a merged block, as the sum of its inputs' traces
 * @param maxBytes the largest size of a merged block, as the sum of its inputs' sizes
 * @param minInputs at least 2
 * @param maxInputs at least {@code minInputs}
 * @param maxLevel blocks of this compaction level and above are merged no more; 0 for no limit
 * @param tiered whether merges aim to write each span at most three times: see {@link #asTiered}
 */
public record MergeLimits(
        Duration window,
        long maxTraces,
        long maxBytes,
        int minInputs,
        int maxInputs,
        int maxLevel,
        boolean tiered) {

    private static final int TIERED_INPUTS = 32;

    /** Limits as Tempo applies them. */
    public MergeLimits(
            Duration window,
            long maxTraces,
            long maxBytes,
            int minInputs,
            int maxInputs,
            int maxLevel) {
        this(window, maxTraces, maxBytes, minInputs, maxInputs, maxLevel, false);
    }

    public MergeLimits {
        if (window.toSeconds() < 1) {
            throw new IllegalArgumentException(
                    "the compaction window must be at least a second: " + window);
        }
        if (minInputs < 2 || maxInputs < minInputs) {
            throw new IllegalArgumentException(
                    "invalid limits for the input blocks of a compaction: expected 2 <= "
                            + minInputs
                            + " <= "
                            + maxInputs);
        }
    }

    /** Returns these limits with another compaction window. */
    public MergeLimits withWindow(Duration other) {
        return new MergeLimits(other, maxTraces, maxBytes, minInputs, maxInputs, maxLevel, tiered);
    }

    /**
     * Returns these limits for tiered merges, which take 32 inputs, or as many as make a gibibyte.
     * Until their window closes, blocks that are merged or indexed wait until they fill such a
     * merge, and {@linkplain #isLarge large} blocks are not merged again.
     */
    public MergeLimits asTiered() {
        return new MergeLimits(
                window,
                maxTraces,
                maxBytes,
                minInputs,
                Math.max(maxInputs, TIERED_INPUTS),
                maxLevel,
                true);
    }

    /** Whether a tiered merge takes no more inputs once they have so many bytes. */
    public boolean isEnough(long bytes) {
        return tiered && bytes >= 2 * IndexStore.LARGE_BYTES;
    }

    /** Whether a block is so large that opening it is a negligible part of scanning it. */
    public static boolean isLarge(BlockMeta block) {
        return block.size() >= IndexStore.LARGE_BYTES;
    }
}
