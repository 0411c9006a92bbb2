package io.tempo.querier.diagnosis.incident;

import io.tempo.core.index.tracerows.SeriesKey;
import io.tempo.core.names.Operations;
import io.tempo.core.names.Services;
import io.tempo.querier.diagnosis.Figures;
import io.tempo.querier.diagnosis.Selection;
import io.tempo.querier.diagnosis.changes.BadCalls;
import io.tempo.querier.diagnosis.changes.ChangeReport;
import io.tempo.querier.diagnosis.count.Count;
import io.tempo.querier.diagnosis.errors.ErrorGroups;
import io.tempo.querier.diagnosis.errors.ErrorImpact;
import io.tempo.querier.diagnosis.errors.ErrorReport;
import io.tempo.querier.diagnosis.incident.IncidentReport.Incident;
import io.tempo.querier.diagnosis.population.Population;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Turns a {@link DetectedIncident} into the incident that users see. It reads the summaries of the
 * traces in the incident's time to describe the cause, the affected requests, and one number before
 * and during the incident. Not thread-safe.
 */
final class IncidentDescriber {

    private static final int MAX_CONSEQUENCES = 3;
    private static final int MAX_ROUTES = 5;

    /**
     * An incident of errors is dropped as a false alarm unless at least this share of its errors is
     * confirmed in whole traces. Detection looks at each block by itself, and there an error can
     * seem to begin in a span that only passed it on from a span in another block.
     */
    private static final double CONFIRMED_SHARE = 0.2;

    private final DetectedIncident detected;
    private final Fault fault;
    private final Population population;
    private final boolean withAttributes;
    private final IncidentText wording;

    /**
     * The anomaly that gives the incident its title. {@code measured} is the one that gives its
     * before-and-after number, such as "5 ms → 104 ms".
     */
    private Anomaly cause;

    private Anomaly measured;
    private IncidentKind kind;
    private String title;
    private String operation = "";
    private String query;
    private double requests;
    private boolean isEstimate;

    /**
     * Whether most of the affected requests failed, judged by the spans of each trace in all
     * blocks.
     */
    private boolean hasFailed;

    private List<ErrorReport.Root> routes = List.of();
    private IncidentReport.Cause error;
    private ChangeReport.Example example;
    private List<ErrorImpact.Field> shared = List.of();
    private long firstMillis;
    private long lastMillis;

    /**
     * The error groups of whole traces, except noise; null until {@link #errorGroups} is called.
     */
    private List<ErrorReport.Group> errorGroups;

    private Set<String> groupIds = Set.of();

    /**
     * Creates a describer. {@code population} must hold the queried traces in the time of the
     * incident, and count their errors.
     */
    IncidentDescriber(DetectedIncident detected, Population population, boolean withAttributes) {
        this.detected = detected;
        this.fault = detected.fault();
        this.population = population;
        this.withAttributes = withAttributes;
        wording =
                new IncidentText(
                        fault.graph(),
                        Services.shortener(detected.series().services()),
                        detected.series().grid());
        cause = fault.cause(detected.kind());
        measured = fault.inOneRoute(cause);
        firstMillis = 1000 * detected.start();
        lastMillis = 1000 * detected.end() - 1;
    }

    /** Returns the described incident; empty if it affected none of the queried traces. */
    Optional<Incident> incident(IncidentReport.Comparison compared) throws InterruptedException {
        boolean hits =
                detected.isSilence()
                        ? describeSilence()
                        : detected.kind().isError() ? describeErrors() : describeDelay();
        if (!hits) {
            return Optional.empty();
        }
        // Make the start and the end more precise than a time step, from the first and last
        // affected request.
        long step = 1000L * detected.series().grid().stepSeconds();
        long start =
                Math.clamp(firstMillis, 1000 * detected.start(), 1000 * detected.start() + step);
        long end = 1000 * detected.end();
        end = detected.isOngoing() ? end : Math.clamp(lastMillis + 1, end - step, end);
        String harm =
                detected.isSilence()
                        ? wording.missing(detected)
                        : wording.harm(
                                error == null
                                        ? Anomaly.Kind.DELAY
                                        : hasFailed
                                                ? Anomaly.Kind.FAILURES
                                                : Anomaly.Kind.OTHER_ERRORS,
                                Math.round(requests),
                                isEstimate,
                                routes);
        IncidentText.Figure figure = wording.figure(measured);
        return Optional.of(
                new Incident(
                        detected.id().text(),
                        kind,
                        wording.serviceOf(cause, fault.suspect(cause.kind())),
                        operation,
                        new IncidentReport.Description(
                                title,
                                harm,
                                figure.text(),
                                title + ": " + harm + "; " + figure.text()),
                        new IncidentReport.Time(start, Math.max(start, end), detected.isOngoing()),
                        new IncidentReport.Impact(
                                Figures.rounded(figure.before()),
                                Figures.rounded(figure.inside()),
                                Math.round(requests),
                                isEstimate,
                                routes.stream().limit(MAX_ROUTES).toList()),
                        error,
                        shared,
                        detected.isSilence() ? null : release(),
                        consequences(),
                        query,
                        example,
                        compared));
    }

