package io.tempo.querier.diagnosis.incident;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * The requests of the hour before a step, without the slices of it that had an incident themselves.
 *
 * @param end the step before which that hour ends
 * @param bad those of the requests that the limits call bad
 */
record Baseline(Signal.Limits limits, int end, RequestSums all, RequestSums bad) {

    /** A slice is left out if it has this many times the bad requests of the median slice. */
    private static final double OUTLIER_FACTOR = 3;

    /** It must also have so many more, since rare errors come in clusters by chance. */
    private static final double OUTLIER_REQUESTS = 4;

    static Baseline before(int end, Signal.Limits limits) {
        RequestSums all = limits.all(end - TimeGrid.USUAL, end);
        RequestSums bad = limits.bad(end - TimeGrid.USUAL, end);
        if (bad.stored() < OUTLIER_REQUESTS) {
            return new Baseline(limits, end, all, bad);
        }
        List<Baseline> slices = new ArrayList<>();
        for (int to = end; to > end - TimeGrid.USUAL; to -= TimeGrid.SLICE) {
            RequestSums ofSlice = limits.all(to - TimeGrid.SLICE, to);
            if (ofSlice.stored() > 0) {
                slices.add(new Baseline(limits, to, ofSlice, limits.bad(to - TimeGrid.SLICE, to)));
            }
        }
        slices.sort(Comparator.comparingDouble(Baseline::share));
        double median = slices.get((slices.size() - 1) / 2).share();
        double weight = bad.requests() / bad.stored();
        Baseline usual = new Baseline(limits, end, RequestSums.NONE, RequestSums.NONE);
        for (Baseline slice : slices) {
            double expected = median * slice.all.requests();
            if (slice.share() <= median
                    || slice.bad.requests()
                            < OUTLIER_FACTOR * expected + OUTLIER_REQUESTS * weight) {
                usual =
                        new Baseline(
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
    RequestSums good() {
        return all.minus(bad);
    }
}
