package io.tempo.querier.diagnosis.incident;

import io.tempo.core.index.tracerows.RouteSeries;
import io.tempo.core.index.tracerows.SummedRows;

/**
 * Divides the time that is read into steps of equal length, numbered from 0.
 *
 * @param firstSecond the start of step 0 in Unix seconds; a multiple of the length of a {@link
 *     #SLICE}
 */
record TimeGrid(long firstSecond, int stepSeconds, int steps) {

    /**
     * The number of time steps in a slice, which is five minutes with steps of ten seconds. When
     * the hour before an anomaly is measured, slices with unusually many errors or slow requests
     * are left out.
     */
    static final int SLICE = 30;

    /**
     * The number of earlier time steps that a step is compared with. With steps of ten seconds,
     * this is one hour.
     */
    static final int USUAL = 12 * SLICE;

    /**
     * The most steps in a queried range. A range of up to six hours gets steps of ten seconds, and
     * a longer one gets longer steps.
     */
    private static final int MAX_RANGE_STEPS = 6 * USUAL + SLICE;

    /** Returns the length of a step, in seconds, for a range of the given length. */
    static int stepFor(long seconds) {
        return RouteSeries.STEP_SECONDS
                * (int) Math.ceilDiv(seconds, (long) RouteSeries.STEP_SECONDS * MAX_RANGE_STEPS);
    }

    /**
     * Rounds a step up to one in which day files have route series, or to a multiple of the
     * longest.
     */
    static int summedStepFor(int stepSeconds) {
        int longest = SummedRows.ROUTE_STEPS.getLast();
        return SummedRows.ROUTE_STEPS.stream()
                .filter(stored -> stored >= stepSeconds)
                .findFirst()
                .orElse(Math.ceilDiv(stepSeconds, longest) * longest);
    }

    /** Returns a grid that covers the Unix seconds from {@code start} to {@code end}. */
    static TimeGrid covering(long start, long end, int stepSeconds) {
        long slice = (long) SLICE * stepSeconds;
        long first = Math.max(0, start) / slice * slice;
        return new TimeGrid(
                first, stepSeconds, (int) ((Math.max(first, end) - first) / stepSeconds + 1));
    }

    /** Returns the Unix second at which a step begins. */
    long second(int step) {
        return firstSecond + (long) step * stepSeconds;
    }

    /** Returns the step that contains a Unix second. The step may lie outside the grid. */
    int stepOf(long second) {
        return (int) Math.floorDiv(second - firstSecond, stepSeconds);
    }
}