    /**
     * Returns the new release behind the incident, or null. A release of the service that saw the
     * anomaly is ignored if another service is blamed for it.
     */
    private IncidentReport.Release release() {
        CallGraph.Node suspect = fault.suspect(cause.kind());
        boolean isOwn = !suspect.isService() || suspect.name().equals(cause.subject().service());
        return isOwn ? Releases.behind(cause, detected.series()).orElse(null) : null;
    }

    private boolean describeSilence() {
        kind = IncidentKind.FEWER_CALLS;
        // Ignore the first and the last time step, in which traffic had stopped for only part of
        // the time.
        boolean isTotal =
                detected.series()
                                .sum(cause.buckets().keySet())
                                .stored(cause.from() + 1, cause.to() - 1)
                        == 0;
        title = wording.silence(cause, fault.silentConsumer(), detected.isOngoing(), isTotal);
        requests = cause.inside().some().requests();
        isEstimate = requests != cause.inside().some().stored();
        String service = cause.subject().service();
        SeriesKey busiest =
                Collections.max(
                        cause.buckets().keySet(),
                        Comparator.comparingDouble(
                                key ->
                                        detected.series()
                                                .sum(List.of(key))
                                                .stored(
                                                        cause.from() - TimeGrid.USUAL,
                                                        cause.from())));
        operation = service.isEmpty() ? "" : busiest.route();
        query =
                service.isEmpty()
                        ? "{ }"
                        : "{ "
                                + (cause.subject().route().isEmpty()
                                        ? Services.condition(service)
                                        : Operations.condition(service, operation))
                                + " }";
        return true;
    }

