package io.tempo.querier.diagnosis.incident;

import com.google.common.collect.Iterables;

import io.tempo.core.facts.RouteSeriesKey;
import io.tempo.core.names.MessageNormalizer;
import io.tempo.querier.diagnosis.incident.IncidentFinder.Detail;
import io.tempo.querier.diagnosis.incident.IncidentReport.Incident;
import io.tempo.querier.diagnosis.incident.series.CallGraph;
import io.tempo.querier.diagnosis.incident.series.RequestSums;
import io.tempo.querier.diagnosis.incident.series.SeriesSet;
import io.tempo.querier.diagnosis.incident.series.StepGrid;
import io.tempo.querier.diagnosis.incident.series.TimeSeries;
import io.tempo.querier.diagnosis.traces.FilteredTraces;
import io.tempo.querier.facts.ReportNumbers;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.Set;
import java.util.function.UnaryOperator;

/**
 * Turns a {@link RatedIncident} into the incident that users see. A class for the specific kind of
 * incident, such as {@link ErrorDescriber}, finds the root cause and the affected requests. This
 * class adds the fields that are common to all kinds. Not thread-safe.
 */
final class IncidentDescriber {

    private static final int MAX_CONSEQUENCES = 3;
    private static final int MAX_ROUTES = 5;

    private final RatedIncident rated;
    private final DetectedIncident detected;
    private final Fault fault;
    private final FilteredTraces filteredTraces;
    private final Set<Detail> details;
    private final IncidentText wording;
    private final ErrorDescriber errors;

    /**
     * Creates a describer. {@code traces} must hold the queried traces in the time of the incident,
     * and count their errors.
     */
    IncidentDescriber(
            RatedIncident rated, FilteredTraces traces, ErrorCountCache latest, Set<Detail> details)
            throws InterruptedException {
        this.rated = rated;
        this.detected = rated.detected();
        this.fault = detected.fault();
        this.filteredTraces = latest.reuse(traces);
        this.details = details;
        wording = IncidentText.of(detected);
        errors = new ErrorDescriber(rated, filteredTraces, latest, wording);
    }

    /**
     * Returns the described incident; empty if it affected none of the queried traces.
     *
     * @param isUnfiltered whether these are all traces of its environment
     */
    Optional<Incident> incident(IncidentReport.Comparison compared, boolean isUnfiltered)
            throws InterruptedException {
        boolean withAttributes = details.contains(Detail.ATTRIBUTES);
        UnaryOperator<String> messages =
                details.contains(Detail.MASKED_MESSAGE)
                        ? MessageNormalizer::ofMessage
                        : UnaryOperator.identity();
        Optional<IncidentFindings> findings =
                switch (detected.cause()) {
                    case ErrorAnomaly cause -> errors.describe(cause, withAttributes, messages);
                    case DelayAnomaly cause ->
                            new DelayDescriber(detected, filteredTraces, wording)
                                    .describe(cause, withAttributes);
                    case SilenceAnomaly cause ->
                            Optional.of(SilenceDescriber.describe(detected, cause, wording));
                };
        return findings.isEmpty()
                ? Optional.empty()
                : Optional.of(incident(findings.get(), compared, isUnfiltered));
    }

    private Incident incident(
            IncidentFindings found, IncidentReport.Comparison compared, boolean isUnfiltered)
            throws InterruptedException {
        OptionalDouble estimate =
                found.measured() instanceof ErrorAnomaly measured
                        ? errors.estimatedRate(measured, isUnfiltered)
                        : OptionalDouble.empty();
        IncidentText.Figure figure = wording.figure(found.measured(), estimate);
        String environment = detected.series().environment().orElse("");
        String title = IncidentText.inEnvironment(environment, found.title());
        IncidentFindings.Spans spans = found.spans();
        IncidentFindings.Requests requests = found.requests();
        return new Incident(
                detected.id().text(),
                found.kind(),
                rated.severity(),
                detected.environment(),
                wording.serviceOf(found.cause(), fault.suspect(found.cause().kind())),
                spans.operation(),
                new IncidentReport.Description(
                        title,
                        found.harm(),
                        figure.text(),
                        title + ": " + found.harm() + "; " + figure.text()),
                time(requests),
                new IncidentReport.Impact(
                        ReportNumbers.rounded(figure.before()),
                        ReportNumbers.rounded(figure.inside()),
                        requests.count(),
                        requests.isEstimate() || estimate.isPresent(),
                        requests.routes().stream().limit(MAX_ROUTES).toList()),
                found.error(),
                spans.shared(),
                detected.isSilence() ? null : release(found.cause()),
                consequences(found),
                spans.query(),
                detected.inEnvironment(spans.affectedQuery()),
                spans.example(),
                compared,
                details.contains(Detail.CHART)
                        ? IncidentChart.of(rated, found.measured(), estimate.isPresent())
                        : null);
    }

