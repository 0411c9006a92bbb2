package io.tempo.querier.diagnosis.incident;

import io.tempo.core.counts.Stratum;
import io.tempo.core.index.tracerows.RouteSeries;
import io.tempo.core.index.tracerows.SeriesKey;
import io.tempo.core.index.tracerows.SeriesList;
import io.tempo.querier.diagnosis.Selection;
import io.tempo.querier.diagnosis.changes.ChangeReport;
import io.tempo.querier.diagnosis.changes.Changes;
import io.tempo.querier.diagnosis.incident.IncidentReport.Comparison;
import io.tempo.querier.diagnosis.incident.IncidentReport.Incident;
import io.tempo.querier.diagnosis.population.DiagnosisSession;
import io.tempo.querier.diagnosis.population.Population;
import io.tempo.querier.diagnosis.population.SampleLimit;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Finds the incidents in the time range of a {@link Selection}. It detects anomalies in the time
 * series of routes, groups them into faults, and describes each fault. Methods block, and fail in
 * the same ways as those of {@link DiagnosisSession}.
 */
public final class Incidents {

    /**
     * The most incidents in a report, since describing each one reads the summaries of all traces
     * in its time.
     */
    private static final int MAX_INCIDENTS = 50;

    /**
     * In a long range, no further incident is described once the request has run this many jobs.
     * The rest of its 500 is for the last of them, and for comparing the first with its baseline.
     */
    private static final int MAX_JOBS_OF_LONG_RANGE = 280;

    /** Steps that are longer still would dilute an outage of five minutes too much. */
    private static final int MAX_LENGTHENING = 3;

    /** In a long range, each incident is described from this many blocks of its time. */
    private static final int BLOCKS_OF_LONG_RANGE = 4;

    /** With more incidents in a long range, no jobs are spent on completing split traces. */
    private static final int MAX_WITH_NEIGHBOURS = 6;

    /**
     * Attributes are compared only for this many incidents, since that requires reading their
     * traces.
     */
    private static final int WITH_ATTRIBUTES = 3;

    /**
     * How many time steps before the range are read. With steps of ten seconds, this is an hour to
     * compare with, and another hour to find the start of an incident that is already under way.
     */
    private static final int STEPS_BEFORE = 2 * TimeGrid.USUAL;

    /**
     * How many steps after the range are read to see whether an incident has ended. The second
     * number applies if the first was not enough.
     */
    private static final List<Integer> STEPS_AFTER =
            List.of(3 * TimeGrid.SLICE, 6 * TimeGrid.USUAL);

    /**
     * The spans of the last minute are costly to read, so they are read only if the queried range
     * itself includes them.
     */
    private static final long RECENT_SECONDS = 60;

    /**
     * Spans of the last seconds may not have arrived yet, so their absence does not show that a
     * service has stopped. SDKs export every five seconds, and collectors add their own delay.
     */
    private static final long ARRIVAL_SECONDS = 15;

    /**
     * A query with a filter cannot use the time series that blocks have stored, and must count
     * traces. It looks back less far if the time before the range has more traces than this.
     */
    private static final double FILTERED_TRACES = 1_000_000;

    /**
     * An incident's id contains its start, and the estimated start can move while the incident goes
     * on. An old id, as in the link of an alert, still finds the incident if the start has moved
     * later by up to this many seconds.
     */
    private static final long MOVED_SECONDS = 600;

    private static final long DAY_SECONDS = 86_400;

    /**
     * An incident is preferably compared with at least this many time steps before it. A longer
     * incident is compared with a time of its own length, up to {@link TimeGrid#USUAL} steps.
     */
    private static final int BASELINE_STEPS = 4 * TimeGrid.SLICE;

    private static final int LEAST_BASELINE_STEPS = 6;

    private static final Comparator<DetectedIncident> WORST_FIRST =
            Comparator.comparing(DetectedIncident::kind)
                    .thenComparingDouble(one -> -one.fault().worst().harm());

    private static final Comparator<DetectedIncident> AS_LISTED =
            Comparator.comparingLong(
                            (DetectedIncident one) -> one.isOngoing() ? Long.MIN_VALUE : -one.end())
                    .thenComparing(WORST_FIRST);