    private boolean describeErrors() throws InterruptedException {
        List<Anomaly> anomalies = new ArrayList<>();
        for (Anomaly anomaly : fault.anomalies()) {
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
        requests =
                Math.max(
                        groups.stream()
                                .mapToLong(
                                        group ->
                                                detected.kind() == Anomaly.Kind.FAILURES
                                                        ? group.failed()
                                                        : group.refused() + group.cancelled())
                                .sum(),
                        groups.stream().mapToLong(ErrorReport.Group::requests).max().orElse(0));
        boolean isWhole =
                population.selection().isEverything()
                        && !(detected.isFailing() && detected.isOngoing());
        if (requests == 0
                || (isWhole
                        && !detected.isOngoing()
                        && requests
                                < CONFIRMED_SHARE
                                        * cause.harm()
                                        / Math.max(1, cause.inside().some().meanCalls()))) {
            return false;
        }
        ErrorReport.Group first =
                groups.stream()
                        .filter(group -> isOf(group, cause.subject()))
                        .findFirst()
                        .orElse(groups.getFirst());
        hasFailed = 2.0 * groups.stream().mapToLong(ErrorReport.Group::failed).sum() > requests;
        kind = detected.isFailing() ? IncidentKind.FAILING : IncidentKind.ERRORS;
        operation = first.operation();
        query = first.query();
        isEstimate = groups.stream().anyMatch(ErrorReport.Group::estimated);
        routes = mostFirst(groups.stream().flatMap(group -> group.roots().stream()));
        error = new IncidentReport.Cause(first.id(), first.exceptionType(), first.message());
        ErrorReport.Example newest = first.examples().getFirst();
        example = new ChangeReport.Example(newest.traceID(), newest.spanID());
        firstMillis = groups.stream().mapToLong(ErrorReport.Group::firstUnixMs).min().orElseThrow();
        lastMillis = groups.stream().mapToLong(ErrorReport.Group::lastUnixMs).max().orElseThrow();
        if (withAttributes) {
            shared =
                    BadCalls.failed(cause.subject().service(), operation)
                            .shared(population, example);
        }
        title = wording.errors(cause, first);
        // Time-outs are the consequence of a slow callee, so name the delay as the cause.
        if (IncidentText.isTimeout(first)
                && fault.anomalies().stream()
                        .anyMatch(one -> one.kind() == Anomaly.Kind.DELAY && one.isHarmful())) {
            Anomaly delay = fault.cause(Anomaly.Kind.DELAY);
            CallGraph.Node slow = fault.suspect(Anomaly.Kind.DELAY);
            if (!slow.equals(fault.suspect(cause.kind())) || slow.isService()) {
                cause = delay;
                title = wording.delay(delay, slow) + ", and requests time out";
            }
        }
        return true;
    }

    private List<ErrorReport.Group> errorGroups() throws InterruptedException {
        if (errorGroups == null) {
            errorGroups =
                    ErrorGroups.groupsOf(population).stream()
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
    private boolean isConfirmed(Anomaly anomaly) throws InterruptedException {
        long confirmed =
                errorGroups().stream()
                        .filter(group -> isOf(group, anomaly.subject()))
                        .mapToLong(ErrorReport.Group::requests)
                        .sum();
        Selection time = population.selection();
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
        return Services.isShownAs(subject.service(), group.service())
                && (subject.error().isEmpty()
                        ? group.failed() > 0
                        : subject.operation().equals(group.operation()));
    }

    private boolean describeDelay() throws InterruptedException {
        Map<SeriesKey, Integer> buckets = new HashMap<>();
        double expected = 0;
        for (Anomaly anomaly : fault.worstOfEachSubject(Anomaly.Kind.DELAY)) {
            if (anomaly.isHarmful() || anomaly.equals(cause)) {
                buckets.putAll(anomaly.buckets());
                expected += anomaly.inside().some().stored();
            }
        }
        SlowRequests slow = SlowRequests.of(population, buckets, expected);
        Optional<SlowRequests.Slowest> slowest = slow.slowest();
        if (slowest.isEmpty()) {
            return false;
        }
        SlowRequests.Slowest span = slowest.get();
        kind = IncidentText.hasMoreCalls(measured) ? IncidentKind.MORE_CALLS : IncidentKind.SLOWER;
        CallGraph.Node suspect = fault.suspect(Anomaly.Kind.DELAY);
        long callers =
                fault.anomalies().stream()
                        .filter(
                                one ->
                                        one.kind() == Anomaly.Kind.DELAY
                                                && fault.graph()
                                                        .suspectOf(one.subject())
                                                        .equals(suspect))
                        .map(one -> one.subject().service())
                        .distinct()
                        .count();
        title =
                !suspect.isService() && callers > 1
                        ? wording.slowFor(suspect, callers)
                        : wording.delay(measured, suspect);
        operation = span.operation();
        query =
                population
                        .selection()
                        .spans("{ " + Operations.condition(span.service(), operation) + " }")
                        .query();
        requests = new Count(slow.traces(), slow.isExact() ? 0 : slow.traces()).rounded();
        isEstimate = !slow.isExact();
        routes =
                mostFirst(
                        slow.roots().stream()
                                .map(
                                        root ->
                                                new ErrorReport.Root(
                                                        wording.shown(root.service()),
                                                        root.operation(),
                                                        root.requests())));
        example = span.example();
        firstMillis = 1000 * slow.seconds().getMin();
        lastMillis = 1000 * slow.seconds().getMax() + 999;
        double added =
                measured.inside().some().meanMillis() - measured.before().some().meanMillis();
        if (withAttributes
                && example != null
                && kind == IncidentKind.SLOWER
                && span.millis() > added / 2) {
            shared =
                    BadCalls.slowerThan(
                                    span.service(),
                                    operation,
                                    Math.max(span.millis() / 2, span.millis() - added / 2))
                            .shared(population, example);
        }
        return true;
    }

    private static List<ErrorReport.Root> mostFirst(Stream<ErrorReport.Root> roots) {
        Map<List<String>, Long> sums =
                roots.collect(
                        Collectors.groupingBy(
                                root -> List.of(root.service(), root.operation()),
                                Collectors.summingLong(ErrorReport.Root::requests)));
        return sums.entrySet().stream()
                .map(
                        sum ->
                                new ErrorReport.Root(
                                        sum.getKey().getFirst(),
                                        sum.getKey().getLast(),
                                        sum.getValue()))
                .sorted(
                        Comparator.comparingLong((ErrorReport.Root root) -> -root.requests())
                                .thenComparing(ErrorReport.Root::operation)
                                .thenComparing(ErrorReport.Root::service))
                .toList();
    }

    /**
     * Describes the consequences of the fault: a route that is even slower than the incident's own
     * number says, and the worst anomaly of each other service or dependency, unless it only
     * repeats the cause, or is an error that whole traces do not confirm.
     */
    private List<String> consequences() throws InterruptedException {
        List<String> lines = new ArrayList<>();
        fault.slowerThan(measured).map(wording::slowerRoute).ifPresent(lines::add);
        List<Anomaly> others =
                Arrays.stream(Anomaly.Kind.values())
                        .flatMap(one -> fault.worstOfEachSubject(one).stream())
                        .filter(
                                anomaly ->
                                        detected.kind() != Anomaly.Kind.BLACKOUT
                                                && (anomaly.isHarmful()
                                                        || anomaly.kind() == Anomaly.Kind.SILENCE))
                        .filter(
                                anomaly ->
                                        anomaly.kind() != cause.kind()
                                                || !anomaly.subject()
                                                        .service()
                                                        .equals(cause.subject().service()))
                        .toList();
        Set<CallGraph.Node> told = new HashSet<>(List.of(fault.graph().suspectOf(cause.subject())));
        for (Anomaly anomaly : others) {
            CallGraph.Node suspect = fault.graph().suspectOf(anomaly.subject());
            if (lines.size() < MAX_CONSEQUENCES
                    && !told.contains(suspect)
                    && (!anomaly.kind().isError() || isConfirmed(anomaly))) {
                told.add(suspect);
                lines.add(wording.consequence(fault.inOneRoute(anomaly)));
            }
        }
        return List.copyOf(lines);
    }
}
