package io.tempo.querier.diagnosis.statistics;

import java.util.Arrays;

/**
 * Tests whether the values of one side tend to be larger than those of the other. Values are
 * compared only within strata, so that a different mix of requests is no difference. This is
 * Wilcoxon's rank-sum test with ties, stratified as by van Elteren (1960). It assumes no
 * distribution, resists outliers, and also serves for values that are only 0 or 1.
 */
public final class RankScore {

    /** Chance gives this score once in 20 tests. */
    private static final double SUGGESTIVE = 1.645;

    /** With fewer values on a side, or fewer rare events, the score is far from normal. */
    public static final int MIN_VALUES = 3;

    public static final int MIN_EVENTS = 5;

    /** Even few tests ask for a score of 3.5, since requests are not independent of each other. */
    private static final int MIN_TESTS = 23;

    private double excess;
    private double variance;

    /** Adds a stratum. */
    public RankScore add(double[] current, double[] baseline) {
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

    /** Adds a stratum of values that are 0 or 1, by their numbers and their shares of ones. */
    public RankScore addShares(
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

    /** The difference in standard deviations; positive if the current values are larger. */
    public double score() {
        return variance < 1e-12 ? 0 : excess / Math.sqrt(variance);
    }

    /**
     * Whether chance does not explain a difference that has the sign of {@code direction}.
     *
     * @param tests how many such questions one answer asks
     */
    public boolean confirms(double direction, int tests) {
        return score() * Math.signum(direction) >= significant(tests);
    }

    /** The score that chance gives once in some dozens of answers, by Bonferroni's correction. */
    public static double significant(int tests) {
        return Math.sqrt(2 * Math.log(20.0 * Math.max(MIN_TESTS, tests)));
    }

    /** Whether the values lean that way, which needs other evidence. */
    public boolean suggests(double direction) {
        return score() * Math.signum(direction) >= SUGGESTIVE;
    }

    /** Whether so many events among so many values can be tested. */
    public static boolean hasEnoughEvents(double events, int values) {
        return values >= MIN_VALUES && Math.round(events) >= Math.min(MIN_EVENTS, values);
    }

    /**
     * By how many standard deviations a count of events exceeds an earlier one.
     *
     * @param exposure the requests or the time of the count, as a multiple of those of the earlier
     */
    public static double growth(double events, double earlier, double exposure) {
        return (events - exposure * earlier) / Math.sqrt(exposure * (events + earlier));
    }
}
