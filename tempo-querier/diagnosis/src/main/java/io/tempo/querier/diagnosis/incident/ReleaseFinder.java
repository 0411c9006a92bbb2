package io.tempo.querier.diagnosis.incident;

import io.tempo.core.facts.Deployment;
import io.tempo.core.facts.RouteSeriesKey;
import io.tempo.querier.diagnosis.incident.series.SeriesSet;
import io.tempo.querier.diagnosis.incident.series.StepGrid;
import io.tempo.querier.diagnosis.incident.series.TimeSeries;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Finds the release behind an anomaly: the service version in which most of its failed or slow
 * requests ran, if that version was new.
 */
final class ReleaseFinder {

    /**
     * A version counts as new if it appeared at most this many steps before the anomaly, since a
     * rollout takes a while to do harm. With steps of ten seconds, this is 15 minutes.
     */
    private static final int LEAD_STEPS = 3 * StepGrid.SLICE;

    /**
     * A version is blamed only if it served at least this share of the failed or slow requests in
     * the anomaly's first {@link StepGrid#SLICE} steps.
     */
    private static final double MOST = 0.8;

    private ReleaseFinder() {}

    static Optional<IncidentReport.Release> behind(Anomaly anomaly, SeriesSet series) {
        List<Deployment> deployments = series.deploymentsOf(anomaly.keys());
        int end = Math.min(anomaly.to(), after(anomaly, StepGrid.SLICE));
        Map<Deployment, Double> bad = new HashMap<>();
        for (Deployment deployment : deployments) {
            for (var limit : anomaly.buckets().entrySet()) {
                TimeSeries own = series.sum(List.of(limit.getKey()), deployment::equals);
                double requests = own.between(anomaly.from(), end, limit.getValue()).requests();
                bad.merge(deployment, requests, Double::sum);
            }
        }
        double all = bad.values().stream().mapToDouble(Double::doubleValue).sum();
        return deployments.stream()
                .filter(one -> !one.version().isEmpty() && all > 0 && bad.get(one) >= MOST * all)
                .findFirst()
                .flatMap(one -> ifNew(one, anomaly, series));
    }

    /**
     * Returns the first step that begins at least this many fine steps after an anomaly's start.
     */
    private static int after(Anomaly anomaly, int fineSteps) {
        StepGrid grid = anomaly.period().grid();
        return grid.stepOf(
                        anomaly.period().startSecond() + (long) fineSteps * grid.stepSeconds() - 1)
                + 1;
    }

    private static Optional<IncidentReport.Release> ifNew(
            Deployment affected, Anomaly anomaly, SeriesSet series) {
        List<RouteSeriesKey> routes =
                series.keysOf(anomaly.subject().service(), key -> key.kind().isTraffic());
        TimeSeries own = series.sum(routes, affected::equals);
        Predicate<Deployment> isOther =
                one -> one.environment().equals(affected.environment()) && !one.equals(affected);
        TimeSeries others = series.sum(routes, isOther);
        // Find the start of the version's latest deployment, since it may have run earlier and been
        // rolled back.
        int first = anomaly.to();
        for (int step = anomaly.to() - 1;
                step >= after(anomaly, -LEAD_STEPS - StepGrid.SLICE);
                step--) {
            if (own.stored(step, step + 1) > 0) {
                first = step;
            } else if (step < anomaly.from()
                    && series.grid().seconds(step, first)
                            >= (long) StepGrid.SLICE * series.grid().stepSeconds()
                    && others.stored(step, first) > 0) {
                break;
            }
        }
        int start = first;
        if (start < after(anomaly, -LEAD_STEPS)
                || others.stored(start - StepGrid.USUAL, start) == 0) {
            return Optional.empty();
        }
        int latest = start;
        while (others.stored(latest - 1, latest) == 0) {
            latest--;
        }
        int end = latest;
        return series.deploymentsOf(routes).stream()
                .filter(isOther)
                .max(
                        Comparator.comparingDouble(one ->
                                series.sum(routes, one::equals)
                                        .stored(end - StepGrid.SLICE / 5, end)))
                .map(previous ->
                        new IncidentReport.Release(
                                affected.version(),
                                previous.version(),
                                1000 * series.grid().second(start)));
    }
}
