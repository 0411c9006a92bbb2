package io.tempo.core.traceql.metrics;

import java.io.IOException;

/**
 * Maps the intervals of encoded series to those of the axis that they are read into.
 *
 * @param from intervals of the axis that they were computed for
 * @param to intervals of the new axis
 * @param by added to the number of an interval
 */
record AxisShift(int from, int to, long by) {

    /** Between axes of the same step whose edges coincide, or between those of instant queries. */
    static AxisShift of(TimeAxis from, TimeAxis to, boolean instant) {
        long by = instant ? 0 : (from.originNanos() - to.originNanos()) / to.stepNanos();
        return new AxisShift(from.intervals(), to.intervals(), by);
    }

    /** The new number of an interval. */
    int apply(int interval) throws IOException {
        if (interval < 0 || interval >= from || interval + by < 0 || interval + by >= to) {
            throw new IOException(
                    "a metrics result has a value outside the time range: interval "
                            + (interval + 1L)
                            + " of "
                            + from);
        }
        return (int) (interval + by);
    }
}
