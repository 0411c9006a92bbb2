package io.tempo.querier.diagnosis.incident;

import com.google.common.collect.Multimaps;
import com.google.common.collect.Sets;

import io.tempo.core.counts.CountKey;
import io.tempo.core.facts.RouteSeries;
import io.tempo.core.facts.RouteSeriesAccumulator;
import io.tempo.querier.diagnosis.DiagnosisFilter;
import io.tempo.querier.diagnosis.changes.ChangeAnalyzer;
import io.tempo.querier.diagnosis.changes.ChangeReport;
import io.tempo.querier.diagnosis.incident.IncidentReport.Comparison;
import io.tempo.querier.diagnosis.incident.IncidentReport.Incident;
import io.tempo.querier.diagnosis.incident.series.SeriesSet;
import io.tempo.querier.diagnosis.incident.series.StepGrid;
import io.tempo.querier.diagnosis.traces.DiagnosisSession;
import io.tempo.querier.diagnosis.traces.FilteredTraces;
import io.tempo.querier.facts.ReportNumbers;
import io.tempo.querier.facts.plan.IncidentLimits;
import io.tempo.querier.facts.plan.ReadBudget;
import io.tempo.querier.facts.plan.SampleLimit;
import io.tempo.querier.facts.scan.ReadWindow;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * Finds the incidents in the time range of a {@link DiagnosisFilter}. It detects anomalies in the
 * time series of routes, groups them into faults, and describes each fault. Methods block, and fail
 * in the same ways as those of {@link DiagnosisSession}.
 */
public final class IncidentFinder {

    /** A fault that returns within this time is listed again, but counts as the same. */
    public static final Duration RECURRENCE = Duration.ofMinutes(15);

    /** Steps that are longer still would dilute an outage of five minutes too much. */
    private static final int MAX_LENGTHENING = 3;

    /**
     * How many steps after the range are read to see whether an incident has ended. The second
     * number applies if the first was not enough.
     */
    private static final List<Integer> STEPS_AFTER =
            List.of(3 * StepGrid.SLICE, 6 * StepGrid.USUAL);

    /**
     * Spans of the last seconds may not have arrived yet, so their absence does not show that a
     * service has stopped. SDKs export every five seconds, and collectors add their own delay.
     */
    private static final long ARRIVAL_SECONDS = 15;

    /**
     * An incident's id contains its start, and the estimated start can move while the incident goes
     * on. An old id, as in the link of an alert, still finds the incident if the start has moved
     * later by up to this many seconds.
     */
    private static final long MOVED_SECONDS = 600;

    private static final Comparator<RatedIncident> WORST_FIRST =
            Comparator.comparing(RatedIncident::severity)
                    .reversed()
                    .thenComparing(one -> !one.detected().isOngoing())
                    .thenComparing(one -> one.detected().kind())
                    .thenComparingDouble(one -> -one.detected().fault().worst().harm());

    private static final Comparator<RatedIncident> AS_LISTED =
            Comparator.comparingLong((RatedIncident one) ->
                            one.detected().isOngoing() ? Long.MIN_VALUE : -one.detected().end())
                    .thenComparing(WORST_FIRST);

    private final DiagnosisSession session;
    private final DiagnosisFilter filter;

    /** See {@link #findQuickly}. */
    private final boolean isQuick;

    private final int stepSeconds;
    private final long rangeEnd;
    private final SeriesReader reader;

    private final IncidentLimits limits;
    private final ErrorCountCache latest = new ErrorCountCache();

    /** All detected incidents, including those that ended before the queried range. */
    private final List<DetectedIncident> detections = new ArrayList<>();

    private final Set<String> warnings = new LinkedHashSet<>();

    /**
     * The incidents that concern the user's filter because a service whose traces used to match it
     * has stopped sending spans. They are reported even if none of their own traces matches the
     * filter.
     */
    private final Set<DetectedIncident> silencing = new HashSet<>();

    /** The traces that the filter selects; null without a filter, or if they are too many. */
    private FilteredTraces filtered;

    /** The jobs that had run before the first incident was described. */
    private int jobsOfDetection;

    /** The incidents of errors so far that were counted in a sample of their blocks. */
    private int sampled;

    /** Optional content of a report, which takes further queries. */
    public enum Detail {
        /**
         * The attribute values that the slow or failed calls share, for the first three incidents.
         */
        ATTRIBUTES,
        /** The comparison of the first incident with the time before. */
        CHANGES,
        /** The figure of each incident over time. */
        CHART,
        /** Placeholders instead of the IDs, numbers and addresses in error messages. */
        MASKED_MESSAGE
    }

