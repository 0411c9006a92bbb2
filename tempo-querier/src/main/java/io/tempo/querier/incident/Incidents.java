package io.tempo.querier.incident;

import io.tempo.core.census.Stratum;
import io.tempo.core.index.tracerows.RouteSeries;
import io.tempo.querier.diagnosis.ChangeReport;
import io.tempo.querier.diagnosis.Changes;
import io.tempo.querier.diagnosis.Population;
import io.tempo.querier.diagnosis.Selection;
import io.tempo.querier.diagnosis.TraceSource;
import io.tempo.querier.incident.IncidentReport.Comparison;
import io.tempo.querier.incident.IncidentReport.Incident;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Finds the incidents of a selection. Calls block, and fail as those of the source do. */
public final class Incidents {

    /** Each incident costs a pass over the rows of its time. */
    private static final int MAX_INCIDENTS = 50;

    /** The attributes of so many incidents are compared, which reads their traces. */
    private static final int WITH_ATTRIBUTES = 3;

    /** The hour of the usual level, and an hour for the start of what is already under way. */
    private static final int STEPS_BEFORE = 2 * Grid.USUAL;

    /** So many steps after the range show whether an incident has ended; if not, more are read. */
    private static final List<Integer> STEPS_AFTER = List.of(3 * Grid.SLICE, 6 * Grid.USUAL);

    /** The spans of the last minute are costly to read, so only a range that has them does. */
    private static final long RECENT_SECONDS = 60;

    /** SDKs export every five seconds, and collectors add their own delay. */
    private static final long ARRIVAL_SECONDS = 15;

    /** A filter has no stored series, so it looks back less far if that adds more traces. */
    private static final double FILTERED_TRACES = 1_000_000;

    /**
     * The start of an incident may be so much later than that in an id which was made during it.
     */
    private static final long MOVED_SECONDS = 600;

    private static final long DAY_SECONDS = 86_400;

    /** Of a baseline, if its incident is shorter. */
    private static final int BASELINE_STEPS = 4 * Grid.SLICE;

    private static final int LEAST_BASELINE_STEPS = 6;

    private static final Comparator<Finding> WORST_FIRST =
            Comparator.comparing(Finding::kind)
                    .thenComparingDouble(one -> -one.fault().worst().harm());

    private static final Comparator<Finding> AS_LISTED =
            Comparator.comparingLong((Finding one) -> one.isOngoing() ? Long.MIN_VALUE : -one.end())
                    .thenComparing(WORST_FIRST);

    private final TraceSource source;
    private final Selection selection;
    private final int stepSeconds;
    private final long rangeEnd;

    /** Also those that ended before the range. */
    private final List<Finding> findings = new ArrayList<>();

    private final Set<String> warnings = new LinkedHashSet<>();

    /** The findings that have silenced a service in which the filter had traces. */
    private final Set<Finding> silencing = new HashSet<>();

    /** The traces of the filter; null without one. */
    private Population filtered;

    /** What an answer has beside the incidents and their figures. */
    public enum Detail {
        /** What the calls of the first incidents share. */
        ATTRIBUTES,
        /** The comparison of the first incident with the time before. */
        CHANGES
    }

    private Incidents(TraceSource source, Selection selection) throws InterruptedException {
        this.source = source;
        this.selection = selection;
        stepSeconds = Grid.stepFor(selection.seconds());
        rangeEnd =
                Math.clamp(
                        source.now().getEpochSecond(),
                        selection.startSeconds(),
                        selection.endSeconds());
        findInAllTraces();
        if (!selection.isEverything()) {
            findInFilteredTraces();
        }
    }

    /** The incidents that reach into the time range, and hit a request that the query selects. */
    public static IncidentReport find(TraceSource source, Selection selection, Set<Detail> details)
            throws InterruptedException {
        Incidents all = new Incidents(source, selection);
        return all.report(all.inRange(), details);
    }

    /**
     * The incident with an id, or none. The start in the id of an ongoing incident may still move,
     * so it is the nearest one with the same cause.
     *
     * @param query a TraceQL search, as the one that listed it
     */
    public static IncidentReport withId(
            TraceSource source, String query, IncidentId id, Set<Detail> details)
            throws InterruptedException {
        long hour = (long) Grid.USUAL * RouteSeries.STEP_SECONDS;
        long start = Math.max(0, id.second() - hour / 4);
        Incidents all = new Incidents(source, Selection.of(query, start, start + hour));
        Optional<Finding> found = all.nearest(id);
        if (found.filter(Finding::isOngoing).isPresent()
                && all.rangeEnd < source.now().getEpochSecond()) {
            // Its figures then reach up to the present, as far as one range can.
            all = new Incidents(source, Selection.of(query, start, start + 6 * hour));
            found = all.nearest(id);
        }
        return all.report(found.stream().toList(), details);
    }

