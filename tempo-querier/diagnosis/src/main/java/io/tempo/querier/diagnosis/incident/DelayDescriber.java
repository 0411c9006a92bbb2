package io.tempo.querier.diagnosis.incident;

import io.tempo.core.facts.RouteSeriesKey;
import io.tempo.core.names.OperationNamer;
import io.tempo.core.names.SqlStatementNamer;
import io.tempo.querier.diagnosis.changes.SlowOrFailedCalls;
import io.tempo.querier.diagnosis.errors.ErrorImpact;
import io.tempo.querier.diagnosis.errors.ErrorReport;
import io.tempo.querier.diagnosis.incident.series.CallGraph;
import io.tempo.querier.diagnosis.requests.SlowRequests;
import io.tempo.querier.diagnosis.traces.FilteredTraces;
import io.tempo.querier.facts.EstimatedCount;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Describes a slowdown by examining the slow requests that occurred during it. */
record DelayDescriber(
        DetectedIncident detected, FilteredTraces filteredTraces, IncidentText wording) {

    /** Returns the findings; empty if none of the traces was slow. */
    Optional<IncidentFindings> describe(DelayAnomaly cause, boolean withAttributes)
            throws InterruptedException {
        SlowRequests slow = slowRequests(cause);
        Optional<SlowRequests.Slowest> slowest = slow.slowest();
        if (slowest.isEmpty()) {
            return Optional.empty();
        }
        SlowRequests.Slowest span = slowest.get();
        DelayAnomaly measured = detected.fault().inOneRoute(cause, DelayAnomaly.class);
        long requests =
                new EstimatedCount(slow.traces(), slow.isExact() ? 0 : slow.traces()).rounded();
        List<ErrorReport.Root> routes =
                IncidentFindings.mostFirst(
                        slow.roots().stream()
                                .map(root ->
                                        new ErrorReport.Root(
                                                wording.shown(root.service()),
                                                root.operation(),
                                                root.requests())));
        return Optional.of(
                new IncidentFindings(
                        measured.hasMoreCalls() ? IncidentKind.MORE_CALLS : IncidentKind.SLOWER,
                        cause,
                        measured,
                        title(measured, span),
                        wording.harm(
                                requests == 1 ? "was slow" : "were slow",
                                requests,
                                !slow.isExact(),
                                routes),
                        null,
                        spans(span, measured, withAttributes),
                        new IncidentFindings.Requests(
                                requests,
                                !slow.isExact(),
                                routes,
                                1000 * slow.seconds().getMin(),
                                1000 * slow.seconds().getMax() + 999)));
    }

    private SlowRequests slowRequests(DelayAnomaly cause) throws InterruptedException {
        Map<RouteSeriesKey, Integer> buckets = new HashMap<>();
        double expected = 0;
        for (Anomaly anomaly : detected.fault().worstOfEachSubject(Anomaly.Kind.DELAY)) {
            if (anomaly instanceof DelayAnomaly delay
                    && (delay.isHarmful() || delay.equals(cause))) {
                buckets.putAll(delay.buckets());
                expected += delay.slow().stored();
            }
        }
        return SlowRequests.of(filteredTraces, detected.series().byStoredKey(buckets), expected);
    }

    private String title(DelayAnomaly measured, SlowRequests.Slowest span) {
        if (measured.hasMoreCalls()
                && span.service().equals(measured.subject().service())
                && SqlStatementNamer.isIn(span.operation())) {
            return wording.repeatedQuery(measured, span.operation());
        }
        Fault fault = detected.fault();
        List<MissingCalls.Callee> missing = MissingCalls.of(measured, detected.series());
        if (!missing.isEmpty()) {
            return wording.waitsFor(measured, missing);
        }
        CallGraph.Node suspect = fault.suspect(Anomaly.Kind.DELAY);
        long callers =
                fault.anomalies().stream()
                        .filter(one ->
                                one instanceof DelayAnomaly
                                        && detected.series()
                                                .graph()
                                                .suspectOf(one.subject())
                                                .equals(suspect))
                        .map(one -> one.subject().service())
                        .distinct()
                        .count();
        return !suspect.isService() && callers > 1
                ? wording.slowFor(suspect, callers)
                : wording.delay(measured, suspect);
    }

    private IncidentFindings.Spans spans(
            SlowRequests.Slowest span, DelayAnomaly measured, boolean withAttributes)
            throws InterruptedException {
        String condition = OperationNamer.condition(span.service(), span.operation());
        double added = measured.slow().meanMillis() - measured.usual().meanMillis();
        // A wait in a queue, or a repeated call, makes no single span of the operation long.
        boolean isSpanSlow =
                span.example() != null && !measured.hasMoreCalls() && span.millis() > added / 2;
        double slowMillis = Math.max(span.millis() / 2, span.millis() - added / 2);
        List<ErrorImpact.Field> shared =
                withAttributes && isSpanSlow
                        ? SlowOrFailedCalls.slowerThan(span.service(), span.operation(), slowMillis)
                                .shared(filteredTraces, span.example())
                        : List.of();
        String affected =
                isSpanSlow ? condition + " && duration > " + (long) slowMillis + "ms" : condition;
        return new IncidentFindings.Spans(
                span.operation(),
                filteredTraces.filter().spans("{ " + condition + " }").query(),
                "{ " + affected + " }",
                span.example(),
                shared);
    }
}
