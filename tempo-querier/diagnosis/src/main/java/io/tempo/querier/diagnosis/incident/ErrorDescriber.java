package io.tempo.querier.diagnosis.incident;

import com.google.common.collect.Iterables;

import io.tempo.core.tasks.CancellationPoint;
import io.tempo.querier.diagnosis.DiagnosisFilter;
import io.tempo.querier.diagnosis.changes.ChangeReport;
import io.tempo.querier.diagnosis.changes.SlowOrFailedCalls;
import io.tempo.querier.diagnosis.errors.ErrorReport;
import io.tempo.querier.diagnosis.errors.ErrorReportBuilder;
import io.tempo.querier.diagnosis.incident.series.BadRequestRate;
import io.tempo.querier.diagnosis.incident.series.CallGraph;
import io.tempo.querier.diagnosis.traces.FilteredTraces;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.TreeMap;
import java.util.function.UnaryOperator;

/**
 * Describes an incident in which errors increased, by grouping the errors that occurred during it.
 * Not thread-safe.
 */
final class ErrorDescriber {

    private final RatedIncident rated;
    private final DetectedIncident detected;
    private final FilteredTraces filteredTraces;
    private final ErrorCountCache latest;
    private final IncidentText wording;

    /** Null until {@link #assignment} is called. */
    private ErrorAssignment assignment;

    ErrorDescriber(
            RatedIncident rated,
            FilteredTraces filteredTraces,
            ErrorCountCache latest,
            IncidentText wording) {
        this.rated = rated;
        this.detected = rated.detected();
        this.filteredTraces = filteredTraces;
        this.latest = latest;
        this.wording = wording;
    }

    /**
     * Returns the findings; empty if whole traces do not confirm the errors.
     *
     * @param messages is applied to the error's message before it is shown
     */
    Optional<IncidentFindings> describe(
            ErrorAnomaly cause, boolean withAttributes, UnaryOperator<String> messages)
            throws InterruptedException {
        CancellationPoint.pass(CancellationPoint.STEPS);
        // Errors confirm an incident even if they count in another, so that no alert is lost.
        List<ErrorReport.Group> evidence = assignment().evidence();
        long confirmed = countOf(evidence, cause);
        double detectedRequests =
                cause.extraRequests() / Math.max(1, cause.inside().bad().meanCalls());
        if (confirmed == 0
                || (filteredTraces.filter().isEverything()
                        && !detected.isOngoing()
                        && confirmed < ErrorClaims.CONFIRMED_SHARE * detectedRequests)) {
            return Optional.empty();
        }
        List<ErrorReport.Group> claimed = assignment().claimedGroups();
        List<ErrorReport.Group> shown = claimed.isEmpty() ? evidence : claimed;
        ErrorReport.Group first =
                Iterables.getFirst(assignment().groupsOf(cause), shown.getFirst());
        List<ErrorReport.Group> own = assignment().ownGroups();
        IncidentFindings.Requests affected = requestsOf(own, shown, cause);
        List<String> ids = ErrorReportBuilder.idsOf(first, own);
        String message = messages.apply(first.message());
        Optional<DelayAnomaly> delay = delayBehind(first);
        return Optional.of(
                new IncidentFindings(
                        detected.isFailing() ? IncidentKind.FAILING : IncidentKind.ERRORS,
                        delay.isPresent() ? delay.get() : cause,
                        detected.fault().inOneRoute(cause, ErrorAnomaly.class),
                        delay.map(this::timeoutTitle)
                                .orElseGet(() -> wording.errors(cause, first, message)),
                        harmOf(own, affected, cause),
                        new IncidentReport.Cause(first.id(), first.exceptionType(), message, ids),
                        spansOf(first, affectedQuery(ids, shown, cause), cause, withAttributes),
                        affected));
    }

    /** Leaves out the requests that handled the error, as the incident's count does. */
    private String affectedQuery(
            List<String> ids, List<ErrorReport.Group> shown, ErrorAnomaly cause)
            throws InterruptedException {
        DiagnosisFilter spans = filteredTraces.filter().withQuery(assignment().queryOf(ids));
        return failedOf(shown, cause) > 0 && areHandled(shown)
                ? spans.keptSpans("{ trace:outcome = \"failed\" }", "").query()
                : spans.query();
    }

    private static boolean areHandled(List<ErrorReport.Group> groups) {
        return groups.stream().anyMatch(one -> one.failed() < one.requests());
    }

    /**
     * Returns an estimate of an anomaly's error rate if its series may be wrong. They judge each
     * fragment of a trace alone, so a callee's error counts as a failure even if its caller, in
     * another block, retried with success. One attempt of each such request is taken off.
     */
    OptionalDouble estimatedRate(ErrorAnomaly measured, boolean isUnfiltered)
            throws InterruptedException {
        List<ErrorReport.Group> groups = assignment().groupsOf(measured);
        if (!measured.fails() || !areHandled(groups)) {
            return OptionalDouble.empty();
        }
        BadRequestRate share = measured.inside();
        if (!isUnfiltered || groups.stream().anyMatch(ErrorReport.Group::estimated)) {
            return OptionalDouble.of(share.errorRate());
        }
        double inFragments = assignment().claims().failuresInSeries(measured);
        double handled =
                inFragments - (double) groups.stream().mapToLong(ErrorReport.Group::failed).sum();
        double failed = share.bad().calls() - handled / inFragments * share.bad().requests();
        // A request at either end of the time may count in only one of the two.
        return handled > 2
                ? OptionalDouble.of(Math.clamp(failed / share.all().requests(), 0, 1))
                : OptionalDouble.empty();
    }

