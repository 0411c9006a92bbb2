package io.tempo.querier.diagnosis.traces;

import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.columns.Bounds;
import io.tempo.core.counts.CountSpec;
import io.tempo.core.counts.CountTable;
import io.tempo.core.index.facts.RouteSeries;
import io.tempo.core.index.facts.SeriesList;
import io.tempo.core.index.facts.SummedFacts;
import io.tempo.core.model.TraceId;
import io.tempo.core.search.TraceMatch;
import io.tempo.core.traceql.metrics.MetricsRequest;
import io.tempo.core.traceql.metrics.TimeAxis;
import io.tempo.querier.diagnosis.DiagnosisFilter;
import io.tempo.querier.facts.scan.ReadWindow;
import io.tempo.querier.frontend.DiagnosisQueries;
import io.tempo.querier.frontend.DiagnosisQueries.Located;
import io.tempo.querier.frontend.MetricsAnswer;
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
 * The context of one diagnosis request. It runs queries on the traces that the caller may read, as
 * they were at one moment, and accounts for the request's memory. Methods block, and fail in the
 * same ways as the query-frontend's. Not thread-safe.
 */
public final class DiagnosisSession {
    /**
     * Each search may use the memory limit of a response divided by this number, since a request
     * keeps the results of all its searches until it ends.
     */
    private static final int SEARCHES_PER_REQUEST = 4;

    private static final long MAX_EXAMPLE_BYTES = 4 << 20;
    private static final long MIN_COUNT_BYTES = 256 << 10;

    /** The bytes that one match without spans takes in a search result, rounded up. */
    private static final long POSITION_BYTES = 500;

    /**
     * The bytes to budget for one cell of a route's time series, which is one time step and
     * duration bucket. This is several times a cell's real size, because a {@link SeriesList} may
     * grow to twice its limit, and a request may have two such lists.
     */
    private static final long SERIES_BYTES_PER_CELL = 80;

    private final DiagnosisQueries queries;
    private final Instant now;
    private final Limits limits;
    private final boolean sharesJoins;
    private final Map<Object, CountedRange> ranges = new HashMap<>();
    private long heldBytes;
    private long joinBytes;

    /**
     * Limits how much a diagnosis reads before it falls back to estimates. Traces that are stored
     * in several blocks are costly to read, so they have limits of their own.
     *
     * @param traces a range with more traces is sampled; with a filter, the limit is half of this
     * @param testedSplitTraces the most traces in several blocks that are read to test a filter
     *     such as {@code {a} >> {b}}
     * @param unsureTraces the most traces in several blocks that are read because the indexes do
     *     not tell whether their request failed. A range with over 200,000 traces gets a hundredth
     *     of this
     * @param tracesPerJoin the fewest traces that are worth one of the {@link JoinGroups}
     */
    public record Limits(long traces, int testedSplitTraces, int unsureTraces, long tracesPerJoin) {

        /** Limits with the usual size of joins. */
        public Limits(long traces, int testedSplitTraces, int unsureTraces) {
            this(traces, testedSplitTraces, unsureTraces, 100_000);
        }

        /**
         * Returns the most traces of a range that is joined as a whole for the sake of its parts;
         * two million by default.
         */
        public double coveringTraces() {
            return traces / 10.0;
        }

        /**
         * Returns the number of traces to which the baseline of an incident is shortened; 250,000
         * by default. A comparison draws about a hundredth of that.
         */
        public double baselineTraces() {
            return traces / 80.0;
        }

        /**
         * Returns the traces beyond which route series and attribute values may come from a smaller
         * sample; 20,000 by default.
         */
        public double sampledTraces() {
            return traces / 1000.0;
        }

        /** The default limits. At 30,000 spans a second, 20 million traces are about two hours. */
        public static final Limits DEFAULT = new Limits(20_000_000, 10_000, 2_000);
    }

    /**
     * Creates the session of one request.
     *
     * @param now the time at which the request arrived
     * @param sharesJoins whether the session may reuse the traces that another request has put
     *     together from several blocks, although spans may have arrived since
     */
    public DiagnosisSession(
            DiagnosisQueries queries, Instant now, Limits limits, boolean sharesJoins) {
        this.queries = queries;
        this.now = now;
        this.limits = limits;
        this.sharesJoins = sharesJoins;
    }

