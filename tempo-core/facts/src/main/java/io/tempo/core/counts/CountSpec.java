package io.tempo.core.counts;

import com.google.common.collect.Sets;

import java.util.EnumSet;
import java.util.Set;

/**
 * Defines what a {@link CountTable} counts: the time range, the length of its steps, and whether it
 * counts traces, requests, errors or spans.
 *
 * @param startSecond the first second that is counted, in Unix time
 * @param endSecond the last second that is counted. It belongs to the last step, even if it would
 *     begin a new one
 */
public record CountSpec(
        long startSecond, long endSecond, long stepSeconds, Set<CountKey.Kind> kinds) {
    /** The latest Unix second that a count table can hold. */
    public static final long MAX_SECOND = (1L << CountCells.STEP_BITS) - 1;

    public CountSpec {
        kinds = Sets.immutableEnumSet(kinds);
        if (startSecond < 0
                || endSecond < startSecond
                || endSecond > MAX_SECOND
                || stepSeconds < 1) {
            throw new IllegalArgumentException(
                    "expected a time range and a step, got %d to %d by %d"
                            .formatted(startSecond, endSecond, stepSeconds));
        }
    }

    /**
     * Returns the spec for the counts that are precomputed for each block. It counts traces,
     * requests, errors and spans in steps of one second, without a limit on the time range.
     */
    public static CountSpec ofAllTimes() {
        return new CountSpec(0, MAX_SECOND, 1, EnumSet.allOf(CountKey.Kind.class));
    }

    /**
     * Returns a spec with the same time range and steps that counts other things, such as errors
     * instead of requests.
     */
    public CountSpec of(CountKey.Kind... others) {
        return new CountSpec(startSecond, endSecond, stepSeconds, Set.of(others));
    }

    /** Returns the number of steps in the time range; at least 1. */
    public long steps() {
        return Math.max(1, Math.ceilDiv(endSecond - startSecond, stepSeconds));
    }

    /** Returns whether this spec counts things of the given kind, such as requests or errors. */
    public boolean counts(CountKey.Kind kind) {
        return kinds.contains(kind);
    }

    /** Returns whether a Unix second lies within the time range, including both ends. */
    public boolean covers(long second) {
        return second >= startSecond && second <= endSecond;
    }

    /**
     * Returns the step that contains a Unix second; the first or the last step if the second is
     * outside the range.
     */
    public long stepOf(long second) {
        long offset = Math.clamp(second - startSecond, 0, Math.max(0, endSecond - startSecond - 1));
        // Skip the division for the one-second steps of stored counts. This runs for each span, and
        // dividing takes longer than counting.
        return stepSeconds == 1 ? offset : offset / stepSeconds;
    }
}