    private IncidentFinder(DiagnosisSession session, DiagnosisFilter filter, boolean isQuick)
            throws InterruptedException {
        this.isQuick = isQuick;
        this.session = session;
        this.filter = filter;
        int step = StepGrid.stepFor(filter.seconds());
        limits =
                session.decide((planner, all) ->
                        planner.incidents(all, filter.window(), step > RouteSeries.STEP_SECONDS));
        rangeEnd =
                Math.clamp(
                        session.now().getEpochSecond(), filter.startSeconds(), filter.endSeconds());
        stepSeconds = limits.isLong() ? fittingStep(StepGrid.summedStepFor(step)) : step;
        reader = new SeriesReader(session, stepSeconds, rangeEnd);
        findInAllTraces();
        if (!filter.isEverything()) {
            findInFilteredTraces();
        }
    }

    /**
     * Lengthens the step of a long range if its series would not fit into memory, judging by its
     * last hour. Otherwise rare routes and errors would be merged, which also takes long.
     */
    private int fittingStep(int step) throws InterruptedException {
        long probed = Math.ceilDiv(3_600, step);
        long end = rangeEnd / step * step;
        RouteSeriesAccumulator probe =
                session.routes(
                        DiagnosisFilter.of(
                                "", Math.max(0, end - probed * step), Math.max(0, end - 1)),
                        step);
        double cells =
                (double) probe.sum().cellCount()
                        / (double) probed
                        * ((double) filter.seconds() / step + 2 * StepGrid.USUAL);
        int factor =
                (int) Math.clamp(Math.ceil(cells / (double) probe.capacity()), 1, MAX_LENGTHENING);
        return step * factor;
    }

    /**
     * Returns the incidents that overlap the filter's time range and affected a request that its
     * filter selects.
     */
    public static IncidentReport find(
            DiagnosisSession session, DiagnosisFilter filter, Set<Detail> details)
            throws InterruptedException {
        IncidentFinder all = new IncidentFinder(session, filter, false);
        return all.report(all.rated(one -> one.isIn(filter)), details);
    }

    /**
     * As {@link #find}, for a UI page that also counts the requests of the range. It shares the
     * join of split traces with that count, and its comparison has no attributes. The traces of a
     * broad filter are searched in a sample, which the report says in a warning.
     */
    public static IncidentReport findQuickly(
            DiagnosisSession session, DiagnosisFilter filter, Set<Detail> details)
            throws InterruptedException {
        IncidentFinder all = new IncidentFinder(session, filter, true);
        return all.report(all.rated(one -> one.isIn(filter)), details);
    }

    /**
     * Returns a report with the incident that has the given id, or an empty report. The start of an
     * ongoing incident may still move, so the nearest incident with the same cause is taken, or
     * else the one of which it has become a part.
     *
     * @param query the TraceQL search with which the incident was listed
     */
    public static IncidentReport withId(
            DiagnosisSession session, String query, IncidentId id, Set<Detail> details)
            throws InterruptedException {
        long hour = StepGrid.HOUR_SECONDS;
        long start = Math.max(0, id.second() - hour / 4);
        IncidentFinder all =
                new IncidentFinder(session, DiagnosisFilter.of(query, start, start + hour), false);
        Optional<RatedIncident> found = all.nearest(id, _ -> MOVED_SECONDS);
        long last =
                Math.min(session.now().getEpochSecond(), id.second() + StepGrid.DAY_SECONDS + hour);
        if (all.rangeEnd < last && found.map(one -> one.detected().isOngoing()).orElse(true)) {
            // The incident outlasts the hour that was searched, or crept in too slowly to show in
            // it. Search up to the present; from its start if that allows ten-second steps.
            boolean isRecent = last - start <= 6 * hour;
            IncidentFinder later =
                    new IncidentFinder(
                            session,
                            DiagnosisFilter.of(query, isRecent ? start : last - hour / 4, last),
                            false);
            Optional<RatedIncident> whole =
                    later.nearest(
                            id, one -> Math.max(MOVED_SECONDS, (one.end() - one.start()) / 2));
            if (whole.isPresent()) {
                return later.report(List.of(whole.get()), details);
            }
        }
        return all.report(found.stream().toList(), details);
    }

