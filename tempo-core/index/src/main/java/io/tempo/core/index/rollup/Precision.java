package io.tempo.core.index.rollup;

import io.tempo.core.traceql.metrics.SketchKeys;

/** How finely durations are told apart, from coarse to fine. Each class of durations is a bin. */
enum Precision {
    /** One bin, 0. */
    NONE,
    /** Bin e has the durations above 2<sup>e-1</sup> up to 2<sup>e</sup>; bin 0 those below 2. */
    POWERS_OF_TWO,
    /** The buckets of the quantile sketch; bin 0 is zero, bin 1 one nanosecond. */
    SKETCH;

    /** Every bin is closer to zero than this. */
    static final int BIN_LIMIT = 1 << 13;

    private static final int KEY_OFFSET = SketchKeys.of(1) - 1;
    private static final int BINS_PER_POWER = SketchKeys.of(2) - SketchKeys.of(1);

    /** The {@link #SKETCH} bin of a duration. */
    static int bin(long nanos) {
        return SketchKeys.of((double) nanos) - Long.signum(nanos) * KEY_OFFSET;
    }

    /** The bin that contains a bin of a precision that is at least as fine. */
    int of(int bin, Precision finer) {
        if (this == finer) {
            return bin;
        }
        return this == NONE || bin <= 1 ? 0 : Math.ceilDiv(bin - 1, BINS_PER_POWER);
    }

    /** A duration in a bin. */
    double nanos(int bin) {
        return switch (this) {
            case NONE -> 0;
            case POWERS_OF_TWO -> Math.scalb(1.0, bin);
            case SKETCH -> SketchKeys.bound(bin + Integer.signum(bin) * KEY_OFFSET);
        };
    }
}