    /**
     * A request has one cause, but may have any number of handled errors. So of these, only the
     * largest group is certain to count no request twice.
     */
    private static long countOf(List<ErrorReport.Group> groups, ErrorAnomaly cause) {
        long caused =
                groups.stream()
                        .mapToLong(group ->
                                cause.fails()
                                        ? group.failed()
                                        : group.refused() + group.cancelled())
                        .sum();
        Map<String, Long> byId = new HashMap<>();
        groups.forEach(group -> byId.merge(group.id(), group.requests(), Long::sum));
        return byId.values().stream().reduce(caused, Math::max);
    }

    /** Returns the failed requests; 0 if the incident is about errors that mostly fail none. */
    private static long failedOf(List<ErrorReport.Group> own, ErrorAnomaly cause) {
        long failed = own.stream().mapToLong(ErrorReport.Group::failed).sum();
        return cause.fails() || 2 * failed > countOf(own, cause) ? failed : 0;
    }

    private String harmOf(
            List<ErrorReport.Group> own, IncidentFindings.Requests affected, ErrorAnomaly cause) {
        if (own.isEmpty()) {
            return "its requests count in another incident of this time";
        }
        String outcome = failedOf(own, cause) > 0 ? "failed" : "had the error";
        return wording.harm(outcome, affected.count(), affected.isEstimate(), affected.routes());
    }

    private IncidentFindings.Requests requestsOf(
            List<ErrorReport.Group> own, List<ErrorReport.Group> shown, ErrorAnomaly cause)
            throws InterruptedException {
        long failed = failedOf(own, cause);
        return new IncidentFindings.Requests(
                failed > 0 ? failed : countOf(own, cause),
                own.stream().anyMatch(ErrorReport.Group::estimated) || assignment().isUncertain(),
                IncidentFindings.mostFirst(
                        own.stream()
                                .flatMap(one ->
                                        (failed > 0 ? one.failedRoots() : one.roots()).stream())),
                shown.stream().mapToLong(ErrorReport.Group::firstUnixMs).min().orElseThrow(),
                shown.stream().mapToLong(ErrorReport.Group::lastUnixMs).max().orElseThrow());
    }

    private IncidentFindings.Spans spansOf(
            ErrorReport.Group group, String affected, ErrorAnomaly cause, boolean withAttributes)
            throws InterruptedException {
        ErrorReport.Example first = group.examples().getFirst();
        ChangeReport.Example example = new ChangeReport.Example(first.traceID(), first.spanID());
        return new IncidentFindings.Spans(
                group.operation(),
                group.query(),
                affected,
                example,
                withAttributes
                        ? SlowOrFailedCalls.failed(cause.subject().service(), group.operation())
                                .shared(filteredTraces, example)
                        : List.of());
    }

    /** Time-outs are the consequence of a slow callee, so its delay is named as the cause. */
    private Optional<DelayAnomaly> delayBehind(ErrorReport.Group group) {
        Fault fault = detected.fault();
        if (IncidentText.isTimeout(group)
                && fault.anomalies().stream()
                        .anyMatch(one -> one instanceof DelayAnomaly && one.isHarmful())
                && fault.cause(Anomaly.Kind.DELAY) instanceof DelayAnomaly delay) {
            CallGraph.Node slow = fault.suspect(Anomaly.Kind.DELAY);
            if (!slow.equals(fault.suspect(detected.kind())) || slow.isService()) {
                return Optional.of(delay);
            }
        }
        return Optional.empty();
    }

    private String timeoutTitle(DelayAnomaly delay) {
        return wording.delay(delay, detected.fault().suspect(Anomaly.Kind.DELAY))
                + ", and requests time out";
    }

    /**
     * Returns the ways in which the culprit was down, each with its first Unix second. One anomaly
     * can have several, since the error rate stays the same when timeouts turn into refusals.
     */
    Map<String, Long> outages() throws InterruptedException {
        Map<String, Long> starts = new TreeMap<>();
        CallGraph.Node down = detected.fault().suspect(detected.kind());
        for (Anomaly one : detected.fault().anomalies()) {
            if (one.kind() == Anomaly.Kind.FAILURES
                    && wording.blamesCallee(one)
                    && wording.graph().suspectOf(one.subject()).equals(down)) {
                for (ErrorReport.Group group : assignment().groupsOf(one)) {
                    long start = group.firstUnixMs() / 1000;
                    wording.outage(down, group)
                            .ifPresent(how -> starts.merge(how, start, Math::min));
                }
            }
        }
        return starts;
    }

    /** Returns false for an anomaly of errors that whole traces do not have. */
    boolean isConfirmed(Anomaly anomaly) throws InterruptedException {
        return !(anomaly instanceof ErrorAnomaly) || assignment().claims().isConfirmed(anomaly);
    }

    private ErrorAssignment assignment() throws InterruptedException {
        if (assignment == null) {
            assignment =
                    new ErrorAssignment(rated, filteredTraces, latest.groupsOf(filteredTraces));
        }
        return assignment;
    }
}