    private Optional<Finding> nearest(IncidentId id) throws InterruptedException {
        return inRange().stream()
                .filter(one -> one.id().cause().equals(id.cause()))
                .filter(
                        one ->
                                one.start() - MOVED_SECONDS <= id.second()
                                        && id.second() <= one.end())
                .min(Comparator.comparingLong(one -> Math.abs(one.start() - id.second())));
    }

    private void findInAllTraces() throws InterruptedException {
        long now = source.now().getEpochSecond();
        for (int after : STEPS_AFTER) {
            long horizon = horizonAfter((long) after * stepSeconds);
            Grid grid = gridUpTo(horizon);
            SeriesSet series = allSeries(grid);
            List<Period> periods = BadPeriods.in(series);
            int arrived = grid.stepOf(Math.min(horizon + 1, now - ARRIVAL_SECONDS));
            CallGraph graph = new CallGraph(series);
            periods.addAll(SilenceSearch.in(series, graph, Math.clamp(arrived, 0, grid.steps())));
            findings.clear();
            Fault.among(periods, graph)
                    .forEach(fault -> findings.add(Finding.of(fault, series, rangeEnd)));
            if (horizon >= now - RECENT_SECONDS
                    || findings.stream().noneMatch(one -> one.isIn(selection) && one.isCutOff())) {
                break;
            }
        }
    }

    /** The last second that is read in order to look so many seconds beyond the range. */
    private long horizonAfter(long seconds) {
        return Math.max(
                rangeEnd,
                Math.min(rangeEnd + seconds, source.now().getEpochSecond() - RECENT_SECONDS));
    }

    private Grid gridUpTo(long horizon) {
        long start = selection.startSeconds() - (long) STEPS_BEFORE * stepSeconds;
        return Grid.covering(start, horizon, stepSeconds);
    }

    private SeriesSet allSeries(Grid grid) throws InterruptedException {
        long last =
                Math.min(
                        grid.second(grid.steps()) - 1,
                        Math.max(rangeEnd, source.now().getEpochSecond() - RECENT_SECONDS));
        return new SeriesSet(
                grid,
                source.routes(
                        Selection.of("", grid.firstSecond(), Math.max(grid.firstSecond(), last)),
                        grid.stepSeconds()),
                source::holdJoin);
    }

    /** Adds what hits so few requests that it stands out only among those of the filter. */
    private void findInFilteredTraces() throws InterruptedException {

        long start = selection.startSeconds();
        long back = (long) STEPS_BEFORE * stepSeconds;
        while (back > Math.min(selection.seconds(), (long) Grid.USUAL * stepSeconds)
                && source.tracesIn(selection.during(start - back, start)) > FILTERED_TRACES) {
            back /= 2;
        }
        long after =
                back == (long) STEPS_BEFORE * stepSeconds
                        ? (long) STEPS_AFTER.getFirst() * stepSeconds
                        : 0;
        long end = horizonAfter(after);
        Grid grid = Grid.covering(start - back, end, stepSeconds);
        Selection time =
                selection.during(Math.max(0, after > 0 ? grid.firstSecond() : start - back), end);
        filtered = Population.of(source, time, time.seconds());
        // The steps have the same numbers as those of all traces, so that periods can be compared.
        Grid shared = gridUpTo(end);
        SeriesSet series = new SeriesSet(shared, filtered.routes(stepSeconds), source::holdJoin);
        warnings.addAll(filtered.warnings());
        findings.removeIf(one -> one.isSilence() && !hadRequests(series, one.fault().worst()));
        List<Finding> known = List.copyOf(findings);
        known.stream()
                .filter(
                        one ->
                                one.fault().periods().stream()
                                        .anyMatch(
                                                period ->
                                                        period.kind() == Period.Kind.SILENCE
                                                                && hadRequests(series, period)))
                .forEach(silencing::add);
        for (Fault fault : Fault.among(BadPeriods.in(series), new CallGraph(series))) {
            Finding finding = Finding.of(fault, series, rangeEnd);
            // Among the traces of a query for errors, any rare error seems to fail all requests.
            if (!finding.isFailing()
                    && known.stream().noneMatch(one -> one.fault().covers(fault))) {
                findings.add(finding);
            }
        }
    }

    private static boolean hadRequests(SeriesSet series, Period silence) {
        return series.sum(silence.buckets().keySet())
                        .stored(silence.from() - Grid.USUAL, silence.from())
                > 0;
    }

    private List<Finding> inRange() throws InterruptedException {
        List<Finding> found = new ArrayList<>();
        for (Finding one : findings) {
            if (one.isIn(selection) && !(one.isSilence() && isDaily(one))) {
                found.add(one);
            }
        }
        return found;
    }

