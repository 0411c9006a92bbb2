package io.tempo.core.counts;

import com.google.common.collect.Sets;

import java.util.EnumSet;
import java.util.Set;

/**
 * What a census counts, in which time, and in which steps.
 *
 * @param startSecond the first that counts, in unix time
 * @param endSecond the last that counts. It belongs to the last step, even if it would begin one
 */
public record CountPlan(
        long startSecond, long endSecond, long stepSeconds, Set<Stratum.Kind> kinds) {
    /** The last second that a census can have. */
    public static final long MAX_SECOND = (1L << CountCells.STEP_BITS) - 1;

    public CountPlan {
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

    /** The plan of a block, which counts everything for each second of all times. */
    public static CountPlan ofAllTimes() {
        return new CountPlan(0, MAX_SECOND, 1, EnumSet.allOf(Stratum.Kind.class));
    }

    /** The same time and steps for other kinds. */
    public CountPlan of(Stratum.Kind... others) {
        return new CountPlan(startSecond, endSecond, stepSeconds, Set.of(others));
    }

    public long steps() {
        return Math.max(1, Math.ceilDiv(endSecond - startSecond, stepSeconds));
    }

    public boolean counts(Stratum.Kind kind) {
        return kinds.contains(kind);
    }

    public boolean covers(long second) {
        return second >= startSecond && second <= endSecond;
    }

    /** The step of a second; the first or last one if it is outside of the range. */
    public long stepOf(long second) {
        long offset = Math.clamp(second - startSecond, 0, Math.max(0, endSecond - startSecond - 1));
        // A stored census asks this for each span, and a division takes longer than the count.
        return stepSeconds == 1 ? offset : offset / stepSeconds;
    }
}