    private Optional<RatedIncident> nearest(
            IncidentId id, ToLongFunction<DetectedIncident> movedSeconds)
            throws InterruptedException {
        return rated(one ->
                        one.start() - movedSeconds.applyAsLong(one) <= id.second()
                                && id.second() <= one.end()
                                && (one.hasCauseOf(id) || one.succeeds(id)))
                .stream()
                .min(
                        Comparator.comparing((RatedIncident one) -> !one.detected().hasCauseOf(id))
                                .thenComparingLong(
                                        one -> Math.abs(one.detected().start() - id.second())));
    }

    /**
     * Returns the state of each fault that shows in the filter's time range, or that has had no
     * requests since it last showed. The worst come first.
     *
     * @param described only faults with at least this severity are described, with masked messages
     */
    public static List<FaultState> states(
            DiagnosisSession session, DiagnosisFilter filter, Severity described)
            throws InterruptedException {
        IncidentFinder all = new IncidentFinder(session, filter, false);
        List<RatedIncident> found =
                new ArrayList<>(all.rated(one -> one.isIn(filter) || !one.hasRecovered()));
        found.sort(WORST_FIRST);
        List<RatedIncident> wanted =
                found.stream().filter(one -> one.severity().isAtLeast(described)).toList();
        Map<RatedIncident, Optional<Incident>> incidents =
                all.describe(wanted, Set.of(Detail.MASKED_MESSAGE));
        List<FaultState> states = new ArrayList<>();
        for (RatedIncident one : Sets.union(new LinkedHashSet<>(found), incidents.keySet())) {
            Optional<Incident> incident = incidents.getOrDefault(one, Optional.empty());
            // Leave out those that whole traces do not confirm.
            if (incident.isPresent() || !incidents.containsKey(one)) {
                String namespace =
                        one.severity().isAtLeast(described)
                                ? AffectedNamespace.of(one.first(), session)
                                : "";
                states.add(FaultState.of(one, namespace, incident));
            }
        }
        return states;
    }

    private List<RatedIncident> rated(Predicate<DetectedIncident> wanted)
            throws InterruptedException {
        return RatedIncident.of(detections, wanted, reader::historyBefore);
    }

    private void findInAllTraces() throws InterruptedException {
        long now = session.now().getEpochSecond();
        for (int after : STEPS_AFTER) {
            long horizon = horizonAfter((long) after * stepSeconds);
            long arrived = Math.min(horizon + 1, now - ARRIVAL_SECONDS);
            detections.clear();
            detections.addAll(reader.detect(gridUpTo(horizon), arrived, limits.isLong()));
            if (reader.skipsSeries()) {
                warnings.add(
                        session.limited(
                                "In this long time range, only the routes and dependencies with the"
                                    + " longest waits were searched for slowdowns. Choose a shorter"
                                    + " time to see all."));
            }
            if (horizon >= now - SeriesReader.RECENT_SECONDS
                    || detections.stream().noneMatch(one -> one.isIn(filter) && one.isCutOff())) {
                break;
            }
        }
    }

    /**
     * Returns the last second to read in order to look {@code seconds} beyond the range, without
     * entering the most recent minute.
     */
    private long horizonAfter(long seconds) {
        return Math.max(
                rangeEnd,
                Math.min(
                        rangeEnd + seconds,
                        session.now().getEpochSecond() - SeriesReader.RECENT_SECONDS));
    }

    private StepGrid gridUpTo(long horizon) {
        return StepGrid.lookingBack(filter.startSeconds(), horizon, stepSeconds);
    }

    /**
     * Adds the incidents that affect so few requests that they stand out only among the filter's
     * traces.
     */
    private void findInFilteredTraces() throws InterruptedException {
        long start = filter.startSeconds();
        long wholeBack = start - gridUpTo(start).fineSecond();
        long enough = Math.min(filter.seconds(), (long) StepGrid.USUAL * stepSeconds);
        long back =
                session.decide((planner, all) -> planner.lookBack(all, start, wholeBack, enough));
        long end =
                horizonAfter(back == wholeBack ? (long) STEPS_AFTER.getFirst() * stepSeconds : 0);
        DiagnosisFilter time = filter.during(start - back, end);
        FilteredTraces filteredTraces = FilteredTraces.of(session, time, time.seconds());
        filteredTraces = isQuick ? filteredTraces : filteredTraces.unlimited();
        if (filteredTraces.marked().hasGaps() || reader.isOverfull()) {
            // The series of a sample of blocks have gaps, in which nothing can be detected.
            warnings.add(
                    session.limited(
                            "The time range has too many traces to find incidents that stand out"
                                    + " only among those of the query. Choose a shorter time to see"
                                    + " all."));
            return;
        }
        filtered = filteredTraces;
        warnings.addAll(filtered.warnings());
        // Number the steps as in the search of all traces, so that the anomalies of both can be
        // compared.
        StepGrid grid = gridUpTo(end);
        Optional<SeriesSet> sample = isQuick ? uneventfulSample(grid) : Optional.empty();
        filtered = sample.isPresent() ? filtered : filtered.unlimited();
        SeriesSet series =
                sample.isPresent() ? sample.get() : reader.of(grid, filtered.routes(stepSeconds));
        detections.removeIf(one -> isFiltered(one) && !mayConcernFilter(one, series));
        if (sample.isEmpty()) {
            detections.addAll(newIn(series));
        }
    }

