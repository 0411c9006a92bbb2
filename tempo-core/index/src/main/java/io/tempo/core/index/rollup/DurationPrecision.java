package io.tempo.core.index.rollup;

import io.tempo.core.traceql.metrics.SketchKeys;

/**
 * The resolution of durations, from coarse to fine. A <em>bin</em> is one histogram bucket of
 * durations.
 */
enum DurationPrecision {
    /** All durations are in bin 0. */
    NONE,
    /** Bin e has the durations above 2<sup>e-1</sup> up to 2<sup>e</sup>; bin 0 those below 2. */
    POWERS_OF_TWO,
    /** The buckets of the quantile sketch; bin 0 is zero, bin 1 one nanosecond. */
    SKETCH;

    /** The exclusive limit of a bin's absolute value. */
    static final int BIN_LIMIT = 1 << 13;

    private static final int KEY_OFFSET = SketchKeys.of(1) - 1;
    private static final int BINS_PER_POWER = SketchKeys.of(2) - SketchKeys.of(1);

    /** The {@link #SKETCH} bin of a duration. */
    static int bin(long nanos) {
        return SketchKeys.of((double) nanos) - Long.signum(nanos) * KEY_OFFSET;
    }

    /** Converts a bin of an equal or finer precision to this precision. */
    int of(int bin, DurationPrecision finer) {
        if (this == finer) {
            return bin;
        }
        return this == NONE || bin <= 1 ? 0 : Math.ceilDiv(bin - 1, BINS_PER_POWER);
    }

    /** Returns a representative duration for a bin, in nanoseconds. */
    double nanos(int bin) {
        return switch (this) {
            case NONE -> 0;
            case POWERS_OF_TWO -> Math.scalb(1.0, bin);
            case SKETCH -> SketchKeys.bound(bin + Integer.signum(bin) * KEY_OFFSET);
        };
    }
}
