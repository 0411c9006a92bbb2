package io.tempo.querier.diagnosis.incident;

import io.tempo.core.facts.RouteSeriesKey;
import io.tempo.core.names.OperationNamer;
import io.tempo.core.names.ServiceNamer;
import io.tempo.querier.diagnosis.incident.series.RequestSums;
import io.tempo.querier.diagnosis.incident.series.SeriesSet;
import io.tempo.querier.diagnosis.incident.series.StepGrid;

import java.util.Collections;
import java.util.Comparator;
import java.util.List;

/**
 * Describes an incident in which traffic has stopped. Such an incident has no traces, so the
 * description comes only from the time series.
 */
final class SilenceDescriber {

    private SilenceDescriber() {}

    static IncidentFindings describe(
            DetectedIncident detected, SilenceAnomaly cause, IncidentText wording) {
        SeriesSet series = detected.series();
        Fault fault = detected.fault();
        // Ignore the first and the last time step, in which traffic had stopped for only part of
        // the time.
        boolean isTotal = series.sum(cause.keys()).stored(cause.from() + 1, cause.to() - 1) == 0;
        String service = cause.subject().service();
        List<RouteSeriesKey> probes =
                series.keys().stream()
                        .filter(key -> key.isProbe() && key.kind().isTraffic())
                        .filter(key -> service.isEmpty() || key.service().equals(service))
                        .toList();
        boolean hasProbes = series.sum(probes).stored(cause.from() + 1, cause.to() - 1) > 0;
        RouteSeriesKey busiest =
                Collections.max(
                        cause.keys(),
                        Comparator.comparing((RouteSeriesKey key) -> !key.isProbe())
                                .thenComparingDouble(key ->
                                        series.of(key)
                                                .stored(
                                                        cause.from() - StepGrid.USUAL,
                                                        cause.from())));
        String operation = service.isEmpty() ? "" : busiest.route();
        String query =
                service.isEmpty()
                        ? "{ }"
                        : "{ "
                                + (cause.subject().route().isEmpty()
                                        ? ServiceNamer.condition(service)
                                        : OperationNamer.condition(service, operation))
                                + " }";
        RequestSums arrived = cause.arrived();
        return new IncidentFindings(
                IncidentKind.FEWER_CALLS,
                cause,
                fault.inOneRoute(cause, SilenceAnomaly.class),
                wording.silence(
                        cause, fault.silentConsumer(), detected.isOngoing(), isTotal, hasProbes),
                wording.missing(fault.silences(cause), detected.end()),
                null,
                new IncidentFindings.Spans(operation, query, query, null, List.of()),
                new IncidentFindings.Requests(
                        Math.round(arrived.requests()),
                        arrived.requests() != arrived.stored(),
                        List.of(),
                        1000 * detected.start(),
                        1000 * detected.end() - 1));
    }
}