    private final DiagnosisSession session;
    private final Selection selection;
    private final int stepSeconds;
    private final long rangeEnd;

    /** Whether the range has more than six hours, and too many blocks to run a job for each. */
    private final boolean isLong;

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
    private Population filtered;

    /** Optional content of a report, which takes further queries. */
    public enum Detail {
        /**
         * The attribute values that the slow or failed calls share, for the first three incidents.
         */
        ATTRIBUTES,
        /** The comparison of the first incident with the time before. */
        CHANGES
    }

    private Incidents(DiagnosisSession session, Selection selection) throws InterruptedException {
        this.session = session;
        this.selection = selection;
        int step = TimeGrid.stepFor(selection.seconds());
        isLong = step > RouteSeries.STEP_SECONDS && session.isLong(selection);
        rangeEnd =
                Math.clamp(
                        session.now().getEpochSecond(),
                        selection.startSeconds(),
                        selection.endSeconds());
        stepSeconds = isLong ? fittingStep(TimeGrid.summedStepFor(step)) : step;
        findInAllTraces();
        if (!selection.isEverything()) {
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
        SeriesList probe =
                session.routes(
                        Selection.of("", Math.max(0, end - probed * step), Math.max(0, end - 1)),
                        step);
        double cells =
                (double) probe.sum().cellCount()
                        / (double) probed
                        * ((double) selection.seconds() / step + STEPS_BEFORE);
        int factor =
                (int) Math.clamp(Math.ceil(cells / (double) probe.capacity()), 1, MAX_LENGTHENING);
        return step * factor;
    }

    /**
     * Returns the incidents that overlap the selection's time range and affected a request that its
     * filter selects.
     */
    public static IncidentReport find(
            DiagnosisSession session, Selection selection, Set<Detail> details)
            throws InterruptedException {
        Incidents all = new Incidents(session, selection);
        return all.report(all.inRange(), details);
    }

    /**
     * Returns a report with the incident that has the given id, or an empty report. The start of an
     * ongoing incident may still move, so the nearest incident with the same cause is taken.
     *
     * @param query the TraceQL search with which the incident was listed
     */
    public static IncidentReport withId(
            DiagnosisSession session, String query, IncidentId id, Set<Detail> details)
            throws InterruptedException {
        long hour = (long) TimeGrid.USUAL * RouteSeries.STEP_SECONDS;
        long start = Math.max(0, id.second() - hour / 4);
        Incidents all = new Incidents(session, Selection.of(query, start, start + hour));
        Optional<DetectedIncident> found = all.nearest(id);
        if (found.filter(DetectedIncident::isOngoing).isPresent()
                && all.rangeEnd < session.now().getEpochSecond()) {
            // The incident outlasts the hour that was searched. Search six hours, the longest range
            // that still has ten-second steps, so that its counts reach as close to the present as
            // possible.
            all = new Incidents(session, Selection.of(query, start, start + 6 * hour));
            found = all.nearest(id);
        }
        return all.report(found.stream().toList(), details);
    }

    private Optional<DetectedIncident> nearest(IncidentId id) throws InterruptedException {
        return inRange().stream()
                .filter(one -> one.id().cause().equals(id.cause()))
                .filter(
                        one ->
                                one.start() - MOVED_SECONDS <= id.second()
                                        && id.second() <= one.end())
                .min(Comparator.comparingLong(one -> Math.abs(one.start() - id.second())));
    }

    private void findInAllTraces() throws InterruptedException {
        long now = session.now().getEpochSecond();
        for (int after : STEPS_AFTER) {
            long horizon = horizonAfter((long) after * stepSeconds);
            TimeGrid grid = gridUpTo(horizon);
            SeriesSet series = allSeries(grid);
            Set<SeriesKey> skipped = isLong ? SlowestSeries.beyondLimit(series) : Set.of();
            if (!skipped.isEmpty()) {
                warnings.add(
                        "In this long time range, only the routes and dependencies with the longest"
                                + " waits were searched for slowdowns. Choose a shorter time to see"
                                + " all.");
            }
            List<Anomaly> anomalies = AnomalyDetector.in(series, skipped);
            int arrived = grid.stepOf(Math.min(horizon + 1, now - ARRIVAL_SECONDS));
            CallGraph graph = new CallGraph(series);
            anomalies.addAll(
                    SilenceDetector.in(series, graph, Math.clamp(arrived, 0, grid.steps())));
            detections.clear();
            Fault.among(anomalies, graph)
                    .forEach(fault -> detections.add(DetectedIncident.of(fault, series, rangeEnd)));
            if (horizon >= now - RECENT_SECONDS
                    || detections.stream()
                            .noneMatch(one -> one.isIn(selection) && one.isCutOff())) {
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
                Math.min(rangeEnd + seconds, session.now().getEpochSecond() - RECENT_SECONDS));
    }

    private TimeGrid gridUpTo(long horizon) {
        long start = selection.startSeconds() - (long) STEPS_BEFORE * stepSeconds;
        return TimeGrid.covering(start, horizon, stepSeconds);
    }

    private SeriesSet allSeries(TimeGrid grid) throws InterruptedException {
        long last =
                Math.min(
                        grid.second(grid.steps()) - 1,
                        Math.max(rangeEnd, session.now().getEpochSecond() - RECENT_SECONDS));
        return new SeriesSet(
                grid,
                session.routes(
                        Selection.of("", grid.firstSecond(), Math.max(grid.firstSecond(), last)),
                        grid.stepSeconds()),
                session::holdJoin);
    }

    /**
     * Adds the incidents that affect so few requests that they stand out only among the filter's
     * traces.
     */
    private void findInFilteredTraces() throws InterruptedException {

        long start = selection.startSeconds();
        long back = (long) STEPS_BEFORE * stepSeconds;
        while (back > Math.min(selection.seconds(), (long) TimeGrid.USUAL * stepSeconds)
                && session.tracesIn(selection.during(start - back, start)) > FILTERED_TRACES) {
            back /= 2;
        }
        long after =
                back == (long) STEPS_BEFORE * stepSeconds
                        ? (long) STEPS_AFTER.getFirst() * stepSeconds
                        : 0;
        long end = horizonAfter(after);
        TimeGrid grid = TimeGrid.covering(start - back, end, stepSeconds);
        Selection time =
                selection.during(Math.max(0, after > 0 ? grid.firstSecond() : start - back), end);
        Population population = Population.of(session, time, time.seconds());
        if (population.range().isSampled()) {
            // The series of a sample of blocks have gaps, in which nothing can be detected.
            warnings.add(
                    "The time range has too many traces to find incidents that stand out only among"
                            + " those of the query. Choose a shorter time to see all.");
            return;
        }
        filtered = population;
        // Number the steps as in the search of all traces, so that the anomalies of both can be
        // compared.
        TimeGrid shared = gridUpTo(end);
        SeriesSet series = new SeriesSet(shared, filtered.routes(stepSeconds), session::holdJoin);
        warnings.addAll(filtered.warnings());
        detections.removeIf(one -> !mayConcernFilter(one, series));
        List<DetectedIncident> known = List.copyOf(detections);
        for (Fault fault : Fault.among(AnomalyDetector.in(series), new CallGraph(series))) {
            DetectedIncident detected = DetectedIncident.of(fault, series, rangeEnd);
            // With a filter such as { status = error }, all selected requests fail at all times.
            // That is no incident, so skip those without a healthy time before them.
            if (!detected.isFailing()
                    && known.stream().noneMatch(one -> one.fault().covers(fault))) {
                detections.add(detected);
            }
        }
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
        if (silencesOf(detected).findAny().isEmpty()) {
            return true;
        }
        Selection before =
                selection
                        .during(detected.start(), detected.start())
                        .before((long) TimeGrid.SLICE * stepSeconds);
        SampleLimit limit = new SampleLimit(BLOCKS_OF_LONG_RANGE, 0, true, _ -> false);
        Population sample = Population.of(session, before, limit, before.seconds());
        return mayConcernFilter(
                detected,
                new SeriesSet(
                        detected.series().grid(), sample.routes(stepSeconds), session::holdJoin));
    }

    private static Stream<Anomaly> silencesOf(DetectedIncident detected) {
        return detected.fault().anomalies().stream()
                .filter(anomaly -> anomaly.kind() == Anomaly.Kind.SILENCE);
    }

    private static boolean hadRequests(SeriesSet series, Anomaly silence) {
        return series.sum(silence.buckets().keySet())
                        .stored(silence.from() - TimeGrid.USUAL, silence.from())
                > 0;
    }

    private List<DetectedIncident> inRange() throws InterruptedException {
        List<DetectedIncident> found = new ArrayList<>();
        for (DetectedIncident one : detections) {
            if (one.isIn(selection) && !(one.isSilence() && isDaily(one))) {
                found.add(one);
            }
        }
        return found;
    }

    /**
     * Returns whether traffic that has stopped also stopped at about the same time on the day
     * before.
     */
    private boolean isDaily(DetectedIncident silence) throws InterruptedException {
        long start = silence.start() - DAY_SECONDS;
        long margin = Math.max(600, 2L * stepSeconds);
        if (start < 3 * margin) {
            return false;
        }
        SeriesSet series =
                allSeries(TimeGrid.covering(start - 3 * margin, start + 3 * margin, stepSeconds));
        TimeSeries requests = series.sum(silence.fault().worst().buckets().keySet());
        TimeGrid grid = series.grid();
        double before =
                requests.stored(grid.stepOf(start - 3 * margin), grid.stepOf(start - margin));
        double after =
                requests.stored(grid.stepOf(start + margin), grid.stepOf(start + 3 * margin));
        return before >= SilenceDetector.LEAST_MISSING
                && after <= SilenceDetector.SILENT_SHARE * before;
    }

    private IncidentReport report(List<DetectedIncident> found, Set<Detail> details)
            throws InterruptedException {
        List<DetectedIncident> worst =
                found.stream()
                        .sorted(
                                Comparator.comparing((DetectedIncident one) -> !one.isOngoing())
                                        .thenComparing(WORST_FIRST))
                        .limit(MAX_INCIDENTS)
                        .toList();
        int neighbours = worst.size() <= MAX_WITH_NEIGHBOURS ? 2 * BLOCKS_OF_LONG_RANGE : 0;
        Map<DetectedIncident, Incident> described = new LinkedHashMap<>();
        int examined = 0;
        // A long range may run out of jobs, and must then have its worst incidents.
        for (DetectedIncident one : isLong ? worst : worst.stream().sorted(AS_LISTED).toList()) {
            if (isLong && examined > 0 && session.queries().jobs() > MAX_JOBS_OF_LONG_RANGE) {
                break;
            }
            examined++;
            boolean withAttributes =
                    details.contains(Detail.ATTRIBUTES) && described.size() < WITH_ATTRIBUTES;
            describe(one, limitOf(one, neighbours), withAttributes)
                    .ifPresent(incident -> described.put(one, incident));
        }
        if (examined < found.size()) {
            warnings.add(
                    "These are the worst %d of %d incidents. Choose a shorter time to see all."
                            .formatted(examined, found.size()));
        }
        List<DetectedIncident> listed = described.keySet().stream().sorted(AS_LISTED).toList();
        List<Incident> incidents = listed.stream().map(described::get).toList();
        Comparison first = incidents.isEmpty() ? null : incidents.getFirst().compared();
        ChangeReport changes =
                details.contains(Detail.CHANGES) && first != null
                        ? compare(first, limitOf(listed.getFirst(), neighbours))
                        : null;
        warnings.addAll(session.unreadable());
        return new IncidentReport(incidents, 1000L * stepSeconds, changes, List.copyOf(warnings));
    }

    private SampleLimit limitOf(DetectedIncident detected, int neighbours) {
        SeriesKey cause = detected.fault().cause(detected.kind()).subject();
        return new SampleLimit(
                isLong ? BLOCKS_OF_LONG_RANGE : SampleLimit.COMPARED.blocks(),
                isLong ? neighbours : SampleLimit.COMPARED.neighbours(),
                isLong,
                error ->
                        detected.kind().isError()
                                && error.service().equals(cause.service())
                                && (cause.operation().isEmpty()
                                        || error.operation().equals(cause.operation())));
    }

    /** Returns the incident as users see it; empty if it affected none of the queried traces. */
    private Optional<Incident> describe(
            DetectedIncident one, SampleLimit limit, boolean withAttributes)
            throws InterruptedException {
        if (!selection.isEverything() && filtered == null && !mayConcernFilter(one)) {
            return Optional.empty();
        }
        Comparison times = one.isFailing() ? null : comparisonOf(one);
        Optional<Incident> incident =
                new IncidentDescriber(one, populationOf(one, selection, limit), withAttributes)
                        .incident(times);
        if (incident.isEmpty() && silencing.contains(one)) {
            // A service that is down has no spans in the requests that fail because of it, so the
            // filter misses them. Use all traces instead.
            return new IncidentDescriber(
                            one, populationOf(one, selection.everything(), limit), withAttributes)
                    .incident(times);
        }
        return incident;
    }

    /**
     * Returns the traces in the time of an incident that match the query of {@code traces}. If
     * requests have failed for as far back as was read and still do, only the queried range is
     * counted.
     */
    private Population populationOf(DetectedIncident detected, Selection traces, SampleLimit limit)
            throws InterruptedException {
        long start =
                detected.isFailing() && detected.isOngoing()
                        ? Math.max(detected.start(), selection.startSeconds())
                        : detected.start();
        Selection time =
                traces.during(
                        start,
                        Math.max(
                                start, detected.isOngoing() ? detected.end() : detected.end() - 1));
        return filtered != null && !traces.isEverything() && !detected.isSilence()
                ? filtered.during(time.startSeconds(), time.endSeconds(), Stratum.Kind.ERROR)
                : Population.of(session, time, limit, time.seconds(), Stratum.Kind.ERROR);
    }

    private ChangeReport compare(Comparison times, SampleLimit limit) throws InterruptedException {
        Selection current = selection.during(times.start(), times.end());
        Selection baseline = selection.during(times.baselineStart(), times.baselineEnd());
        return (filtered == null
                        ? Changes.between(session, current, baseline, limit)
                        : Changes.within(filtered, current, baseline))
                .report(false, true);
    }

    /**
     * Chooses the time ranges for comparing an incident with a healthy time before it, the
     * baseline. An incident of more than four steps loses its first and last step, which it covers
     * only in part. The baseline avoids earlier incidents, since the recovery from one would look
     * like a change.
     */
    private Comparison comparisonOf(DetectedIncident detected) {
        long length = detected.end() - detected.start();
        long margin = length > 4L * stepSeconds ? stepSeconds : 0;
        long wanted =
                Math.clamp(
                        length,
                        (long) BASELINE_STEPS * stepSeconds,
                        (long) TimeGrid.USUAL * stepSeconds);
        long earliest = detected.start() - (long) TimeGrid.USUAL * stepSeconds;
        long least = (long) LEAST_BASELINE_STEPS * stepSeconds;
        long to = detected.start();
        long from = to - wanted;
        List<DetectedIncident> ended =
                detections.stream()
                        .filter(
                                one ->
                                        !one.isOngoing()
                                                && one.start() < detected.start()
                                                && one.end() <= detected.start() + stepSeconds)
                        .sorted(Comparator.comparingLong(one -> -one.end()))
                        .toList();
        for (DetectedIncident earlier : ended) {
            if (to - earlier.end() > least) {
                from = Math.max(from, earlier.end() + stepSeconds);
            } else if (earlier.start() < to && earlier.start() > earliest && !earlier.isFailing()) {
                to = earlier.start();
                from = to - wanted;
            }
        }
        return new Comparison(
                detected.start() + margin,
                detected.isOngoing() ? detected.end() : detected.end() - margin - 1,
                Math.max(0, from),
                Math.max(0, to - 1));
    }
}