    /**
     * Returns the series of a sample of the filter's traces, if these are many and the sample shows
     * no further incident. One that it shows is searched for again in all traces, so no figure
     * comes from the sample.
     */
    private Optional<SeriesSet> uneventfulSample(StepGrid grid) throws InterruptedException {
        // A sample cannot show that the filter's traces never used a silent service. That also
        // matters for a silence before the range, which a baseline must avoid.
        if (detections.stream().anyMatch(one -> isFiltered(one) && hasSilence(one))) {
            return Optional.empty();
        }
        ReadWindow all = filtered.selectedTraces().window();
        double matches = filtered.unsplitTraces();
        ReadWindow sample = session.decide((planner, _) -> planner.routeSample(all, matches));
        if (sample.equals(all)) {
            return Optional.empty();
        }
        SeriesSet series = reader.of(grid, filtered.routes(stepSeconds, sample));
        if (!newIn(series).isEmpty()) {
            return Optional.empty();
        }
        warnings.add(
                session.estimated(
                        "Incidents that stand out only among the query's traces were searched for in %s of them, so a small one may be missing. The list of incidents searches all."
                                .formatted(ReportNumbers.percent(sample.share()))));
        return Optional.of(series);
    }

    /** Returns the incidents in the filter's series that the search of all traces has missed. */
    private List<DetectedIncident> newIn(SeriesSet ofFilter) throws InterruptedException {
        // With a filter such as { status = error }, all selected requests fail at all times.
        // That is no incident, so skip those without a healthy time before them.
        return DetectedIncident.inFiltered(ofFilter, rangeEnd).stream()
                .filter(one -> !one.isFailing())
                .filter(one ->
                        detections.stream().noneMatch(known -> known.fault().covers(one.fault())))
                .toList();
    }

    /** Returns whether {@link #filtered} has the filter's traces from the start of an incident. */
    private boolean isFiltered(DetectedIncident detected) {
        return filtered != null && detected.start() >= filtered.filter().startSeconds();
    }

    /**
     * Returns false for a silence of services that the filter's traces did not use before it, and
     * notes the incidents that belong in {@link #silencing}.
     */
    private boolean mayConcernFilter(DetectedIncident detected, SeriesSet ofFilter) {
        if (silencesOf(detected).anyMatch(silence -> hadRequests(ofFilter, silence))) {
            silencing.add(detected);
        }
        return !detected.isSilence() || hadRequests(ofFilter, detected.fault().worst());
    }

    /** As the other {@code mayConcernFilter}, by a sample of the filter's traces before it. */
    private boolean mayConcernFilter(DetectedIncident detected) throws InterruptedException {
        if (!hasSilence(detected)) {
            return true;
        }
        DiagnosisFilter before =
                filter.during(detected.start(), detected.start())
                        .before((long) StepGrid.SLICE * stepSeconds);

        FilteredTraces sample =
                FilteredTraces.of(session, before, ReadBudget.SMALL_SAMPLE, before.seconds());
        return mayConcernFilter(
                detected, reader.of(detected.series().grid(), sample.routes(stepSeconds)));
    }

    private static boolean hasSilence(DetectedIncident detected) {
        return silencesOf(detected).findAny().isPresent();
    }

    private static Stream<Anomaly> silencesOf(DetectedIncident detected) {
        return detected.fault().anomalies().stream()
                .filter(anomaly -> anomaly.kind() == Anomaly.Kind.SILENCE);
    }

    private static boolean hadRequests(SeriesSet series, Anomaly silence) {
        return series.sum(silence.keys()).stored(silence.from() - StepGrid.USUAL, silence.from())
                > 0;
    }

