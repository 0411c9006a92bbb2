package io.tempo.querier.diagnosis.incident;

import io.tempo.core.facts.Deployment;
import io.tempo.core.facts.RouteSeriesKey;
import io.tempo.querier.diagnosis.DiagnosisFilter;
import io.tempo.querier.diagnosis.incident.series.CallGraph;
import io.tempo.querier.diagnosis.incident.series.SeriesSet;
import io.tempo.querier.diagnosis.incident.series.StepGrid;
import io.tempo.querier.diagnosis.incident.series.TimeSeries;

import java.util.ArrayList;
import java.util.Collections;
import java.util.IntSummaryStatistics;
import java.util.List;
import java.util.Set;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A {@link Fault} with its start and end, and the time series in which it was found. Times are Unix
 * seconds.
 *
 * @param end the first second after the fault's last time step; if it is ongoing, the end of the
 *     queried time range
 */
record DetectedIncident(
        Fault fault, SeriesSet series, long start, long end, boolean isOngoing, long rangeEnd) {

    /**
     * If no later requests show that an anomaly is over, it counts as ongoing for this many time
     * steps after its last affected request.
     */
    private static final int UNCERTAIN_STEPS = 2 * StepGrid.SLICE;

    /** An error rate from which requests are failing, however long that has been so. */
    private static final double MOST = 0.5;

    /** This many requests without the fault, after its last affected one, count as a recovery. */
    private static final int RECOVERY_REQUESTS = 5;

    /**
     * Finds the anomalies of one environment.
     *
     * @param skipped the series that are not searched for slowdowns
     * @param arrivedStep all spans before this step have arrived; silences are searched only up to
     *     it
     */
    static ErrorPools.Pooled anomaliesIn(
            SeriesSet series, Set<RouteSeriesKey> skipped, int arrivedStep)
            throws InterruptedException {
        List<Anomaly> anomalies = new ArrayList<>(AnomalyDetector.in(series, skipped));
        anomalies.addAll(
                SilenceDetector.in(series, Math.clamp(arrivedStep, 0, series.grid().steps())));
        return ErrorPools.addTo(anomalies, series);
    }

    /** Finds errors and slowdowns among the traces of a filter, which may stop without a fault. */
    static List<DetectedIncident> inFiltered(SeriesSet series, long rangeEnd)
            throws InterruptedException {

        return of(ErrorPools.addTo(AnomalyDetector.in(series, Set.of()), series), series, rangeEnd);
    }

    /** Groups anomalies into incidents; {@code rangeEnd} is the queried range's last second. */
    static List<DetectedIncident> of(ErrorPools.Pooled found, SeriesSet series, long rangeEnd) {
        return Fault.among(found, series).stream()
                .map(fault -> of(fault, series, rangeEnd))
                .toList();
    }

    private static DetectedIncident of(Fault fault, SeriesSet series, long rangeEnd) {
        StepGrid grid = series.grid();
        Anomaly worst = fault.worst();
        IntSummaryStatistics steps =
                fault.main()
                        .filter(Anomaly::isHarmful)
                        .flatMapToInt(one -> IntStream.of(one.from(), one.to()))
                        .summaryStatistics();
        int from = steps.getMin();
        int to = steps.getMax();
        // A fault covers its first and last step only in part, too little to stand out there.
        TimeSeries strays = newFailures(fault, series, from - 1);
        boolean beginsEarlier = strays.stored(from - 1, from) > 0 && !grid.isCoarse(from - 1);
        long start = grid.second(beginsEarlier ? from - 1 : from);
        long last = grid.second(strays.stored(to, to + 1) > 0 && !grid.isCoarse(to) ? to + 1 : to);
        boolean isOngoing =
                fault.phases().stream().anyMatch(phase -> goesOn(phase, grid, rangeEnd));
        long end = isOngoing ? Math.max(start + 1, rangeEnd) : last;
        boolean isOutage =
                worst instanceof ErrorAnomaly errors
                        && errors.fails()
                        && errors.inside().value() >= MOST;
        // After a day, a change is the new baseline.
        return end - start >= StepGrid.DAY_SECONDS && !isOutage
                ? new DetectedIncident(
                        fault, series, start, start + StepGrid.DAY_SECONDS, false, rangeEnd)
                : new DetectedIncident(fault, series, start, end, isOngoing, rangeEnd);
    }

    /** Adds up a fault's failures, and those of its dependency, that the minutes before lack. */
    private static TimeSeries newFailures(Fault fault, SeriesSet series, int step) {
        Anomaly worst = fault.worst();
        String peer = worst.subject().peer();
        return series.sum(
                series.keys().stream()
                        .filter(key ->
                                worst.kind() == Anomaly.Kind.FAILURES
                                        && key.kind() == RouteSeriesKey.Kind.FAILURES
                                        && (worst.keys().contains(key)
                                                || (!peer.isEmpty() && key.peer().equals(peer)))
                                        && series.of(key).stored(step - StepGrid.SLICE, step) == 0)
                        .toList());
    }

    private static boolean goesOn(Fault phase, StepGrid grid, long rangeEnd) {
        int last =
                phase.main().filter(Anomaly::isHarmful).mapToInt(Anomaly::to).max().orElseThrow();
        long uncertain =
                (long) (UNCERTAIN_STEPS + phase.worst().period().slack()) * grid.stepSeconds();
        return !phase.worst().isOver() && grid.second(last) + uncertain > rangeEnd;
    }

    /** Returns the incidents that the phases of an outage would be; otherwise only this one. */
    List<DetectedIncident> phases() {
        return fault.phases().size() == 1
                ? List.of(this)
                : fault.phases().stream().map(phase -> of(phase, series, rangeEnd)).toList();
    }

    /** Returns the incident of some of the {@link #phases}, which the first of them leads. */
    DetectedIncident withPhases(Stream<DetectedIncident> phases) {
        List<Fault> faults = phases.map(DetectedIncident::fault).distinct().toList();
        return faults.equals(fault.phases()) ? this : of(Fault.of(faults), series, rangeEnd);
    }

    Anomaly.Kind kind() {
        return fault.worst().kind();
    }

    /** Returns the anomaly that gives the incident its title. */
    Anomaly cause() {
        return fault.cause(kind());
    }

    /** Returns the environment of the affected services; "" if they state none, or several. */
    String environment() {
        List<String> all =
                series.deploymentsOf(cause().keys()).stream()
                        .map(Deployment::environment)
                        .distinct()
                        .toList();
        return all.size() == 1 ? all.getFirst() : "";
    }

    /** Limits a TraceQL search to the incident's environment, if its tenant has several. */
    String inEnvironment(String query) {
        return series.environment()
                .map(name ->
                        DiagnosisFilter.of(query, 0, 0)
                                .keptSpans("{ " + Deployment.condition(name) + " }", "")
                                .query())
                .orElse(query);
    }

    /** Returns whether other environments have traces that look like those of this incident. */
    boolean showsElsewhere() {
        if (series.environment().isEmpty() || isSilence()) {
            return false;
        }
        Anomaly cause = cause();
        ToDoubleFunction<SeriesSet> affected;
        if (cause instanceof ErrorAnomaly) {
            // The incident may claim any error of its services, or in calls of their dependencies.
            Set<CallGraph.Node> failing = failing();
            List<RouteSeriesKey> errors =
                    series.ofAllEnvironments().keys().stream()
                            .filter(key ->
                                    key.kind().isError()
                                            && nodesOf(key).anyMatch(failing::contains))
                            .toList();
            int from = series.grid().stepOf(start);
            int to = series.grid().stepOf(end) + 1;
            affected = set -> set.sum(errors).stored(from, to);
        } else {
            affected =
                    set -> set.sumAligned(cause.buckets(), 1).stored(cause.from(), cause.to(), 1);
        }
        return affected.applyAsDouble(series.ofAllEnvironments()) > affected.applyAsDouble(series);
    }

    /** Returns where the errors that the incident counts occur; empty unless it is about errors. */
    private Set<CallGraph.Node> failing() {
        return fault.anomalies().stream()
                .filter(one -> one instanceof ErrorAnomaly && one.kind() == kind())
                .flatMap(one -> nodesOf(one.subject()))
                .collect(Collectors.toSet());
    }

    private static Stream<CallGraph.Node> nodesOf(RouteSeriesKey errors) {
        return Stream.of(
                        CallGraph.service(errors.service()),
                        new CallGraph.Node(errors.peer(), false))
                .filter(node -> node.isService() || !node.name().isEmpty());
    }

    /**
     * Returns whether another incident has errors in one of this one's services or dependencies, at
     * the same time and in the same environment. One that was found among a filter's traces has all
     * environments.
     */
    boolean competesWith(DetectedIncident other) {
        return !equals(other)
                && start < other.end
                && other.start < end
                && (series.environment().isEmpty()
                        || other.series.environment().isEmpty()
                        || series.environment().equals(other.series.environment()))
                && !Collections.disjoint(failing(), other.failing());
    }

    IncidentId id() {
        return idIn(series.environment().orElse(""));
    }

    /**
     * Returns whether an ID has this incident's cause. It may have been made while the tenant had
     * only one environment.
     */
    boolean hasCauseOf(IncidentId id) {
        return id().cause().equals(id.cause()) || idIn("").cause().equals(id.cause());
    }

    /**
     * Returns whether an ID may be that of an incident which is now a part of this one: a phase, or
     * an anomaly that was listed before a worse one explained it.
     */
    boolean succeeds(IncidentId id) {
        return Stream.concat(fault.phases().stream(), fault.anomalies().stream().map(fault::alone))
                .anyMatch(part ->
                        new DetectedIncident(part, series, start, end, isOngoing, rangeEnd)
                                .hasCauseOf(id));
    }

    private IncidentId idIn(String environment) {
        String cause = fault.suspect(kind()).name() + " " + symptom();
        return IncidentId.of(
                start, kind(), environment.isEmpty() ? cause : cause + " " + environment);
    }

    /**
     * Returns the part of the incident's id that tells it from other incidents that blame the same
     * service or dependency. It names the error, what was slow, or the traffic that stopped.
     */
    private String symptom() {
        return switch (cause()) {
            case DelayAnomaly delay -> delay.subject().kind().toString();
            case SilenceAnomaly silence ->
                    silence.isBlackout()
                            ? silence.subject().kind().toString()
                            : fault.silenceName(silence);
            case ErrorAnomaly errors -> {
                // Leave the error out of the id if callers report it: each words an outage
                // differently, and any of them may have the most errors.
                boolean isSeenByCallers =
                        !fault.suspect(kind())
                                .equals(CallGraph.service(errors.subject().service()));
                yield isSeenByCallers && !isFailing() ? "" : fault.errorOf(kind());
            }
        };
    }

    boolean isSilence() {
        return fault.worst() instanceof SilenceAnomaly;
    }

    /**
     * Returns whether most requests have failed for as far back as was read, so that there is no
     * healthy time to compare with.
     */
    boolean isFailing() {
        return fault.main()
                .allMatch(one -> one instanceof ErrorAnomaly errors && !errors.hasBaseline());
    }

    /** Returns whether the incident may continue beyond the time that was read. */
    boolean isCutOff() {
        return isOngoing
                && fault.phases().stream()
                        .anyMatch(
                                one -> one.worst().to() + UNCERTAIN_STEPS >= series.grid().steps());
    }

    /**
     * Returns whether requests show that the fault has ended. They do not if its routes have had no
     * traffic since.
     */
    boolean hasRecovered() {
        return !isOngoing && fault.phases().stream().map(Fault::worst).allMatch(this::hasEnded);
    }

    private boolean hasEnded(Anomaly worst) {
        TimeSeries requests =
                worst instanceof SilenceAnomaly
                        ? series.sum(worst.keys())
                        : series.requestsTo(worst.subject());
        return worst.isOver()
                || requests.stored(worst.to(), series.grid().steps()) >= RECOVERY_REQUESTS;
    }

    /** Returns whether this incident has the culprit of an earlier one, and soon follows it. */
    boolean repeats(DetectedIncident earlier) {
        if (fault.phases().size() > 1) {
            return phases().stream().anyMatch(phase -> phase.repeats(earlier));
        }
        return start <= earlier.end + IncidentFinder.RECURRENCE.toSeconds()
                && kind() == earlier.kind()
                && fault.affectsUsers(fault.worst())
                        == earlier.fault.affectsUsers(earlier.fault.worst())
                && series.environment().equals(earlier.series.environment())
                && (fault.suspect(kind()).equals(earlier.fault.suspect(kind()))
                        || earlier.fault.isAlike(fault));
    }

    /** Returns whether a later incident has the same symptoms, and ends no later than this one. */
    boolean contains(DetectedIncident later) {
        return later.start < end
                && later.end <= end + ChangePointSearch.GAP_SECONDS
                && fault.isAlike(later.fault);
    }

    /**
     * Returns whether the incident overlaps a time range. A stop in traffic that continues after
     * the range counts only if it could have been detected within the range: by then, it must have
     * lasted long enough, and enough requests must be missing.
     */
    boolean isIn(DiagnosisFilter range) {
        int last = series.grid().stepOf(range.endSeconds() + 1);
        return end > range.startSeconds()
                && start <= range.endSeconds()
                && (!(fault.worst() instanceof SilenceAnomaly silence)
                        || last >= silence.to()
                        || (last - silence.from() >= SilenceDetector.LEAST_STEPS
                                && silence.storedMissingBefore(last)
                                        >= SilenceDetector.LEAST_MISSING));
    }
}