    /** Whether the same traffic stopped at about the same time on the day before. */
    private boolean isDaily(Finding silence) throws InterruptedException {
        long start = silence.start() - DAY_SECONDS;
        long margin = Math.max(600, 2L * stepSeconds);
        if (start < 3 * margin) {
            return false;
        }
        SeriesSet series =
                allSeries(Grid.covering(start - 3 * margin, start + 3 * margin, stepSeconds));
        TimeSeries requests = series.sum(silence.fault().worst().buckets().keySet());
        Grid grid = series.grid();
        double before =
                requests.stored(grid.stepOf(start - 3 * margin), grid.stepOf(start - margin));
        double after =
                requests.stored(grid.stepOf(start + margin), grid.stepOf(start + 3 * margin));
        return before >= SilenceSearch.LEAST_MISSING
                && after <= SilenceSearch.SILENT_SHARE * before;
    }

    private IncidentReport report(List<Finding> found, Set<Detail> details)
            throws InterruptedException {
        if (found.size() > MAX_INCIDENTS) {
            warnings.add(
                    "These are the worst %d of %d incidents. Choose a shorter time to see all."
                            .formatted(MAX_INCIDENTS, found.size()));
        }
        List<Finding> listed =
                found.stream()
                        .sorted(
                                Comparator.comparing((Finding one) -> !one.isOngoing())
                                        .thenComparing(WORST_FIRST))
                        .limit(MAX_INCIDENTS)
                        .sorted(AS_LISTED)
                        .toList();
        List<Incident> incidents = new ArrayList<>();
        for (Finding one : listed) {
            boolean withAttributes =
                    details.contains(Detail.ATTRIBUTES) && incidents.size() < WITH_ATTRIBUTES;
            Comparison times = one.isFailing() ? null : comparisonOf(one);
            Optional<Incident> incident =
                    new Explanation(one, populationOf(one, selection), withAttributes)
                            .incident(times);
            if (incident.isEmpty() && silencing.contains(one)) {
                // A service that is down has no spans in the requests that it fails.
                incident =
                        new Explanation(
                                        one,
                                        populationOf(one, selection.everything()),
                                        withAttributes)
                                .incident(times);
            }
            incident.ifPresent(incidents::add);
        }
        Comparison first = incidents.isEmpty() ? null : incidents.getFirst().compared();
        ChangeReport changes =
                details.contains(Detail.CHANGES) && first != null ? compare(first) : null;
        warnings.addAll(source.unreadable());
        return new IncidentReport(incidents, 1000L * stepSeconds, changes, List.copyOf(warnings));
    }

    /** Some traces in the time of a finding. What has always failed counts only in the range. */
    private Population populationOf(Finding finding, Selection traces) throws InterruptedException {
        long start =
                finding.isFailing() && finding.isOngoing()
                        ? Math.max(finding.start(), selection.startSeconds())
                        : finding.start();
        Selection time =
                traces.during(
                        start,
                        Math.max(start, finding.isOngoing() ? finding.end() : finding.end() - 1));
        return !traces.isEverything() && !finding.isSilence()
                ? filtered.during(time.startSeconds(), time.endSeconds(), Stratum.Kind.ERROR)
                : Population.of(source, time, time.seconds(), Stratum.Kind.ERROR);
    }

    private ChangeReport compare(Comparison times) throws InterruptedException {
        Selection current = selection.during(times.start(), times.end());
        Selection baseline = selection.during(times.baselineStart(), times.baselineEnd());
        return (filtered == null
                        ? Changes.between(source, current, baseline)
                        : Changes.within(filtered, current, baseline))
                .report(false, true);
    }

    /**
     * The steps at the edges are only in part within the incident, so a longer one does without
     * them. The baseline avoids the incidents that ended before, or else the recovery from one
     * would be a change.
     */
    private Comparison comparisonOf(Finding finding) {
        long length = finding.end() - finding.start();
        long margin = length > 4L * stepSeconds ? stepSeconds : 0;
        long wanted =
                Math.clamp(
                        length,
                        (long) BASELINE_STEPS * stepSeconds,
                        (long) Grid.USUAL * stepSeconds);
        long earliest = finding.start() - (long) Grid.USUAL * stepSeconds;
        long least = (long) LEAST_BASELINE_STEPS * stepSeconds;
        long to = finding.start();
        long from = to - wanted;
        List<Finding> ended =
                findings.stream()
                        .filter(
                                one ->
                                        !one.isOngoing()
                                                && one.start() < finding.start()
                                                && one.end() <= finding.start() + stepSeconds)
                        .sorted(Comparator.comparingLong(one -> -one.end()))
                        .toList();
        for (Finding earlier : ended) {
            if (to - earlier.end() > least) {
                from = Math.max(from, earlier.end() + stepSeconds);
            } else if (earlier.start() < to && earlier.start() > earliest && !earlier.isFailing()) {
                to = earlier.start();
                from = to - wanted;
            }
        }
        return new Comparison(
                finding.start() + margin,
                finding.isOngoing() ? finding.end() : finding.end() - margin - 1,
                Math.max(0, from),
                Math.max(0, to - 1));
    }
}