    private IncidentReport report(List<RatedIncident> found, Set<Detail> details)
            throws InterruptedException {
        Map<RatedIncident, Optional<Incident>> described =
                describe(found.stream().sorted(WORST_FIRST).toList(), details);
        if (described.size() < found.size()) {
            warnings.add(
                    session.limited(
                            "These are the worst %d of %d incidents. Choose a shorter time to see all."
                                    .formatted(described.size(), found.size())));
        }
        List<RatedIncident> listed =
                described.keySet().stream()
                        .filter(one -> described.get(one).isPresent())
                        .sorted(AS_LISTED)
                        .toList();
        List<Incident> incidents =
                listed.stream().map(one -> described.get(one).orElseThrow()).toList();
        Comparison first = incidents.isEmpty() ? null : incidents.getFirst().compared();
        ChangeReport changes =
                details.contains(Detail.CHANGES) && first != null
                        ? compare(first, listed.getFirst().detected(), found.size())
                        : null;
        return new IncidentReport(incidents, 1000L * stepSeconds, changes, List.copyOf(warnings));
    }

    /**
     * Describes incidents in the given order, until the request's jobs are used up. The result is
     * empty for an incident that affected none of the queried traces.
     */
    private Map<RatedIncident, Optional<Incident>> describe(
            List<RatedIncident> worstFirst, Set<Detail> details) throws InterruptedException {
        jobsOfDetection = session.queries().jobs();
        List<RatedIncident> chosen = worstFirst.stream().limit(ReadBudget.MAX_INCIDENTS).toList();
        List<RatedIncident> withAttributes =
                chosen.stream()
                        .sorted(AS_LISTED)
                        .limit(ReadBudget.INCIDENTS_WITH_ATTRIBUTES)
                        .toList();
        Set<Detail> others = Sets.difference(details, Set.of(Detail.ATTRIBUTES));
        Map<RatedIncident, Optional<Incident>> described = new LinkedHashMap<>();
        Deque<RatedIncident> open =
                new ArrayDeque<>(limits.isLarge() ? chosen : simultaneousTogether(chosen));
        while (!open.isEmpty() && limits.allowsMore(jobsOfDescribing(), sampled)) {
            RatedIncident one = open.pop();
            described.put(
                    one,
                    session.releasing(() ->
                            describe(
                                    one,
                                    limitOf(one.detected(), chosen.size()),
                                    withAttributes.contains(one) ? details : others)));
            List<DetectedIncident> phases = one.detected().phases();
            if (described.get(one).isEmpty() && phases.size() > 1) {
                // The other phases may be real, or concern the query, although the worst does not.
                DetectedIncident rest = one.detected().withPhases(phases.stream().skip(1));
                RatedIncident.of(List.of(rest), _ -> true, reader::historyBefore)
                        .forEach(open::push);
            }
        }
        return described;
    }

    /**
     * Moves each incident up to the first one of the same time, for {@link ErrorCountCache}. It
     * never passes one of a higher severity or another kind, for which no jobs might be left.
     */
    private static Collection<RatedIncident> simultaneousTogether(List<RatedIncident> incidents) {
        return Multimaps.index(
                        incidents,
                        one ->
                                List.of(
                                        one.severity(),
                                        one.detected().kind(),
                                        one.detected().start(),
                                        one.detected().end()))
                .values();
    }

    private int jobsOfDescribing() {
        return session.queries().jobs() - jobsOfDetection;
    }

    private SampleLimit limitOf(DetectedIncident detected, int incidents) {
        return limits.sampleOf(detected.end() - detected.start(), incidents, jobsOfDescribing())
                .focusedOn(errorsOf(List.of(detected.cause())));
    }

    private static Predicate<CountKey> errorsOf(Collection<Anomaly> anomalies) {
        return error ->
                anomalies.stream()
                        .anyMatch(one -> one instanceof ErrorAnomaly own && own.mayBeOf(error));
    }

    private Optional<Incident> describe(RatedIncident rated, SampleLimit limit, Set<Detail> details)
            throws InterruptedException {
        DetectedIncident one = rated.detected();
        if (!filter.isEverything() && !isFiltered(one) && !mayConcernFilter(one)) {
            return Optional.empty();
        }
        Comparison times =
                one.isFailing() ? null : ComparedTimeRanges.of(one, detections, this::isTooLong);
        Optional<Incident> incident =
                new IncidentDescriber(rated, fewestTracesOf(one, limit), latest, details)
                        .incident(times, filter.isEverything());
        if (incident.isEmpty() && silencing.contains(one)) {
            // A service that is down has no spans in the requests that fail because of it, so the
            // filter misses them. Use all traces instead.
            FilteredTraces all = tracesOf(one, filter.everything(), limit);
            return new IncidentDescriber(rated, all, latest, details).incident(times, true);
        }
        return incident;
    }

