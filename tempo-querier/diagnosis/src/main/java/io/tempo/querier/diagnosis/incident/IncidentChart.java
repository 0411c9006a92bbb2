package io.tempo.querier.diagnosis.incident;

import io.tempo.core.facts.RouteSeriesKey;
import io.tempo.querier.diagnosis.incident.series.BadRequestRate;
import io.tempo.querier.diagnosis.incident.series.RequestSums;
import io.tempo.querier.diagnosis.incident.series.SeriesSet;
import io.tempo.querier.diagnosis.incident.series.StepGrid;
import io.tempo.querier.diagnosis.incident.series.TimeSeries;
import io.tempo.querier.facts.ReportNumbers;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.stream.Stream;

/**
 * Computes the chart of an incident, such as its error rate over time, from the series in which the
 * incident was detected.
 */
final class IncidentChart {

    private static final int MAX_POINTS = 90;

    /** The time that is shown before the incident: a quarter of its length, and at least this. */
    private static final long LEAD_SECONDS = 900;

    /**
     * A figure as a function of the steps from one to before another.
     *
     * @param value gives null if there were no requests
     */
    private record Measure(String title, String unit, BiFunction<Integer, Integer, Double> value) {}

    private IncidentChart() {}

    /**
     * Returns the chart from before the fault's first occurrence to the last step that was read.
     */
    static IncidentReport.Chart of(RatedIncident incident, Anomaly measured, boolean isEstimate) {
        SeriesSet series = incident.detected().series();
        StepGrid grid = series.grid();
        long start = incident.first().start();
        long lead = Math.max(LEAD_SECONDS, (incident.detected().end() - start) / 4);
        long from = Math.max(grid.firstSecond(), start - lead);
        // The last step may be incomplete.
        long end = grid.second(grid.steps() - 1);
        long unit = grid.seconds(grid.stepOf(from), grid.stepOf(from) + 1);
        long step = unit * Math.max(1, Math.ceilDiv(end - from, unit * MAX_POINTS));
        long first = Math.floorDiv(from, step) * step;
        Measure measure = measureOf(measured, incident.detected().fault(), series);
        List<Double> values = new ArrayList<>();
        for (long second = first; second < end; second += step) {
            Double value =
                    measure.value.apply(
                            grid.stepOf(second), grid.stepOf(Math.min(end, second + step)));
            values.add(value == null ? null : ReportNumbers.rounded(value));
        }
        String title = measure.title + (isEstimate ? " (estimated)" : "");
        return new IncidentReport.Chart(title, measure.unit, 1000 * first, 1000 * step, values);
    }

    /** Adds the errors of earlier and later phases, which would otherwise look like a recovery. */
    private static List<RouteSeriesKey> keysOf(Anomaly measured, Fault fault) {
        RouteSeriesKey subject = measured.subject();
        Stream<RouteSeriesKey> ofPhases =
                fault.anomalies().stream()
                        .filter(one -> one instanceof ErrorAnomaly && one.kind() == measured.kind())
                        .filter(one -> !one.coincidesWith(measured))
                        .flatMap(one -> one.keys().stream())
                        .filter(key ->
                                key.service().equals(subject.service())
                                        && key.isProbe() == subject.isProbe()
                                        && (subject.route().isEmpty()
                                                || key.route().equals(subject.route())));
        return Stream.concat(measured.keys().stream(), ofPhases).distinct().toList();
    }

    private static Measure measureOf(Anomaly anomaly, Fault fault, SeriesSet series) {
        TimeSeries own = series.sum(keysOf(anomaly, fault));
        String route = anomaly.subject().route();
        String of = route.isEmpty() ? "" : " of " + route;
        return switch (anomaly) {
            case ErrorAnomaly errors -> {
                TimeSeries all = series.requestsTo(errors.subject());
                yield new Measure(
                        "Error rate" + of,
                        "share",
                        (from, to) -> {
                            BadRequestRate share =
                                    new BadRequestRate(
                                            all.between(from, to), own.between(from, to));
                            return share.all().stored() == 0 ? null : share.errorRate();
                        });
            }
            case DelayAnomaly delay ->
                    new Measure(
                            (delay.hasMoreCalls()
                                            ? "Calls per request"
                                            : "Mean time in the slow part")
                                    + of,
                            delay.hasMoreCalls() ? "calls" : "ms",
                            (from, to) -> {
                                RequestSums sums = own.between(from, to);
                                if (sums.stored() == 0) {
                                    return null;
                                }
                                return delay.hasMoreCalls() ? sums.meanCalls() : sums.meanMillis();
                            });
            case SilenceAnomaly _ ->
                    new Measure(
                            "Requests per minute" + of,
                            "perMinute",
                            (from, to) -> {
                                double seconds = Math.max(1, series.grid().seconds(from, to));
                                return 60 * own.between(from, to).requests() / seconds;
                            });
        };
    }
}
