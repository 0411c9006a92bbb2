package io.tempo.querier.diagnosis.incident;

import io.tempo.core.index.facts.SeriesKey;
import io.tempo.core.names.ServiceNamer;
import io.tempo.querier.diagnosis.DiagnosisFilter;
import io.tempo.querier.diagnosis.changes.BadCalls;
import io.tempo.querier.diagnosis.changes.ChangeReport;
import io.tempo.querier.diagnosis.errors.ErrorGroups;
import io.tempo.querier.diagnosis.errors.ErrorReport;
import io.tempo.querier.diagnosis.incident.series.CallGraph;
import io.tempo.querier.diagnosis.incident.series.RequestSums;
import io.tempo.querier.diagnosis.incident.series.TimeGrid;
import io.tempo.querier.diagnosis.traces.FilteredTraces;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * Describes an incident in which errors increased, by grouping the errors that occurred during it.
 * Not thread-safe.
 */
final class ErrorDescriber {

    /**
     * An incident of errors is dropped as a false alarm unless at least this share of its errors is
     * confirmed in whole traces. Detection looks at each block by itself, and there an error can
     * seem to begin in a span that only passed it on from a span in another block.
     */
    private static final double CONFIRMED_SHARE = 0.2;

    private final DetectedIncident detected;
    private final FilteredTraces filteredTraces;
    private final IncidentText wording;

    /**
     * The error groups of whole traces, except noise; null until {@link #errorGroups} is called.
     */
    private List<ErrorReport.Group> errorGroups;

    private Set<String> groupIds = Set.of();

    ErrorDescriber(DetectedIncident detected, FilteredTraces filteredTraces, IncidentText wording) {
        this.detected = detected;
        this.filteredTraces = filteredTraces;
        this.wording = wording;
    }

    /**
     * Returns the findings; empty if whole traces do not confirm the errors.
     *
     * @param messages is applied to the error's message before it is shown
     */
    Optional<Findings> describe(
            ErrorAnomaly cause, boolean withAttributes, UnaryOperator<String> messages)
            throws InterruptedException {
        List<ErrorReport.Group> groups = confirmedGroups();
        long requests =
                Math.max(
                        groups.stream()
                                .mapToLong(
                                        group ->
                                                cause.fails()
                                                        ? group.failed()
                                                        : group.refused() + group.cancelled())
                                .sum(),
                        groups.stream().mapToLong(ErrorReport.Group::requests).max().orElse(0));
        double detectedRequests =
                cause.extraRequests() / Math.max(1, cause.inside().bad().meanCalls());
        if (requests == 0
                || (filteredTraces.filter().isEverything()
                        && !detected.isOngoing()
                        && requests < CONFIRMED_SHARE * detectedRequests)) {
            return Optional.empty();
        }
        ErrorReport.Group first =
                groups.stream()
                        .filter(group -> isOf(group, cause.subject()))
                        .findFirst()
                        .orElse(groups.getFirst());
        long failed = groups.stream().mapToLong(ErrorReport.Group::failed).sum();
        boolean mostFailed = 2 * failed > requests;
        Findings.Requests affected = requestsOf(groups, requests);
        String message = messages.apply(first.message());
        Optional<DelayAnomaly> delay = delayBehind(first);
        return Optional.of(
                new Findings(
                        detected.isFailing() ? IncidentKind.FAILING : IncidentKind.ERRORS,
                        delay.isPresent() ? delay.get() : cause,
                        detected.fault().inOneRoute(cause, ErrorAnomaly.class),
                        delay.map(this::timeoutTitle)
                                .orElseGet(() -> wording.errors(cause, first, message)),
                        wording.harm(
                                mostFailed ? "failed" : "had the error",
                                mostFailed ? failed : requests,
                                affected.isEstimate(),
                                affected.routes()),
                        new IncidentReport.Cause(first.id(), first.exceptionType(), message),
                        spansOf(first, cause, withAttributes),
                        affected));
    }

