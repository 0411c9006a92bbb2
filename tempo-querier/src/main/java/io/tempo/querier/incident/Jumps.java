package io.tempo.querier.incident;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Finds the periods in which traffic is suddenly several times as high or as low. Traffic has no
 * usual level, so each step is compared only with the few before it.
 */
final class Jumps {

    private static final double FACTOR = 3;

    /** A period lasts while it differs by this factor, and until it falls back by as much. */
    private static final double LASTING_FACTOR = 2;

    private static final int BASELINE_STEPS = 5;

    /** Standard deviations; many, because requests come in bursts. */
    private static final double SIGNIFICANT = 8;

    private Jumps() {}

    /** The periods with more requests or with fewer, among the counts of whole steps. */
    static List<Period> in(double[] counts) {
        List<Period> periods = new ArrayList<>();
        for (int from = BASELINE_STEPS; from < counts.length; from++) {
            double[] before = Arrays.stream(counts, from - BASELINE_STEPS, from).sorted().toArray();
            double usual = before[BASELINE_STEPS / 2];
            boolean more = counts[from] > usual;
            // Traffic that comes and goes, or has just begun, has no baseline.
            if (before[0] == 0
                    || before[BASELINE_STEPS - 2] > LASTING_FACTOR * before[1]
                    || !differs(usual, counts[from], FACTOR, more)) {
                continue;
            }
            int to = from + 1;
            while (to < counts.length
                    && differs(usual, counts[to], LASTING_FACTOR, more)
                    && !(differs(counts[to - 1], counts[to], LASTING_FACTOR, !more)
                            && !differs(usual, counts[to], FACTOR, more))) {
                to++;
            }
            double steps = to - from;
            double inside = Arrays.stream(counts, from, to).sum();
            double score =
                    Math.abs(inside - usual * steps)
                            / Math.sqrt(
                                    usual * steps * (1 + steps / BASELINE_STEPS)
                                            + (more ? inside : 0));
            if (steps > 1 && score >= SIGNIFICANT) {
                periods.add(
                        new Period(from, to, to == counts.length, from - BASELINE_STEPS, score));
                from = to + BASELINE_STEPS - 1;
            }
        }
        return periods;
    }

    /** Whether two rates differ as much as those of a period and its baseline. */
    static boolean isLasting(double before, double inside) {
        return differs(before, inside, LASTING_FACTOR, inside > before);
    }

    private static boolean differs(double before, double after, double factor, boolean more) {
        return more ? after >= factor * before : factor * after <= before;
    }
}
