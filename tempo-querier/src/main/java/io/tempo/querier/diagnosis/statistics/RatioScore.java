package io.tempo.querier.diagnosis.statistics;

import io.tempo.querier.diagnosis.Figures;

import java.util.Arrays;

/**
 * Tests whether durations changed by a factor that their usual spread does not explain: a t-test on
 * logarithms, within strata. A small baseline says little about the spread, so it is moderated with
 * a wide one (Smyth, 2004). The most extreme current value counts only as the next one does, so one
 * outlier is never a change.
 */
public final class RatioScore {

    /** Added to the usual score, because durations have longer tails than the test assumes. */
    private static final double MARGIN = 1.5;

    /** The assumed variance, that of a factor of e, counts as so many values. */
    private static final double PRIOR_VALUES = 2;

    /** Added to each duration, so that jitter below a millisecond is no large factor. */
    private static final double OFFSET_MILLIS = 1;

    private double[] residuals = {};
    private double squares = PRIOR_VALUES;
    private double freedom = PRIOR_VALUES;

    /** The variance of the sum of the residuals, in units of that of one value. */
    private double spread;

    /** Adds a stratum, in milliseconds; neither side is empty. */
    public RatioScore add(double[] current, double[] baseline) {
        double[] logs = Arrays.stream(baseline).map(RatioScore::log).toArray();
        double mean = Figures.mean(logs);
        squares += Arrays.stream(logs).map(log -> (log - mean) * (log - mean)).sum();
        freedom += logs.length - 1;
        spread += current.length + (double) current.length * current.length / logs.length;
        int from = residuals.length;
        residuals = Arrays.copyOf(residuals, from + current.length);
        for (int i = 0; i < current.length; i++) {
            residuals[from + i] = log(current[i]) - mean;
        }
        return this;
    }

    /** As {@link RankScore#confirms}. */
    public boolean confirms(double direction, int tests) {
        double[] sorted =
                Arrays.stream(residuals).map(r -> r * Math.signum(direction)).sorted().toArray();
        if (sorted.length < 2) {
            return false;
        }
        sorted[sorted.length - 1] = sorted[sorted.length - 2];
        return Arrays.stream(sorted).sum()
                >= (RankScore.significant(tests) + MARGIN) * Math.sqrt(spread * squares / freedom);
    }

    private static double log(double millis) {
        return Math.log(millis + OFFSET_MILLIS);
    }
}
