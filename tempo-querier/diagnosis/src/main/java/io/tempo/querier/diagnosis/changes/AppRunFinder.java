package io.tempo.querier.diagnosis.changes;

import com.google.common.collect.Comparators;
import com.google.common.collect.HashBasedTable;
import com.google.common.collect.Iterables;
import com.google.common.collect.Table;

import io.opentelemetry.proto.common.v1.AnyValue;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.tempo.core.search.AnswerTooLargeException;
import io.tempo.core.search.SpanMatch;
import io.tempo.core.search.TraceMatch;
import io.tempo.querier.diagnosis.DiagnosisFilter;
import io.tempo.querier.diagnosis.traces.DiagnosisSession;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/**
 * Finds the last two runs of an application in a time range. A run is one process of a service, by
 * {@code service.instance.id} and {@code process.pid}. Processes whose requests alternate are
 * replicas, and not runs.
 */
public final class AppRunFinder {

    /** A range with more traces is searched only if the filter has few requests. */
    private static final int LARGE_RANGE_TRACES = 10_000;

    /** The traces of one search, and the most requests that a filter may have in a large range. */
    private static final int MAX_TRACES = 1000;

    /** Enough searches for any range that is not large, whose size is only estimated. */
    private static final int MAX_PAGES = 2 * LARGE_RANGE_TRACES / MAX_TRACES;

    /** In such a range, a filter that matches more spans is taken to exceed {@link #MAX_TRACES}. */
    private static final int MAX_SPANS = 50_000;

    /** The newest part (1/n) of such a range often has enough requests to spare a scan of all. */
    private static final int PROBE_DIVISOR = 8;

    private static final String ENTRIES = "(kind = server || kind = consumer)";
    private static final String OTHER_ROOTS =
            "nestedSetParent < 0 && kind != server && kind != consumer";
    private static final String BY_PROCESS =
            " | by(resource.service.name) | select(resource.service.name,"
                    + " resource.service.namespace, resource.service.instance.id,"
                    + " resource.process.pid)";

    private static final AppRuns.Report TOO_MANY =
            new AppRuns.Report(
                    null,
                    "The time range has too many traces to look for runs: shorten it, or select one"
                            + " service.");
    private static final AppRuns.Report NONE =
            new AppRuns.Report(null, "The time range has no two runs of a service.");

    private final DiagnosisSession session;
    private final DiagnosisFilter filter;
    private final Table<String, List<AnyValue>, Run> byServiceAndProcess = HashBasedTable.create();

    /** The Unix seconds at which the traces of one process began. */
    private static final class Run {
        final LongSummaryStatistics requests = new LongSummaryStatistics();
        final LongSummaryStatistics jobs = new LongSummaryStatistics();
        final LongSummaryStatistics background = new LongSummaryStatistics();

        boolean hasWork() {
            return requests.getCount() + jobs.getCount() > 0;
        }

        long first() {
            return hasWork() ? Math.min(requests.getMin(), jobs.getMin()) : background.getMin();
        }

        long last() {
            return Math.max(requests.getMax(), jobs.getMax());
        }
    }

    /** Two runs of one service, and the runs with only jobs between them. */
    private record Restart(String service, Run previous, List<Run> skipped, Run newest) {

        long start() {
            return newest.first();
        }

        long baselineEnd() {
            return Math.max(previous.last(), Iterables.getFirst(skipped, newest).first() - 1);
        }
    }

    private AppRunFinder(DiagnosisSession session, DiagnosisFilter filter) {
        this.session = session;
        this.filter = filter;
    }

    /** Returns the last two runs among the spans of a filter. Blocks while it searches. */
    public static AppRuns.Report in(DiagnosisSession session, DiagnosisFilter filter)
            throws InterruptedException {
        try {
            return new AppRunFinder(session, filter).find();
        } catch (AnswerTooLargeException _) {
            // On a small heap, traces with many services reach this limit before MAX_TRACES.
            return TOO_MANY;
        }
    }

    private AppRuns.Report find() throws InterruptedException {
        if (isBusy() || !list(ENTRIES, MAX_PAGES, run -> run.requests)) {
            return TOO_MANY;
        }
        // A frequent job alone can exceed the limit, so each kind of trace has a list of its own.
        boolean hasAllJobs = list(OTHER_ROOTS + " && kind != client", 1, run -> run.jobs);
        list(OTHER_ROOTS + " && kind = client", 1, run -> run.background);
        List<Restart> restarts = new ArrayList<>();
        byServiceAndProcess
                .rowMap()
                .forEach((service, runs) ->
                        lastRestart(service, runs.values())
                                .filter(one -> hasAllJobs || one.previous.requests.getCount() > 0)
                                .ifPresent(restarts::add));
        if (restarts.isEmpty()) {
            return hasAllJobs ? NONE : TOO_MANY;
        }
        return new AppRuns.Report(newestOf(restarts), "");
    }

    private boolean isBusy() throws InterruptedException {
        double traces = session.tracesIn(filter);
        if (traces < MAX_TRACES) {
            return false;
        }
        if (session.isLong(filter)) {
            return true;
        }
        long end = filter.endSeconds();
        DiagnosisFilter newest = filter.during(end - filter.seconds() / PROBE_DIVISOR, end);
        return traces > LARGE_RANGE_TRACES
                && (hasManyRequests(newest)
                        || count(filter, "sample=true") > MAX_SPANS
                        || hasManyRequests(filter));
    }

    private boolean hasManyRequests(DiagnosisFilter time) throws InterruptedException {
        // Only roots are a lower bound for the traces, since one trace can have many requests.
        String roots = spans(ENTRIES + " && nestedSetParent < 0", "").query();
        return count(time.withQuery(roots), "join=false") >= MAX_TRACES;
    }

