package io.tempo.querier.diagnosis.incident.series;

import io.tempo.core.facts.RouteSeries;
import io.tempo.core.facts.SummedFacts;

/**
 * Divides the time that is read into steps, numbered from 0. The first steps may be longer than the
 * others, so that looking back for a day costs little.
 *
 * @param firstSecond the start of step 0 in Unix seconds
 * @param coarseSteps how many of the first steps last {@link #COARSE_SECONDS}
 * @param stepSeconds the length of the other steps
 */
public record StepGrid(long firstSecond, int coarseSteps, int stepSeconds, int steps) {

    public static final int HOUR_SECONDS = 3600;
    public static final int DAY_SECONDS = 24 * HOUR_SECONDS;
    public static final int COARSE_SECONDS = 600;

    /**
     * The number of time steps in a slice, which is five minutes with steps of ten seconds. When
     * the hour before an anomaly is measured, slices with unusually many errors or slow requests
     * are left out.
     */
    public static final int SLICE = 30;

    /**
     * The number of earlier time steps that a step is compared with. With steps of ten seconds,
     * this is one hour. A coarse step is compared with all steps before it, which reveals slow
     * drifts.
     */
    public static final int USUAL = 12 * SLICE;

    /** An incident lasts for up to a day, and needs a baseline before that. */
    private static final int LOOK_BACK_SECONDS = DAY_SECONDS + 2 * HOUR_SECONDS;

    /**
     * The fine steps before a range. They hold the whole baseline of an incident that begins in the
     * range, so that it is the same in every range.
     */
    private static final int FINE_STEPS_BEFORE = USUAL + 3 * SLICE;

    /**
     * The most steps in a queried range. A range of up to six hours gets steps of ten seconds, and
     * a longer one gets longer steps.
     */
    private static final int MAX_RANGE_STEPS = 6 * USUAL + SLICE;

    /** Returns the length of a step, in seconds, for a range of the given length. */
    public static int stepFor(long seconds) {
        return RouteSeries.STEP_SECONDS
                * (int) Math.ceilDiv(seconds, (long) RouteSeries.STEP_SECONDS * MAX_RANGE_STEPS);
    }

    /**
     * Rounds a step up to one in which day files have route series, or to a multiple of the
     * longest.
     */
    public static int summedStepFor(int stepSeconds) {
        int longest = SummedFacts.ROUTE_STEPS.getLast();
        return SummedFacts.ROUTE_STEPS.stream()
                .filter(stored -> stored >= stepSeconds)
                .findFirst()
                .orElse(Math.ceilDiv(stepSeconds, longest) * longest);
    }

    /** Returns a grid of equal steps that covers the Unix seconds from start to end. */
    public static StepGrid covering(long start, long end, int stepSeconds) {
        long slice = (long) SLICE * stepSeconds;
        long first = Math.max(0, start) / slice * slice;
        return new StepGrid(
                first, 0, stepSeconds, (int) ((Math.max(first, end) - first) / stepSeconds + 1));
    }

    /** Returns a grid that covers the Unix seconds from start to end, and 26 hours before. */
    public static StepGrid lookingBack(long start, long end, int stepSeconds) {
        // The fine steps begin at the end of a coarse one, and move only twice an hour.
        long unit = 6L * SLICE * stepSeconds;
        long fine = Math.max(0, start - (long) FINE_STEPS_BEFORE * stepSeconds) / unit * unit;
        long missing = fine - Math.max(0, start - LOOK_BACK_SECONDS);
        // Whole hours keep the fine steps aligned with the minutes in which baselines are shared.
        int hours = (int) Math.ceilDiv(Math.max(0, missing), HOUR_SECONDS);
        int coarse = hours * HOUR_SECONDS / COARSE_SECONDS;
        return new StepGrid(
                fine - (long) hours * HOUR_SECONDS,
                coarse,
                stepSeconds,
                coarse + covering(fine, end, stepSeconds).steps);
    }

    /** Returns the Unix second at which the steps of {@link #stepSeconds} begin. */
    public long fineSecond() {
        return firstSecond + (long) coarseSteps * COARSE_SECONDS;
    }

    public boolean isCoarse(int step) {
        return coarseSteps > 0 && step < coarseSteps;
    }

    /** Returns the Unix second at which a step begins. */
    public long second(int step) {
        return fineSecond()
                + (long) (step - coarseSteps) * (isCoarse(step) ? COARSE_SECONDS : stepSeconds);
    }

    /** Returns the seconds from the start of one step to the start of another. */
    public long seconds(int from, int to) {
        return second(to) - second(from);
    }

    /**
     * Returns the {@link #seconds} without coarse steps at the ends, which a fault may have barely
     * touched.
     */
    public long certainSeconds(int from, int to) {
        return Math.max(
                0, seconds(isCoarse(from) ? from + 1 : from, isCoarse(to - 1) ? to - 1 : to));
    }

    /** Returns the step that contains a Unix second. The step may lie outside the grid. */
    public int stepOf(long second) {
        long since = second - fineSecond();
        int length = since < 0 && coarseSteps > 0 ? COARSE_SECONDS : stepSeconds;
        return coarseSteps + (int) Math.floorDiv(since, length);
    }

    /** Returns the step that contains the time this many seconds before the start of a step. */
    public int stepBefore(int step, long seconds) {
        return stepOf(second(step) - seconds);
    }

    /** Returns the length of {@link #USUAL} fine steps. */
    public long usualSeconds() {
        return (long) USUAL * stepSeconds;
    }
}