    private List<ErrorReport.Group> confirmedGroups() throws InterruptedException {
        List<Anomaly> anomalies = new ArrayList<>();
        for (Anomaly anomaly : detected.fault().anomalies()) {
            if (anomaly.kind() == detected.kind() && isConfirmed(anomaly)) {
                anomalies.add(anomaly);
            }
        }
        List<ErrorReport.Group> groups =
                errorGroups().stream()
                        .filter(
                                group ->
                                        anomalies.stream()
                                                .anyMatch(one -> isOf(group, one.subject())))
                        .toList();
        Set<String> ofOthers = detected.fault().errorsOfOthers();
        List<ErrorReport.Group> own =
                groups.stream().filter(group -> !ofOthers.contains(group.idWithoutLog())).toList();
        // An incident without groups is not listed, although it may be the most severe one.
        return own.isEmpty() ? groups : own;
    }

    private static Findings.Requests requestsOf(List<ErrorReport.Group> groups, long count) {
        return new Findings.Requests(
                count,
                groups.stream().anyMatch(ErrorReport.Group::estimated),
                Findings.mostFirst(groups.stream().flatMap(group -> group.roots().stream())),
                groups.stream().mapToLong(ErrorReport.Group::firstUnixMs).min().orElseThrow(),
                groups.stream().mapToLong(ErrorReport.Group::lastUnixMs).max().orElseThrow());
    }

    private Findings.Spans spansOf(
            ErrorReport.Group group, ErrorAnomaly cause, boolean withAttributes)
            throws InterruptedException {
        ErrorReport.Example newest = group.examples().getFirst();
        ChangeReport.Example example = new ChangeReport.Example(newest.traceID(), newest.spanID());
        return new Findings.Spans(
                group.operation(),
                group.query(),
                group.query(),
                example,
                withAttributes
                        ? BadCalls.failed(cause.subject().service(), group.operation())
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

    private List<ErrorReport.Group> errorGroups() throws InterruptedException {
        if (errorGroups == null) {
            errorGroups =
                    ErrorGroups.groupsOf(filteredTraces).stream()
                            .filter(group -> !group.noise())
                            .toList();
            groupIds =
                    errorGroups.stream()
                            .map(ErrorReport.Group::idWithoutLog)
                            .collect(Collectors.toSet());
        }
        return errorGroups;
    }

    /**
     * Returns whether whole traces have the error of an anomaly. If no group has the error's id,
     * the groups that resemble it must have {@link #CONFIRMED_SHARE} of its errors, so that a rare
     * unrelated error confirms nothing. With a filter, one request is enough, since the series may
     * count traces that the filter leaves out.
     */
    boolean isConfirmed(Anomaly anomaly) throws InterruptedException {
        long confirmed =
                errorGroups().stream()
                        .filter(group -> isOf(group, anomaly.subject()))
                        .mapToLong(ErrorReport.Group::requests)
                        .sum();
        DiagnosisFilter time = filteredTraces.filter();
        if (confirmed == 0
                || groupIds.contains(anomaly.subject().error())
                || !time.isEverything()) {
            return confirmed > 0;
        }
        TimeGrid grid = detected.series().grid();
        RequestSums inFragments =
                detected.series()
                        .sum(anomaly.buckets().keySet())
                        .between(
                                grid.stepOf(time.startSeconds()),
                                grid.stepOf(time.endSeconds()) + 1);
        return confirmed >= CONFIRMED_SHARE * inFragments.requests();
    }

    /**
     * Returns whether an error group is about the same error as the time series {@code subject}.
     * Normally both have the same error id. But a series is computed from single blocks and a group
     * from whole traces, so the ids can differ. If no group has the series' id, services and
     * operations are compared instead.
     */
    private boolean isOf(ErrorReport.Group group, SeriesKey subject) {
        if (groupIds.contains(subject.error())) {
            return group.idWithoutLog().equals(subject.error());
        }
        return ServiceNamer.isShownAs(subject.service(), group.service())
                && (subject.error().isEmpty()
                        ? group.failed() > 0
                        : subject.operation().equals(group.operation()));
    }
}
