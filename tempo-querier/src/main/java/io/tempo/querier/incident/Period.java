package io.tempo.querier.incident;

import java.util.stream.IntStream;

/**
 * Some steps of a series that differ from those before them.
 *
 * @param from the first step
 * @param to the one after the last
 * @param isOpen whether the steps after it are too few to say that it has ended
 * @param quietFrom the first step of the undisturbed time before it
 * @param score in standard deviations
 */
record Period(int from, int to, boolean isOpen, int quietFrom, double score) {

    /** Whether both share a step, and begin and end at about the same steps. */
    boolean resembles(Period other) {
        int tolerance = 1 + Math.min(to - from, other.to - other.from) / 5;
        return overlaps(other)
                && Math.abs(from - other.from) <= tolerance
                && ((isOpen && other.isOpen) || Math.abs(to - other.to) <= tolerance);
    }

    /** With the step before it if the first event of all is in that, and likewise the one after. */
    Period withOutliers(double[] events) {
        int[] steps = IntStream.range(0, events.length).filter(step -> events[step] > 0).toArray();
        return new Period(
                steps[0] == from - 1 && steps[0] > quietFrom ? from - 1 : from,
                steps[steps.length - 1] == to ? to + 1 : to,
                isOpen,
                quietFrom,
                score);
    }

    boolean overlaps(Period other) {
        return from < other.to && other.from < to;
    }
}
