package io.tempo.core.index.rollup;

import java.util.List;

/**
 * A resolution at which spans are counted. Cell {@code c} has the spans that start after {@code c}
 * times its length, up to and including the next multiple, as a step of a query does.
 *
 * <p>Cells of 30 s fit the steps of the web UI from half an hour on. Those of 150 s fit its steps
 * for longer ranges, which are multiples of 300 s, and those of Grafana's Traces Drilldown for
 * whole days, which are multiples of 1,350 or 3,600 s.
 */
enum Layer {
    SECOND_SKETCHES(1, Precision.SKETCH),
    SECOND_COUNTS(1, Precision.NONE),
    HALF_MINUTE_SKETCHES(30, Precision.SKETCH),
    STEP_SKETCHES(150, Precision.SKETCH),
    STEP_HISTOGRAMS(150, Precision.POWERS_OF_TWO),
    STEP_COUNTS(150, Precision.NONE),
    HOUR_SKETCHES(3600, Precision.SKETCH),
    HOUR_HISTOGRAMS(3600, Precision.POWERS_OF_TWO);

    static final long SECOND_NANOS = 1_000_000_000L;
    static final long HOUR_NANOS = 3600 * SECOND_NANOS;

    final int seconds;
    final Precision precision;

    Layer(int seconds, Precision precision) {
        this.seconds = seconds;
        this.precision = precision;
    }

    long cellNanos() {
        return seconds * SECOND_NANOS;
    }

    /** Whether the counts of another layer follow from those of this one. */
    boolean covers(Layer other) {
        return other.seconds % seconds == 0 && precision.compareTo(other.precision) >= 0;
    }

    /** The layers that take this one's place when it grows too large to be built. */
    List<Layer> substitutes() {
        return switch (this) {
            case SECOND_SKETCHES -> List.of(HALF_MINUTE_SKETCHES, SECOND_COUNTS);
            case HALF_MINUTE_SKETCHES -> List.of(STEP_SKETCHES);
            case STEP_SKETCHES -> List.of(HOUR_SKETCHES, STEP_HISTOGRAMS);
            case STEP_HISTOGRAMS -> List.of(STEP_COUNTS);
            case SECOND_COUNTS, STEP_COUNTS, HOUR_SKETCHES, HOUR_HISTOGRAMS -> List.of();
        };
    }
}
