package io.tempo.core.index.rollup;

import java.util.List;

/**
 * A resolution in time and duration at which spans are counted. Time is divided into
 * <em>cells</em>: cell {@code c} counts the spans that start in {@code (c * length, (c + 1) *
 * length]}, like a query step.
 *
 * <p>Cells of 30 s divide the web UI's steps for ranges from half an hour. Cells of 150 s divide
 * its steps for longer ranges (multiples of 300 s), and those of Grafana's Traces Drilldown for
 * whole days (multiples of 1,350 or 3,600 s).
 */
enum RollupLayer {
    SECOND_SKETCHES(1, DurationPrecision.SKETCH),
    SECOND_COUNTS(1, DurationPrecision.NONE),
    HALF_MINUTE_SKETCHES(30, DurationPrecision.SKETCH),
    STEP_SKETCHES(150, DurationPrecision.SKETCH),
    STEP_HISTOGRAMS(150, DurationPrecision.POWERS_OF_TWO),
    STEP_COUNTS(150, DurationPrecision.NONE),
    HOUR_SKETCHES(3600, DurationPrecision.SKETCH),
    HOUR_HISTOGRAMS(3600, DurationPrecision.POWERS_OF_TWO);

    static final long SECOND_NANOS = 1_000_000_000L;
    static final long HOUR_NANOS = 3600 * SECOND_NANOS;

    final int seconds;
    final DurationPrecision precision;

    RollupLayer(int seconds, DurationPrecision precision) {
        this.seconds = seconds;
        this.precision = precision;
    }

    long cellNanos() {
        return seconds * SECOND_NANOS;
    }

    /** Whether another layer's counts can be derived from this layer's. */
    boolean covers(RollupLayer other) {
        return other.seconds % seconds == 0 && precision.compareTo(other.precision) >= 0;
    }

    /** The coarser layers that replace this one if it exceeds its memory limit. */
    List<RollupLayer> substitutes() {
        return switch (this) {
            case SECOND_SKETCHES -> List.of(HALF_MINUTE_SKETCHES, SECOND_COUNTS);
            case HALF_MINUTE_SKETCHES -> List.of(STEP_SKETCHES);
            case STEP_SKETCHES -> List.of(HOUR_SKETCHES, STEP_HISTOGRAMS);
            case STEP_HISTOGRAMS -> List.of(STEP_COUNTS);
            case SECOND_COUNTS, STEP_COUNTS, HOUR_SKETCHES, HOUR_HISTOGRAMS -> List.of();
        };
    }
}
