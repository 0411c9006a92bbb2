package io.tempo.querier.diagnosis.incident;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * The requests of the hour before a step, with which that step is compared. Slices of the hour that
 * had unusually many bad requests themselves are left out.
 *
 * @param end the step after the last one of that hour
 * @param bad the requests that {@code limits} classifies as bad: failed or slow
 */
record Baseline(Signal.Limits limits, int end, RequestSums all, RequestSums bad) {

    /**
     * A slice is left out of the baseline if its share of bad requests is this many times that of
     * the median slice.
     */
    private static final double OUTLIER_FACTOR = 3;

    /**
     * To be left out, a slice must also have this many bad requests on top of that, since rare
     * errors cluster by chance.
     */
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

    /** Returns the share of bad requests; 0 if there are no requests. */
    double share() {
        return all.requests() == 0 ? 0 : Math.min(1, bad.requests() / all.requests());
    }

    /** Returns the requests that are not bad. */
    RequestSums good() {
        return all.minus(bad);
    }
}
