package io.tempo.querier.diagnosis.incident;

import io.tempo.core.index.tracerows.RouteSeries;

/**
 * The steps of the time that is read, numbered from 0.
 *
 * @param firstSecond a multiple of the length of a slice, in unix time
 */
record TimeGrid(long firstSecond, int stepSeconds, int steps) {

    /** The steps of a slice. At the finest step, this is five minutes. */
    static final int SLICE = 30;

    /** The usual level of a series comes from so many steps before: an hour at the finest step. */
    static final int USUAL = 12 * SLICE;

    /** A range of up to six hours has the finest step. */
    private static final int MAX_RANGE_STEPS = 6 * USUAL + SLICE;

    /** The step for a range of so many seconds. */
    static int stepFor(long seconds) {
        return RouteSeries.STEP_SECONDS
                * (int) Math.ceilDiv(seconds, (long) RouteSeries.STEP_SECONDS * MAX_RANGE_STEPS);
    }

    /** The grid that covers the time from one second to another. */
    static TimeGrid covering(long start, long end, int stepSeconds) {
        long slice = (long) SLICE * stepSeconds;
        long first = Math.max(0, start) / slice * slice;
        return new TimeGrid(
                first, stepSeconds, (int) ((Math.max(first, end) - first) / stepSeconds + 1));
    }

    /** The first second of a step. */
    long second(int step) {
        return firstSecond + (long) step * stepSeconds;
    }

    /** The step that has a second; it may lie outside the grid. */
    int stepOf(long second) {
        return (int) Math.floorDiv(second - firstSecond, stepSeconds);
    }
}