    /** Returns the time at which the request arrived. */
    public Instant now() {
        return now;
    }

    /** Returns the interface through which this session runs its queries. */
    public DiagnosisQueries queries() {
        return queries;
    }

    /** Returns the limits beyond which this session samples. */
    public Limits limits() {
        return limits;
    }

    boolean sharesJoins() {
        return sharesJoins;
    }

    /**
     * Returns an earlier range of this session that reads the same traces, so that its work is
     * reused. If there is none, it registers and returns the given range.
     */
    CountedRange shared(CountedRange range) {
        return ranges.computeIfAbsent(range.identity(), _ -> range);
    }

    /**
     * Returns the bytes that the next counts may take. This is a fraction of the memory that is
     * left, so any number of counts fits into one request, and a third remains for samples.
     */
    long countBudget() {
        return Math.max(MIN_COUNT_BYTES, (queries.maxAnswerBytes() * 2 / 3 - heldBytes) / 2);
    }

    /** Returns the bytes that a sample of traces may take, which is all that the counts leave. */
    long sampleBudget() {
        return queries.maxAnswerBytes() - heldBytes;
    }

    /** A part of a request whose counts are not needed after it. */
    public interface Part<T> {
        T run() throws InterruptedException;
    }

    /**
     * Runs a part of the request, and then frees the memory of its counts for later parts. Its
     * joins stay for reuse, unless they leave no room for another.
     */
    public <T> T releasing(Part<T> part) throws InterruptedException {
        long held = heldBytes;
        long joined = joinBytes;
        Set<Object> known = Set.copyOf(ranges.keySet());
        T result = part.run();
        heldBytes = held;
        if (joinBytes > queries.maxJoinBytes() / 2) {
            ranges.keySet().retainAll(known);
            joinBytes = joined;
        }
        return result;
    }

    /** Accounts for memory that the request keeps until it ends. */
    void keep(long bytes) {
        heldBytes += bytes;
        queries.hold(heldBytes);
    }

    /**
     * Accounts for memory that the request uses briefly, on top of the memory that it keeps until
     * it ends.
     */
    public void hold(long bytes) {
        queries.hold(heldBytes + bytes);
    }

    /**
     * Reserves memory until the request ends, as {@link #keep} does, but against a separate limit.
     * That limit is for the largest data: time series, and traces that are put together from
     * several blocks.
     */
    void keepJoin(long bytes) {
        joinBytes += bytes;
        queries.holdJoins(joinBytes);
    }

    /**
     * Accounts for memory that the request uses briefly, against the separate limit for time series
     * and for traces put together from several blocks.
     */
    public void holdJoin(long bytes) {
        queries.holdJoins(joinBytes + bytes);
    }

    /** Returns the most traces that {@link #among} can test. */
    int maxTested() {
        long fitting = queries.maxAnswerBytes() / SEARCHES_PER_REQUEST / POSITION_BYTES;
        return (int) Math.min(fitting, limits.testedSplitTraces());
    }

    /**
     * Runs a search on the given traces, each with its spans from all blocks, and returns the ids
     * of the matches.
     */
    Set<TraceId> among(DiagnosisFilter search, Collection<Located> traces)
            throws InterruptedException {
        return queries
                .search(task(search, Math.max(1, traces.size()), 1).withPositionsFrom(1), traces)
                .stream()
                .map(TraceMatch::traceId)
                .collect(Collectors.toSet());
    }

    /**
     * Runs a search, and returns up to {@code traces} matching traces. Of each group of matching
     * spans, only one span is returned.
     */
    public List<TraceMatch> search(DiagnosisFilter search, int traces) throws InterruptedException {
        return queries.search(task(search, traces, 1));
    }

    /**
     * Runs a search on the given traces only. Of each group of matching spans, at most {@code
     * spans} are returned; 0 means all.
     */
    List<TraceMatch> search(DiagnosisFilter search, int spans, Collection<Located> traces)
            throws InterruptedException {
        return traces.isEmpty()
                ? List.of()
                : queries.search(task(search, traces.size(), spans), traces);
    }