    /**
     * Returns whether a baseline has more traces than a comparison needs. A filter may select few
     * of them, and of a long range only some blocks are read anyway.
     */
    private boolean isTooLong(long start, long end) throws InterruptedException {
        return filter.isEverything()
                && !limits.isLong()
                && session.decide(
                        (planner, all) -> planner.exceedsBaseline(all, ReadWindow.of(start, end)));
    }

    /**
     * Returns the traces of the queried range if a part of it is best counted with their join. That
     * is only for an ongoing incident: how split traces are judged depends on the size of the join,
     * and an ended incident must have the same figures in every range.
     */
    private Optional<FilteredTraces> pageFor(
            DetectedIncident detected, SampleLimit limit, long start) throws InterruptedException {
        if (!isQuick
                || !filter.isEverything()
                || !detected.isOngoing()
                || limit.isForced()
                || start < filter.startSeconds()) {
            return Optional.empty();
        }
        return FilteredTraces.ofPage(session, filter);
    }

    /**
     * Returns the traces in the time of an incident that match the query of {@code traces}. If
     * requests have failed for as far back as was read and still do, only the queried range is
     * counted.
     */
    private FilteredTraces tracesOf(
            DetectedIncident detected, DiagnosisFilter traces, SampleLimit limit)
            throws InterruptedException {
        long start =
                detected.isFailing() && detected.isOngoing()
                        ? Math.max(detected.start(), filter.startSeconds())
                        : detected.start();
        long end = detected.isOngoing() ? detected.end() : detected.end() - 1;
        DiagnosisFilter time = traces.during(start, Math.max(start, end));
        // A filter makes counting slower, so the environment is tested only where it matters.
        boolean testsEnvironment =
                (time.isEverything() || detected.cause() instanceof ErrorAnomaly)
                        && detected.showsElsewhere();
        if (isFiltered(detected)
                && !traces.isEverything()
                && !detected.isSilence()
                && !testsEnvironment) {
            return filtered.during(time.startSeconds(), time.endSeconds(), CountKey.Kind.ERROR);
        }
        DiagnosisFilter own =
                testsEnvironment ? time.withQuery(detected.inEnvironment(time.query())) : time;
        Optional<FilteredTraces> page =
                own.isEverything() && detected.cause() instanceof ErrorAnomaly
                        ? pageFor(detected, limit, start)
                        : Optional.empty();
        return page.isPresent()
                ? page.get().during(start, time.endSeconds(), CountKey.Kind.ERROR)
                : FilteredTraces.of(session, own, limit, time.seconds(), CountKey.Kind.ERROR);
    }

    /** As {@link #tracesOf}, but errors are read from as few blocks as show them all. */
    private FilteredTraces fewestTracesOf(DetectedIncident detected, SampleLimit limit)
            throws InterruptedException {
        if (!(detected.cause() instanceof ErrorAnomaly) || limit.neighbours() > 0) {
            return tracesOf(detected, filter, limit);
        }
        Predicate<CountKey> needed = errorsOf(detected.fault().anomalies());
        FilteredTraces least = tracesOf(detected, filter, limit.needing(needed));
        if (!least.marked().mayMissKnownErrors()) {
            return least;
        }
        sampled++;
        // The errors for which a block was drawn may lie outside the incident's time.
        return least.missesAny(needed) ? tracesOf(detected, filter, limit) : least;
    }

    private ChangeReport compare(Comparison times, DetectedIncident detected, int incidents)
            throws InterruptedException {
        DiagnosisFilter current = filter.during(times.start(), times.end());
        DiagnosisFilter baseline = filter.during(times.baselineStart(), times.baselineEnd());
        SampleLimit limit = limitOf(detected, incidents);
        Optional<FilteredTraces> all =
                isFiltered(detected)
                        ? Optional.of(filtered)
                        : pageFor(detected, limit, times.start());
        ChangeAnalyzer changes =
                all.isPresent()
                        ? ChangeAnalyzer.within(all.get(), current, baseline)
                        : ChangeAnalyzer.between(session, current, baseline, limit);
        return isQuick ? changes.quickReport() : changes.report(false, true);
    }
}
