package io.tempo.querier.diagnosis.incident.series;

/**
 * The time steps of an anomaly.
 *
 * @param to the step after the last one
 * @param isOver whether later requests show that the anomaly has ended
 * @param slack the uncertainty of the start and the end, in time steps of the finest size. It
 *     arises if requests are too rare to show the exact times
 */
public record AnomalyPeriod(StepGrid grid, int from, int to, boolean isOver, int slack) {

    /**
     * Two periods may begin this many time steps apart and still count as simultaneous. Their ends
     * may differ by twice as much.
     */
    private static final int TOLERANCE = 4;

    public long startSecond() {
        return grid.second(from);
    }

    long endSecond() {
        return grid.second(to);
    }

    public long seconds() {
        return grid.seconds(from, to);
    }

    public boolean overlaps(AnomalyPeriod other) {
        return isNear(other, 0);
    }

    /** Returns whether the periods overlap, or the gap between them may be below some seconds. */
    public boolean isNear(AnomalyPeriod other, long seconds) {
        return startSecond() < other.endSecond() + secondsOf(other.slack) + seconds
                && other.startSecond() < endSecond() + secondsOf(slack) + seconds;
    }

    public boolean contains(AnomalyPeriod other) {
        int tolerance = slack + other.slack + 1;
        return isAtMost(from, other.from, tolerance)
                && (!isOver || isAtMost(other.to, to, tolerance));
    }

    /**
     * Returns whether both begin and end at about the same time, allowing for how vague their times
     * are if requests are rare.
     */
    public boolean coincidesWith(AnomalyPeriod other) {
        int tolerance = 2 * toleranceWith(other);
        return beginsWith(other)
                && (!isOver || isAtMost(other.to, to, tolerance + slack))
                && (!other.isOver || isAtMost(to, other.to, tolerance + other.slack));
    }

    public boolean beginsWith(AnomalyPeriod other) {
        int tolerance = toleranceWith(other);
        return overlaps(other)
                && isAtMost(from, other.from, tolerance + slack)
                && isAtMost(other.from, from, tolerance + other.slack);
    }

    private int toleranceWith(AnomalyPeriod other) {
        long shorter = Math.min(seconds(), other.seconds()) / grid.stepSeconds();
        return TOLERANCE + (int) Math.min(2 * TOLERANCE, shorter / 10);
    }

    /** Returns whether a step can be at most {@code tolerance} fine steps later than another. */
    private boolean isAtMost(int step, int other, int tolerance) {
        return grid.seconds(grid.isCoarse(other) ? other + 1 : other, step) <= secondsOf(tolerance);
    }

    private long secondsOf(int steps) {
        return (long) steps * grid.stepSeconds();
    }
}
