package io.tempo.querier.diagnosis.population;

import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.columns.Bounds;
import io.tempo.core.counts.CountPlan;
import io.tempo.core.counts.CountTable;
import io.tempo.core.index.tracerows.RouteSeries;
import io.tempo.core.index.tracerows.SeriesList;
import io.tempo.core.model.TraceId;
import io.tempo.core.search.TraceMatch;
import io.tempo.core.traceql.metrics.MetricsRequest;
import io.tempo.core.traceql.metrics.TimeAxis;
import io.tempo.querier.diagnosis.Selection;
import io.tempo.querier.diagnosis.count.CountRoutes;
import io.tempo.querier.diagnosis.count.KeyBloomFilter;
import io.tempo.querier.diagnosis.count.SelectedTraces;
import io.tempo.querier.diagnosis.count.SumStoredCounts;
import io.tempo.querier.diagnosis.count.TraceRange;
import io.tempo.querier.frontend.MetricsAnswer;
import io.tempo.querier.frontend.PageQueries;
import io.tempo.querier.frontend.PageQueries.Located;
import io.tempo.querier.frontend.TraceQuery;
import io.tempo.querier.job.SearchTask;
import io.tempo.querier.job.SeriesTask;

import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The traces that one caller may read, as they were at one moment. Calls block, and fail as those
 * of the frontend do. For one thread.
 */
public final class DiagnosisSession {
    /** A request holds the answers of all its searches until it ends. */
    private static final int SEARCHES_PER_REQUEST = 4;

    private static final long MAX_EXAMPLE_BYTES = 4 << 20;

    /** A little more than a match without spans counts for in an answer. */
    private static final long POSITION_BYTES = 500;

    /** A list of series holds twice its cells, and a request may have two lists. */
    private static final long SERIES_BYTES_PER_CELL = 80;

    private final PageQueries queries;
    private final Instant now;
    private final Limits limits;
    private final boolean sharesJoins;
    private final Map<Object, CountedRange> ranges = new HashMap<>();
    private long heldBytes;
    private long joinBytes;

    /**
     * How much a page reads before it estimates.
     *
     * @param traces a range with more is sampled; with a filter, one with half as many
     * @param testedSplitTraces so many split traces are read to test a filter that relates spans
     * @param unsureTraces so many split traces are read if their rows leave their outcome open; in
     *     a large range, a hundredth of this
     */
    public record Limits(long traces, int testedSplitTraces, int unsureTraces) {
        /** At 30,000 spans a second, this is two hours of traces. */
        public static final Limits DEFAULT = new Limits(20_000_000, 10_000, 2_000);
    }

    /**
     * A source for one request.
     *
     * @param now the time at which the question was asked
     * @param sharesJoins whether a join of another request may be used, although spans may have
     *     arrived since
     */
    public DiagnosisSession(PageQueries queries, Instant now, Limits limits, boolean sharesJoins) {
        this.queries = queries;
        this.now = now;
        this.limits = limits;
        this.sharesJoins = sharesJoins;
    }

    public Instant now() {
        return now;
    }

    public PageQueries queries() {
        return queries;
    }

    Limits limits() {
        return limits;
    }

    boolean sharesJoins() {
        return sharesJoins;
    }

    /** The one range of this request that has the places and the extent of a given one. */
    CountedRange shared(CountedRange range) {
        return ranges.computeIfAbsent(range.identity(), _ -> range);
    }

    /** Counts memory that the request keeps until it ends. */
    void keep(long bytes) {
        heldBytes += bytes;
        queries.hold(heldBytes);
    }

    /** Counts memory that the request has for a moment, beside what it keeps. */
    public void hold(long bytes) {
        queries.hold(heldBytes + bytes);
    }

    /** As {@link #keep}, for joins, which have a limit of their own. */
    void keepJoin(long bytes) {
        joinBytes += bytes;
        queries.holdJoins(joinBytes);
    }

    /** Counts memory that the request has for a moment, within the limit for joins and series. */
    public void holdJoin(long bytes) {
        queries.holdJoins(joinBytes + bytes);
    }

    /** The most traces that {@link #among} can test. */
    int maxTested() {
        long fitting = queries.maxAnswerBytes() / SEARCHES_PER_REQUEST / POSITION_BYTES;
        return (int) Math.min(fitting, limits.testedSplitTraces());
    }

