package io.tempo.querier.diagnosis.incident.series;

import io.tempo.querier.diagnosis.statistics.ErrorFrequencies;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * The normal level with which a time step is compared: the requests of the hour before it, and how
 * many of them failed or were slow. The hour is divided into twelve slices. Slices with unusually
 * many failed or slow requests are left out, so that an earlier incident does not count as normal.
 *
 * @param limits the thresholds that tell which requests count as failed or slow
 * @param end the time step after the last one of that hour
 * @param bad the requests that failed or were slow
 */
public record Baseline(Signal.Limits limits, int end, RequestSums all, RequestSums bad) {

    /**
     * Five minutes of the hour (a {@link StepGrid#SLICE}) are left out as abnormal if their share
     * of failed or slow requests is this many times the median share of all slices.
     */
    private static final double OUTLIER_FACTOR = 3;

    /**
     * To be left out, a slice of the hour must also have this many failed or slow requests beyond
     * what {@link #OUTLIER_FACTOR} allows, since rare errors cluster by chance.
     */
    private static final double OUTLIER_REQUESTS = 4;

    /**
     * The median of fewer slices may be far too low by chance, and make the others look abnormal.
     */
    private static final int RELIABLE_SLICES = 5;

    /** From this share of failed or slow requests on, the durations of a time are no baseline. */
    public static final double DISTORTING_SHARE = 0.25;

    public static Baseline before(int end, Signal.Limits limits) {
        RequestSums all = limits.all(end - StepGrid.USUAL, end);
        RequestSums bad = limits.bad(end - StepGrid.USUAL, end);
        if (bad.stored() < OUTLIER_REQUESTS) {
            return new Baseline(limits, end, all, bad);
        }
        List<Baseline> slices = new ArrayList<>();
        for (int to = end; to > end - StepGrid.USUAL; to -= StepGrid.SLICE) {
            RequestSums ofSlice = limits.all(to - StepGrid.SLICE, to);
            if (ofSlice.stored() > 0) {
                slices.add(new Baseline(limits, to, ofSlice, limits.bad(to - StepGrid.SLICE, to)));
            }
        }
        slices.sort(Comparator.comparingDouble(Baseline::share));
        double median = slices.get((slices.size() - 1) / 2).share();
        double weight = bad.requests() / bad.stored();
        Baseline usual = new Baseline(limits, end, RequestSums.NONE, RequestSums.NONE);
        for (Baseline slice : slices) {
            double expected = median * slice.all.requests();
            if (slice.share() <= median
                    || slice.bad.requests() < OUTLIER_FACTOR * expected + OUTLIER_REQUESTS * weight
                    || (slices.size() < RELIABLE_SLICES && !slice.exceeds(usual))) {
                usual =
                        new Baseline(
                                limits, end, usual.all.plus(slice.all), usual.bad.plus(slice.bad));
            }
        }
        return usual;
    }

    private boolean exceeds(Baseline lower) {
        return new ErrorFrequencies(
                        bad.requests(),
                        all.requests(),
                        lower.bad.requests(),
                        lower.all.requests(),
                        bad.plus(lower.bad).storedShare())
                .trend()
                .isIncrease();
    }

    /** Returns the share of the requests that failed or were slow; 0 if there are no requests. */
    public double share() {
        return all.requests() == 0 ? 0 : Math.min(1, bad.requests() / all.requests());
    }
}
