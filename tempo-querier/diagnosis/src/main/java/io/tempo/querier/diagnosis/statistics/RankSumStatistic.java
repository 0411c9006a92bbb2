package io.tempo.querier.diagnosis.statistics;

import java.util.Arrays;

/**
 * Tests whether the current values tend to be larger than the baseline's. Values are compared only
 * within strata (groups of similar requests), so that a different mix of requests is not mistaken
 * for a change.
 *
 * <p>This is Wilcoxon's rank-sum test with ties, stratified as by van Elteren (1960). It assumes no
 * distribution, resists outliers, and also works for values that are only 0 or 1.
 */
public final class RankSumStatistic {

    /** The score of a one-sided test at the 5% level: chance reaches it once in 20 tests. */
    private static final double SUGGESTIVE = 1.645;

    /**
     * The least number of values that each sample needs for this test to be valid. If the values
     * count rare events such as errors, {@link #MIN_EVENTS} events are needed too. With fewer, the
     * score is far from normally distributed.
     */
    public static final int MIN_VALUES = 3;

    public static final int MIN_EVENTS = 5;

    /**
     * The more tests a report makes, the higher a score must be to count as significant. At least
     * this many tests are assumed, which demands a score of 3.5. That leaves a safety margin,
     * because requests are not independent of each other.
     */
    private static final int MIN_TESTS = 23;

    private double excess;
    private double variance;

    /**
     * Adds the current and the baseline values of one group of similar requests, and returns this
     * object.
     */
    public RankSumStatistic add(double[] current, double[] baseline) {
        double[] a = current.clone();
        double[] b = baseline.clone();
        Arrays.sort(a);
        Arrays.sort(b);
        double all = (double) a.length + b.length;
        if (a.length == 0 || b.length == 0) {
            return this;
        }
        double rankSum = 0;
        double ties = 0;
        int i = 0;
        int j = 0;
        while (i < a.length || j < b.length) {
            double value = j == b.length || (i < a.length && a[i] <= b[j]) ? a[i] : b[j];
            int below = i + j;
            int firstOfCurrent = i;
            while (i < a.length && a[i] == value) {
                i++;
            }
            while (j < b.length && b[j] == value) {
                j++;
            }
            double equal = i + j - below;
            rankSum += (i - firstOfCurrent) * (below + (equal + 1) / 2);
            ties += equal * equal * equal - equal;
        }
        double weight = 1 / (all + 1);
        double pairs = (double) a.length * b.length;
        excess += weight * (rankSum - a.length * (all + 1) / 2);
        variance += weight * weight * pairs / 12 * (all + 1 - ties / (all * (all - 1)));
        return this;
    }

    /**
     * Adds a group of similar requests whose values are all 0 or 1. The current and the baseline
     * values are each given by their number and their share of ones.
     */
    public RankSumStatistic addShares(
            double current, double currentShare, double baseline, double baselineShare) {
        double all = current + baseline;
        if (current > 0 && baseline > 0 && all > 1) {
            double share = (current * currentShare + baseline * baselineShare) / all;
            double pairs = current * baseline / (all + 1);
            excess += pairs * (currentShare - baselineShare) / 2;
            variance += pairs * all * all * share * (1 - share) / (4 * (all + 1) * (all - 1));
        }
        return this;
    }

    /** Returns the difference in standard deviations; positive if the current values are larger. */
    public double score() {
        return variance < 1e-12 ? 0 : excess / Math.sqrt(variance);
    }

    /**
     * Returns whether there is a significant difference with the sign of {@code direction}.
     *
     * @param tests how many such tests one report makes, to correct for multiple tests
     */
    public boolean confirms(double direction, int tests) {
        return score() * Math.signum(direction) >= significant(tests);
    }

    /**
     * Returns the least significant score for a report that makes {@code tests} tests. By
     * Bonferroni's correction, chance reaches it once in some dozens of reports.
     */
    public static double significant(int tests) {
        return Math.sqrt(2 * Math.log(20.0 * Math.max(MIN_TESTS, tests)));
    }

    /**
     * Returns whether there is weak evidence for a difference with the sign of {@code direction},
     * which another test must confirm.
     */
    public boolean suggests(double direction) {
        return score() * Math.signum(direction) >= SUGGESTIVE;
    }

    /**
     * Returns whether there are enough events, and enough values in all, for the test to be valid.
     */
    public static boolean hasEnoughEvents(double events, int values) {
        return values >= MIN_VALUES && Math.round(events) >= Math.min(MIN_EVENTS, values);
    }

    /**
     * Returns by how many standard deviations a count of events exceeds an earlier count.
     *
     * @param exposure the requests or the time behind {@code events}, divided by those behind
     *     {@code earlier}
     */
    public static double growth(double events, double earlier, double exposure) {
        return (events - exposure * earlier) / Math.sqrt(exposure * (events + earlier));
    }
}