    /** Those of some traces that a search finds, each joined from its parts. */
    Set<TraceId> among(Selection search, Collection<Located> traces) throws InterruptedException {
        return queries
                .search(task(search, Math.max(1, traces.size()), 1).withPositionsFrom(1), traces)
                .stream()
                .map(TraceMatch::traceId)
                .collect(Collectors.toSet());
    }

    /** The first traces of a search, each with one span of each span set. */
    public List<TraceMatch> search(Selection search, int traces) throws InterruptedException {
        return queries.search(task(search, traces, 1));
    }

    /** Runs a search on some traces, with up to so many spans of each span set; 0 for all. */
    List<TraceMatch> search(Selection search, int spans, Collection<Located> traces)
            throws InterruptedException {
        return traces.isEmpty()
                ? List.of()
                : queries.search(task(search, traces.size(), spans), traces);
    }

    /** Runs a metrics query. */
    public MetricsAnswer metrics(String query, TimeAxis axis) throws InterruptedException {
        return queries.metrics(task(query, axis));
    }

    /** Runs a metrics query on some traces. */
    public MetricsAnswer metrics(String query, TimeAxis axis, Collection<Located> traces)
            throws InterruptedException {
        return queries.metrics(task(query, axis), traces);
    }

    /** A trace in the time range of a selection; of a large one, its oldest spans. */
    public TracesData trace(TraceId id, Selection range) throws InterruptedException {
        long most =
                Math.min(MAX_EXAMPLE_BYTES, queries.maxWholeTraceBytes() / SEARCHES_PER_REQUEST);
        Bounds nanos = range.nanos();
        return queries.trace(
                new TraceQuery(id, TraceQuery.Where.EVERYWHERE, nanos.min(), nanos.max(), most));
    }

    /** The counts that blocks have stored of all traces, in which each part counts by itself. */
    public CountTable sums(CountPlan plan) throws InterruptedException {
        SumStoredCounts question = new SumStoredCounts(plan);
        CountTable all = new CountTable(plan);
        queries.ask(
                question,
                CountedRange.near(queries.sources(), question.extent(), 0),
                (_, answer) -> {
                    all.add(answer.countTable());
                    hold(all.memoryBytes());
                });
        keep(all.memoryBytes());
        return all;
    }

    /** The series that blocks have stored of all routes in a time; they may reach beyond it. */
    public SeriesList routes(Selection time, int stepSeconds) throws InterruptedException {
        SeriesList routes = newSeriesList(stepSeconds);
        TraceRange extent = new TraceRange(time.startSeconds(), time.endSeconds(), 0, 1, false);
        queries.ask(
                new CountRoutes(
                        SelectedTraces.ofAll(extent, KeyBloomFilter.NONE), routes.stepSeconds()),
                CountedRange.near(queries.sources(), extent, 0),
                (_, answer) -> {
                    routes.add(answer.routes());
                    holdJoin(routes.memoryBytes());
                });
        keepJoin(routes.memoryBytes());
        return routes;
    }

    /** About how many traces blocks have in the time of a selection, whatever its query. */
    public double tracesIn(Selection time) throws InterruptedException {
        return CountedRange.traces(
                queries.sources(),
                new TraceRange(time.startSeconds(), time.endSeconds(), 0, 1, false),
                0);
    }

    /** An empty list for series in steps of a length, which leaves room for joins. */
    SeriesList newSeriesList(int stepSeconds) {
        long cells = queries.maxJoinBytes() / SERIES_BYTES_PER_CELL;
        return new SeriesList(
                stepSeconds,
                Math.clamp(cells, RouteSeries.MAX_CELLS / 10, 10 * RouteSeries.MAX_CELLS));
    }

    /** What could not be read so far. */
    public List<String> unreadable() {
        return queries.unreadable();
    }

    private SeriesTask task(String query, TimeAxis axis) {
        return new SeriesTask(
                query,
                new MetricsRequest(axis, axis.intervals() == 1, 0, queries.maxAnswerBytes()));
    }

    private SearchTask task(Selection search, int traces, int spans) {
        Bounds nanos = search.nanos();
        long maxBytes = queries.maxAnswerBytes() / SEARCHES_PER_REQUEST;
        return new SearchTask(
                new SearchTask.Question.TraceQlQuery(search.query()),
                new SearchTask.Limits(nanos.min(), nanos.max(), traces, spans, maxBytes));
    }
}