    /** Counts the spans of a filter. */
    private double count(DiagnosisFilter spans, String hint) throws InterruptedException {
        String query = spans.query() + " | count_over_time() with (" + hint + ")";
        return session.metrics(query, spans.instant()).series().stream()
                .flatMapToDouble(series -> Arrays.stream(series.values()))
                .sum();
    }

    private DiagnosisFilter spans(String condition, String stages) {
        return filter.keptSpans("{ " + condition + " }", stages);
    }

    /** Adds the newest traces with such spans to their runs, and returns whether these were all. */
    private boolean list(String condition, int pages, Function<Run, LongSummaryStatistics> times)
            throws InterruptedException {
        DiagnosisFilter spans = spans(condition, BY_PROCESS);
        long end = filter.endSeconds();
        for (int page = 0; page < pages && end >= filter.startSeconds(); page++) {
            List<TraceMatch> traces =
                    session.search(spans.during(filter.startSeconds(), end), MAX_TRACES);
            add(traces, times);
            if (traces.size() < MAX_TRACES) {
                return true;
            }
            if (!mayHaveRuns()) {
                return false;
            }
            // The oldest second is listed again, unless it fills a page by itself.
            end = Math.min(end - 1, TimeUnit.NANOSECONDS.toSeconds(traces.getLast().startNanos()));
        }
        return end < filter.startSeconds();
    }

    /** Older traces are not worth listing if no process has an id, or a service has replicas. */
    private boolean mayHaveRuns() {
        for (Map<List<AnyValue>, Run> processes : byServiceAndProcess.rowMap().values()) {
            List<Run> runs =
                    processes.values().stream()
                            .sorted(Comparator.comparingLong(Run::first))
                            .toList();
            if (!Comparators.isInOrder(runs, (a, b) -> Long.compare(a.last(), b.first()))) {
                return false;
            }
        }
        return byServiceAndProcess.columnKeySet().stream()
                .flatMap(List::stream)
                .anyMatch(id -> !id.equals(AnyValue.getDefaultInstance()));
    }

    private void add(List<TraceMatch> traces, Function<Run, LongSummaryStatistics> times) {
        for (TraceMatch trace : traces) {
            // The sides of a comparison are whole traces, so the span's own start does not count.
            long second = TimeUnit.NANOSECONDS.toSeconds(trace.startNanos());
            trace.spanSets().stream()
                    .flatMap(set -> set.spans().stream())
                    .forEach(span ->
                            times.apply(runOf(span))
                                    .accept(Math.max(filter.startSeconds(), second)));
        }
    }

    private Run runOf(SpanMatch span) {
        String namespace = valueOf(span, "service.namespace").getStringValue();
        String name = valueOf(span, "service.name").getStringValue();
        return byServiceAndProcess
                .row(namespace.isEmpty() ? name : namespace + "/" + name)
                .computeIfAbsent(
                        List.of(valueOf(span, "service.instance.id"), valueOf(span, "process.pid")),
                        _ -> new Run());
    }

    private static AnyValue valueOf(SpanMatch span, String key) {
        return span.attributes().stream()
                .filter(attribute -> attribute.getKey().equals(key))
                .map(KeyValue::getValue)
                .findFirst()
                .orElse(AnyValue.getDefaultInstance());
    }

    private static Optional<Restart> lastRestart(String service, Collection<Run> processes) {
        List<Run> all = processes.stream().sorted(Comparator.comparingLong(Run::first)).toList();
        boolean servesRequests = all.stream().anyMatch(run -> run.requests.getCount() > 0);
        List<Run> runs = new ArrayList<>(all);
        runs.removeIf(run -> servesRequests ? run.requests.getCount() == 0 : !run.hasWork());
        // The newest run counts even while it is empty: an older result would pass for its own.
        if (!runs.isEmpty() && all.getLast().first() > runs.getLast().last()) {
            runs.add(all.getLast());
        }
        if (runs.size() < 2) {
            return Optional.empty();
        }
        Run newest = runs.removeLast();
        Run previous = runs.removeLast();
        if (previous.last() >= newest.first()
                || runs.stream().anyMatch(run -> run.last() > previous.first())) {
            return Optional.empty();
        }
        List<Run> skipped =
                all.subList(all.indexOf(previous) + 1, all.indexOf(newest)).stream()
                        .filter(run -> run.hasWork() && run.first() >= previous.last())
                        .toList();
        return Optional.of(new Restart(service, previous, skipped, newest));
    }

    /** Services that were restarted together begin their run with the first work of any of them. */
    private AppRuns newestOf(List<Restart> restarts) {
        restarts.sort(
                Comparator.comparingLong(Restart::start)
                        .thenComparingLong(one -> -one.previous.last())
                        .thenComparing(Restart::service));
        long stopped = restarts.getLast().previous.last();
        List<Restart> together = restarts.stream().filter(one -> one.start() > stopped).toList();
        Restart first = Iterables.find(together, one -> one.newest.hasWork(), together.getFirst());
        Restart ending =
                together.stream()
                        .filter(one -> one.baselineEnd() >= first.previous.last())
                        .min(Comparator.comparingLong(Restart::baselineEnd))
                        .orElse(first);
        // The API takes no range of a single second.
        return new AppRuns(
                first.service,
                first.start(),
                Math.max(filter.endSeconds(), first.start() + 1),
                Math.min(first.previous.first(), ending.baselineEnd() - 1),
                ending.baselineEnd(),
                ending.skipped.size());
    }
}
