package io.tempo.querier.incident;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * The requests of the hour before a step, without the slices of it that had an incident themselves.
 *
 * @param end the step before which that hour ends
 * @param bad those of the requests that the limits call bad
 */
record UsualLevel(Signal.Limits limits, int end, Sums all, Sums bad) {

    /** A slice is left out if it has this many times the bad requests of the median slice. */
    private static final double OUTLIER_FACTOR = 3;

    /** It must also have so many more, since rare errors come in clusters by chance. */
    private static final double OUTLIER_REQUESTS = 4;

    static UsualLevel before(int end, Signal.Limits limits) {
        Sums all = limits.all(end - Grid.USUAL, end);
        Sums bad = limits.bad(end - Grid.USUAL, end);
        if (bad.stored() < OUTLIER_REQUESTS) {
            return new UsualLevel(limits, end, all, bad);
        }
        List<UsualLevel> slices = new ArrayList<>();
        for (int to = end; to > end - Grid.USUAL; to -= Grid.SLICE) {
            Sums ofSlice = limits.all(to - Grid.SLICE, to);
            if (ofSlice.stored() > 0) {
                slices.add(new UsualLevel(limits, to, ofSlice, limits.bad(to - Grid.SLICE, to)));
            }
        }
        slices.sort(Comparator.comparingDouble(UsualLevel::share));
        double median = slices.get((slices.size() - 1) / 2).share();
        double weight = bad.requests() / bad.stored();
        UsualLevel usual = new UsualLevel(limits, end, Sums.NONE, Sums.NONE);
        for (UsualLevel slice : slices) {
            double expected = median * slice.all.requests();
            if (slice.share() <= median
                    || slice.bad.requests()
                            < OUTLIER_FACTOR * expected + OUTLIER_REQUESTS * weight) {
                usual =
                        new UsualLevel(
                                limits, end, usual.all.plus(slice.all), usual.bad.plus(slice.bad));
            }
        }
        return usual;
    }

    /** The share of bad requests; 0 without any requests. */
    double share() {
        return all.requests() == 0 ? 0 : Math.min(1, bad.requests() / all.requests());
    }

    /** The requests that are not bad. */
    Sums good() {
        return all.minus(bad);
    }
}
