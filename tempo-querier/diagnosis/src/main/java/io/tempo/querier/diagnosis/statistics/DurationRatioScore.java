package io.tempo.querier.diagnosis.statistics;

import io.tempo.querier.facts.ReportNumbers;

import java.util.Arrays;

/**
 * Tests whether durations changed by a factor that their usual spread does not explain. This is a
 * t-test on logarithms, within groups of similar requests. A small baseline says little about the
 * spread, so its variance is blended with a large default variance, as in the moderated t-test
 * (Smyth, 2004). The most extreme current value is replaced by the second most extreme, so a single
 * outlier is never reported as a change.
 */
public final class DurationRatioScore {

    /**
     * Added to the score that significance requires, because durations have longer tails than the
     * test assumes.
     */
    private static final double MARGIN = 1.5;

    /**
     * The weight of the prior variance, as a number of values. The prior assumes that durations
     * vary by a factor of e.
     */
    private static final double PRIOR_VALUES = 2;

    /**
     * Added to each duration, so that jitter below a millisecond does not look like a large factor.
     */
    private static final double OFFSET_MILLIS = 1;

    private double[] residuals = {};
    private double squares = PRIOR_VALUES;
    private double freedom = PRIOR_VALUES;

    /**
     * The variance of the sum of the residuals (each current log duration minus its baseline mean),
     * as a multiple of the variance of one value.
     */
    private double spread;

    /**
     * Adds the current and the baseline durations of one group of similar requests, in
     * milliseconds. Neither array may be empty.
     */
    public DurationRatioScore add(double[] current, double[] baseline) {
        double[] logs = Arrays.stream(baseline).map(DurationRatioScore::log).toArray();
        double mean = ReportNumbers.mean(logs);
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

    /**
     * Returns whether there is a significant change with the sign of {@code direction}.
     *
     * @param tests how many such tests one report makes, to correct for multiple tests
     */
    public boolean confirms(double direction, int tests) {
        double[] sorted =
                Arrays.stream(residuals).map(r -> r * Math.signum(direction)).sorted().toArray();
        if (sorted.length < 2) {
            return false;
        }
        sorted[sorted.length - 1] = sorted[sorted.length - 2];
        return Arrays.stream(sorted).sum()
                >= (RankSumStatistic.significant(tests) + MARGIN)
                        * Math.sqrt(spread * squares / freedom);
    }

    private static double log(double millis) {
        return Math.log(millis + OFFSET_MILLIS);
    }
}
