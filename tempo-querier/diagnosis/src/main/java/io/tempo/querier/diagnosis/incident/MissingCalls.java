package io.tempo.querier.diagnosis.incident;

import io.tempo.core.facts.RouteSeriesKey;
import io.tempo.querier.diagnosis.incident.series.CallGraph;
import io.tempo.querier.diagnosis.incident.series.RequestSums;
import io.tempo.querier.diagnosis.incident.series.SeriesSet;
import io.tempo.querier.diagnosis.incident.series.StepGrid;
import io.tempo.querier.diagnosis.incident.series.TimeSeries;

import java.util.Comparator;
import java.util.List;
import java.util.function.ToDoubleFunction;

/**
 * Finds the calls that are missing from the traces of slow requests, although their route always
 * makes them. A span is sent only when it ends, so the wait for a call that hangs looks like time
 * in the caller's own code.
 */
final class MissingCalls {

    /** A route always makes a call if this share of its requests did in the baseline. */
    private static final double ALWAYS = 0.95;

    /** This share of the slow requests must lack a call. */
    private static final double MOST = 0.8;

    /** Calls after the one that hangs are missing too, and the series do not tell their order. */
    private static final int MAX_CALLEES = 2;

    /**
     * A service or a dependency.
     *
     * @param route the route of the service that lost as many requests; "" if there is none
     */
    record Callee(CallGraph.Node node, String route) {}

    private MissingCalls() {}

    static List<Callee> of(DelayAnomaly delay, SeriesSet series) {
        RouteSeriesKey subject = delay.subject();
        if (subject.kind() != RouteSeriesKey.Kind.OWN_CODE || subject.route().isEmpty()) {
            return List.of();
        }
        int first = delay.from() - StepGrid.USUAL;
        TimeSeries requests = series.requestsTo(subject);
        double before = requests.between(first, delay.from()).requests();
        double inside = requests.between(delay.from(), delay.to()).requests();
        double least = MOST * delay.slow().requests();
        return series
                .keysOf(
                        subject.service(),
                        key ->
                                key.kind() == RouteSeriesKey.Kind.CALLS
                                        && key.route().equals(subject.route()))
                .stream()
                .filter(key -> {
                    TimeSeries calls = series.of(key);
                    RequestSums usual = calls.between(first, delay.from());
                    double made = calls.between(delay.from(), delay.to()).calls();
                    return usual.requests() >= ALWAYS * before
                            && usual.calls() / before * inside - made >= least;
                })
                .map(series.graph()::suspectOf)
                .filter(node -> !node.equals(CallGraph.service(subject.service())))
                .distinct()
                .sorted(Comparator.comparing(node -> !node.isService()))
                .limit(MAX_CALLEES)
                .map(node -> new Callee(node, routeOf(node, delay, series, inside / before)))
                .toList();
    }

    /**
     * Returns the callee's only route that has lost enough requests.
     *
     * @param scale the caller's requests during the delay, divided by those of the baseline
     */
    private static String routeOf(
            CallGraph.Node callee, DelayAnomaly delay, SeriesSet series, double scale) {
        ToDoubleFunction<RouteSeriesKey> lost =
                key -> {
                    TimeSeries requests = series.of(key);
                    return scale
                                    * requests.between(delay.from() - StepGrid.USUAL, delay.from())
                                            .requests()
                            - requests.between(delay.from(), delay.to()).requests();
                };
        List<RouteSeriesKey> routes =
                series.keysOf(
                        callee.name(),
                        key ->
                                key.kind().isTraffic()
                                        && lost.applyAsDouble(key)
                                                >= MOST * delay.slow().requests());
        return routes.size() == 1 ? routes.getFirst().route() : "";
    }
}