    /** Runs a metrics query. */
    public MetricsAnswer metrics(String query, TimeAxis axis) throws InterruptedException {
        return queries.metrics(task(query, axis));
    }

    /** Runs a metrics query on the given traces only. */
    public MetricsAnswer metrics(String query, TimeAxis axis, Collection<Located> traces)
            throws InterruptedException {
        return queries.metrics(task(query, axis), traces);
    }

    /**
     * Reads a trace by its id within the time range of a selection. If the trace is too large, only
     * its oldest spans are returned.
     */
    public TracesData trace(TraceId id, DiagnosisFilter range) throws InterruptedException {
        long most =
                Math.min(MAX_EXAMPLE_BYTES, queries.maxWholeTraceBytes() / SEARCHES_PER_REQUEST);
        Bounds nanos = range.nanos();
        return queries.trace(
                new TraceQuery(id, TraceQuery.Where.EVERYWHERE, nanos.min(), nanos.max(), most));
    }

    /**
     * Adds up the precomputed counts that blocks have stored for all traces. A trace that is stored
     * in several blocks is counted in each of them.
     */
    public CountTable sums(CountSpec plan) throws InterruptedException {
        return isLong(DiagnosisFilter.of("", plan.startSecond(), plan.endSecond()))
                ? storedSums().summedCounts(plan)
                : storedSums().exactCounts(plan);
    }

    /**
     * Adds up the time series that indexes have stored for all routes, in the steps that overlap a
     * time range. This takes no job for a block that a day file covers or that was asked before, so
     * a search may look back for a day. It reads least if the step is a multiple of one of the
     * longer {@link SummedFacts#ROUTE_STEPS}.
     */
    public SeriesList routes(DiagnosisFilter time, int stepSeconds) throws InterruptedException {
        return storedSums()
                .routes(ReadWindow.of(time.startSeconds(), time.endSeconds()), stepSeconds);
    }

    StoredSums storedSums() {
        return new StoredSums(this);
    }

    /**
     * Returns whether the time range of a selection has so many traces and blocks that a request
     * must not run a job for each block. The filter is ignored.
     */
    public boolean isLong(DiagnosisFilter time) throws InterruptedException {
        return CountedRange.isLong(
                queries.times(),
                queries.sources(),
                ReadWindow.of(time.startSeconds(), time.endSeconds()),
                limits.traces());
    }

    /** Returns the TraceQL hint that bounds the scans of a metrics query over a long range. */
    public String scanLimitHint() {
        return "scan_traces=" + limits.traces();
    }

    /**
     * Estimates how many traces are stored in the time range of a selection, ignoring its filter.
     */
    public double tracesIn(DiagnosisFilter time) throws InterruptedException {
        return CountedRange.tracesIn(
                queries.times(),
                queries.sources(),
                ReadWindow.of(time.startSeconds(), time.endSeconds()),
                limits.traces());
    }

    /**
     * Returns an empty list for the time series of routes, with the given step. Its size is
     * limited, because it shares its memory with the traces that are put together from several
     * blocks.
     */
    SeriesList newSeriesList(int stepSeconds) {
        long cells = queries.maxJoinBytes() / SERIES_BYTES_PER_CELL;
        return new SeriesList(
                stepSeconds,
                Math.clamp(cells, RouteSeries.MAX_CELLS / 10, 10 * RouteSeries.MAX_CELLS));
    }

    /** Returns warnings about the data that this session could not read so far. */
    public List<String> unreadable() {
        return queries.unreadable();
    }

    private SeriesTask task(String query, TimeAxis axis) {
        return new SeriesTask(
                query,
                new MetricsRequest(axis, axis.intervals() == 1, 0, queries.maxAnswerBytes()));
    }

    private SearchTask task(DiagnosisFilter search, int traces, int spans) {
        Bounds nanos = search.nanos();
        long maxBytes = queries.maxAnswerBytes() / SEARCHES_PER_REQUEST;
        return new SearchTask(
                new SearchTask.Question.TraceQlQuery(search.query()),
                new SearchTask.Limits(nanos.min(), nanos.max(), traces, spans, maxBytes));
    }
}