    /** Makes the times more precise than a step, from the first and last affected request. */
    private IncidentReport.Time time(IncidentFindings.Requests requests) {
        StepGrid grid = detected.series().grid();
        // The requests are those of the leading phase's kind, and say nothing about the others.
        List<DetectedIncident> alike =
                detected.phases().stream().filter(one -> one.kind() == detected.kind()).toList();
        long start =
                alike.stream().allMatch(one -> one.start() > detected.start())
                        ? 1000 * detected.start()
                        : Math.clamp(
                                requests.firstUnixMs(),
                                1000 * detected.start(),
                                1000 * grid.second(grid.stepOf(detected.start()) + 1));
        long end =
                detected.isOngoing() || alike.stream().allMatch(one -> one.end() < detected.end())
                        ? 1000 * detected.end()
                        : Math.clamp(
                                requests.lastUnixMs() + 1,
                                1000 * grid.second(grid.stepOf(detected.end() - 1)),
                                1000 * detected.end());
        return new IncidentReport.Time(
                start,
                Math.max(start, end),
                detected.isOngoing(),
                rated.hasLastedADay(),
                FaultState.phaseOf(rated) == FaultState.Phase.WITHOUT_TRAFFIC,
                rated.occurrences(),
                rated.occurrences() == 1 ? start : 1000 * rated.first().start());
    }

    /**
     * Returns the new release behind the incident, or null. A release of the service that saw the
     * anomaly is ignored if another service is blamed for it.
     */
    private IncidentReport.Release release(Anomaly cause) {
        CallGraph.Node suspect = fault.suspect(cause.kind());
        boolean isOwn = !suspect.isService() || suspect.name().equals(cause.subject().service());
        return isOwn ? ReleaseFinder.behind(cause, detected.series()).orElse(null) : null;
    }

    /**
     * Describes the consequences of the fault: its other phases, a route that is even slower than
     * the incident's own number says, and the worst anomaly of each other service or dependency,
     * unless it only repeats the cause or its figure, or is an error that whole traces do not
     * confirm.
     */
    private List<String> consequences(IncidentFindings found) throws InterruptedException {
        Anomaly cause = found.cause();
        Map<String, Long> phases = errors.outages();
        phases.remove(found.title());
        List<Long> outages = List.copyOf(phases.values());
        for (DetectedIncident phase : Iterables.skip(detected.phases(), 1)) {
            boolean isNamed =
                    phase.cause() instanceof ErrorAnomaly
                            && outages.stream()
                                    .anyMatch(at -> at >= phase.start() && at < phase.end());
            if (!isNamed && !phase.cause().equals(cause) && errors.isConfirmed(phase.cause())) {
                Anomaly own = phase.fault().inOneRoute(phase.cause(), Anomaly.class);
                phases.merge(wording.consequence(own), own.period().startSecond(), Math::min);
            }
        }
        List<String> lines = new ArrayList<>();
        phases.entrySet().stream()
                .sorted(Map.Entry.comparingByValue())
                .forEach(one -> lines.add(IncidentText.phase(one.getValue(), one.getKey())));
        if (found.measured() instanceof DelayAnomaly delay) {
            fault.slowerThan(delay).map(wording::slowerRoute).ifPresent(lines::add);
        }
        List<Anomaly> others =
                Arrays.stream(Anomaly.Kind.values())
                        .flatMap(one -> fault.worstOfEachSubject(one).stream())
                        .filter(one -> isConsequence(one, cause))
                        .toList();
        Set<CallGraph.Node> told =
                new HashSet<>(List.of(wording.graph().suspectOf(cause.subject())));
        for (Anomaly anomaly : others) {
            CallGraph.Node suspect = wording.graph().suspectOf(anomaly.subject());
            if (lines.size() < MAX_CONSEQUENCES
                    && !told.contains(suspect)
                    && errors.isConfirmed(anomaly)) {
                told.add(suspect);
                Anomaly worst = fault.inOneRoute(anomaly, Anomaly.class);
                if (!wording.figure(worst).equals(wording.figure(found.measured()))) {
                    lines.add(wording.consequence(worst));
                }
            }
        }
        return lines.stream().limit(MAX_CONSEQUENCES).toList();
    }

    private boolean isConsequence(Anomaly anomaly, Anomaly cause) {
        boolean isOwn = anomaly.subject().service().equals(cause.subject().service());
        return detected.kind() != Anomaly.Kind.BLACKOUT
                && (anomaly.isHarmful() || anomaly.kind() == Anomaly.Kind.SILENCE)
                && !(isOwn && anomaly.kind() == cause.kind())
                && !waitsToRetry(anomaly);
    }

    /**
     * The pause before a failed call is repeated has no span, and so looks like slow code. Most of
     * the slow requests must then have made a further call.
     */
    private boolean waitsToRetry(Anomaly anomaly) {
        RouteSeriesKey subject = anomaly.subject();
        if (!(detected.cause() instanceof ErrorAnomaly && anomaly instanceof DelayAnomaly delay)
                || subject.kind() != RouteSeriesKey.Kind.OWN_CODE) {
            return false;
        }
        SeriesSet series = detected.series();
        return series
                .keysOf(subject.service(), key -> key.kind() == RouteSeriesKey.Kind.CALLS)
                .stream()
                .filter(key -> series.isInRoute(key, subject.route()))
                .map(series::of)
                .anyMatch(calls -> 2 * furtherCalls(calls, delay) >= delay.slow().requests());
    }

    private static double furtherCalls(TimeSeries calls, Anomaly delay) {
        RequestSums inside = calls.between(delay.from(), delay.to());
        double usual = calls.between(delay.from() - StepGrid.USUAL, delay.from()).meanCalls();
        return inside.calls() - inside.requests() * Math.max(1, usual);
    }
}
