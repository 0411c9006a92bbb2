package io.tempo.backend.scheduler.state;

import java.time.Duration;

/**
 * Which blocks may be merged with each other; keys of {@code
 * backend_scheduler.provider.compaction}.
 *
 * @param window blocks are merged with others that end in the same window, counted from the epoch;
 *     at least a second
 * @param maxTraces of a merged block, as the sum of its inputs' traces
 * @param maxBytes of a merged block, as the sum of its inputs' sizes
 * @param minInputs at least 2
 * @param maxInputs at least {@code minInputs}
 * @param maxLevel blocks of this compaction level and above are merged no more; 0 for no limit
 */
public record MergeLimits(
        Duration window,
        long maxTraces,
        long maxBytes,
        int minInputs,
        int maxInputs,
        int maxLevel) {

    public MergeLimits {
        if (window.toSeconds() < 1) {
            throw new IllegalArgumentException("a window must be at least a second: " + window);
        }
        if (minInputs < 2 || maxInputs < minInputs) {
            throw new IllegalArgumentException(
                    "inputs of a merge: 2 <= " + minInputs + " <= " + maxInputs);
        }
    }

    /** The same for another window. */
    public MergeLimits withWindow(Duration other) {
        return new MergeLimits(other, maxTraces, maxBytes, minInputs, maxInputs, maxLevel);
    }
}
