package io.tempo.querier.diagnosis.traces;

import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.columns.Bounds;
import io.tempo.core.counts.CountSpec;
import io.tempo.core.counts.CountTable;
import io.tempo.core.facts.RouteSeries;
import io.tempo.core.facts.RouteSeriesAccumulator;
import io.tempo.core.facts.SummedFacts;
import io.tempo.core.index.file.Cacheable;
import io.tempo.core.model.TraceId;
import io.tempo.core.search.Caveats;
import io.tempo.core.search.TraceMatch;
import io.tempo.core.traceql.metrics.MetricsRequest;
import io.tempo.core.traceql.metrics.TimeAxis;
import io.tempo.querier.diagnosis.DiagnosisFilter;
import io.tempo.querier.facts.frontend.FactJobs;
import io.tempo.querier.facts.frontend.FactPlanning;
import io.tempo.querier.facts.plan.FactPlan;
import io.tempo.querier.facts.plan.FactPlanner;
import io.tempo.querier.facts.plan.MissingStatisticsException;
import io.tempo.querier.facts.plan.ReadBudget;
import io.tempo.querier.frontend.MetricsAnswer;
import io.tempo.querier.frontend.Subqueries;
import io.tempo.querier.frontend.Subqueries.Located;
import io.tempo.querier.frontend.TraceByIdQuery;
import io.tempo.querier.frontend.split.SharedJoinCache;
import io.tempo.querier.job.Answer;
import io.tempo.querier.job.SearchTask;
import io.tempo.querier.job.SeriesTask;
import io.tempo.querier.job.SourceSlice;
import io.tempo.querier.plan.JoinStrategy;

import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The context of one diagnosis request. It runs all the request's queries on one snapshot of the
 * traces that the caller may read, and tracks the request's memory. Methods block, and fail in the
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

    private final Subqueries queries;
    private final Instant now;
    private final ReadBudget budget;
    private final boolean sharesJoins;
    private final Map<FactReader.Key, FactReader> readers = new HashMap<>();
    private final Map<TraceByIdQuery, TracesData> examples = new HashMap<>();
    private long heldBytes;
    private long joinBytes;
    private long maxTraces = Long.MAX_VALUE;
    private double sampledShare = 1;

    /**
     * Creates the session of one request.
     *
     * @param now the time at which the request arrived
     * @param sharesJoins whether the session may reuse the traces that another request has put
     *     together from several blocks, and the anomalies that it has found, although spans may
     *     have arrived since
     */
    public DiagnosisSession(
            Subqueries queries, Instant now, ReadBudget budget, boolean sharesJoins) {
        this.queries = queries;
        this.now = now;
        this.budget = budget;
        this.sharesJoins = sharesJoins;
    }

    /**
     * Lets this session estimate the traces without errors wherever a time range and a filter
     * select more than this many traces. Call it before the first query.
     */
    public void limitTo(long traces) {
        maxTraces = traces;
    }

    long maxTraces() {
        return maxTraces;
    }

    /** Returns the least share that was read of the traces without errors; 1 without a sample. */
    public double sampledShare() {
        return sampledShare;
    }

    void noteSample(double share) {
        sampledShare = Math.min(sampledShare, share);
        if (share < 1) {
            queries.note(Caveats.estimated("Figures are estimated from a sample of the traces."));
        }
    }

    /** Returns the time at which the request arrived. */
    public Instant now() {
        return now;
    }

    /** Returns the interface through which this session runs its queries. */
    public Subqueries queries() {
        return queries;
    }

    /** Returns the thresholds beyond which this session samples. */
    public ReadBudget budget() {
        return budget;
    }

    /** Returns the runner of this session's queries on facts. */
    public FactJobs facts() {
        return new FactJobs(queries.session());
    }

    FactPlanning planning() {
        return FactPlanning.of(queries.session());
    }

    /** Makes a plan, and returns its reader. An earlier reader of the same traces is reused. */
    FactReader read(Decision<FactPlan> decision) throws InterruptedException {
        return readerOf(plan(decision));
    }

    /** Works like {@link #read}, but does not report the plan to {@code explain}. */
    FactReader readerOf(FactPlan plan) {
        FactReader reader = new FactReader(this, plan);
        boolean isReusable =
                !reader.plan().samplesBlocks() && reader.plan().join() != JoinStrategy.Simple.NONE;
        return isReusable ? readers.computeIfAbsent(reader.key(), _ -> reader) : reader;
    }

    /** A call of the planner, with all sources of the tenants. It must have no side effects. */
    @FunctionalInterface
    public interface Decision<T> {
        T of(FactPlanner planner, List<SourceSlice> all) throws MissingStatisticsException;
    }

    /** Returns a decision of the planner, which {@code explain} does not show. */
    public <T> T decide(Decision<T> decision) throws InterruptedException {
        List<SourceSlice> all = facts().sources();
        return planning().decide(budget, planner -> decision.of(planner, all));
    }

    /** Returns a plan, and reports it to {@code explain}. */
    public FactPlan plan(Decision<FactPlan> decision) throws InterruptedException {
        return planning().report(decide(decision));
    }

    /** Returns whether a time range, without its filter, is too large for a job for each block. */
    public boolean isLong(DiagnosisFilter time) throws InterruptedException {
        return decide((planner, all) -> planner.isLong(all, time.window()));
    }

    /** Estimates how many traces are stored in a time range, ignoring its filter. */
    public double tracesIn(DiagnosisFilter time) throws InterruptedException {
        return decide((planner, all) -> planner.tracesIn(all, time.window()));
    }

    /**
     * Adds up the precomputed counts that blocks have stored for all traces. A split trace is
     * counted in each of its blocks.
     */
    public CountTable sums(CountSpec spec) throws InterruptedException {
        return isLong(DiagnosisFilter.of("", spec.startSecond(), spec.endSecond()))
                ? storedSums().summedCounts(spec)
                : storedSums().exactCounts(spec);
    }

    /**
     * Returns whether work on some sources is shared with other requests. That is so if they are
     * all blocks, which cannot change, or if this session allows it.
     */
    boolean shares(List<SourceSlice> sources) {
        return sharesJoins || sources.stream().allMatch(SourceSlice::isBlock);
    }

    /** Makes an immutable value, or takes that of another request if this one {@link #shares}. */
    <T extends Cacheable> T shared(
            Record key, List<SourceSlice> sources, Class<T> type, SharedJoinCache.Joining<T> making)
            throws InterruptedException {
        return shares(sources)
                ? queries.joins().get(key, sources, type, making, () -> unreadable().isEmpty())
                : making.join();
    }

    /**
     * Makes an immutable value from the {@link #routes} of a time range, or takes that of another
     * request. Its memory stays reserved until the request ends.
     *
     * @param key has all that the value depends on besides the spans
     * @param replacedBytes those of an earlier value that the caller no longer needs
     */
    public <T extends Cacheable> T sharedOfRoutes(
            Record key,
            DiagnosisFilter time,
            long replacedBytes,
            Class<T> type,
            SharedJoinCache.Joining<T> making)
            throws InterruptedException {
        long before = joinBytes;
        FactPlan plan = decide((planner, all) -> planner.sums(all, time.window()));
        T value = shared(key, plan.sources(), type, making);
        joinBytes = before - replacedBytes;
        keepJoin(value.memoryBytes());
        return value;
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
     * Runs a part of the request, and then frees the memory of its counts and examples for later
     * parts. Its joins stay for reuse, unless they leave no room for another.
     */
    public <T> T releasing(Part<T> part) throws InterruptedException {
        long held = heldBytes;
        long joined = joinBytes;
        Set<FactReader.Key> known = Set.copyOf(readers.keySet());
        Set<TraceByIdQuery> kept = Set.copyOf(examples.keySet());
        T result = part.run();
        heldBytes = held;
        examples.keySet().retainAll(kept);
        if (joinBytes > queries.maxJoinBytes() / 2) {
            readers.keySet().retainAll(known);
            joinBytes = joined;
        }
        return result;
    }

    /** Accounts for memory that the request keeps until it ends. */
    public void keep(long bytes) {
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
        return (int) Math.min(fitting, budget.testedSplitTraces());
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
     * Reads a trace by its id within the time range of a filter. If the trace is too large, only
     * its oldest spans are returned.
     */
    public TracesData trace(TraceId id, DiagnosisFilter range) throws InterruptedException {
        long most =
                Math.min(MAX_EXAMPLE_BYTES, queries.maxWholeTraceBytes() / SEARCHES_PER_REQUEST);
        Bounds nanos = range.nanos();
        TraceByIdQuery query =
                new TraceByIdQuery(
                        id, TraceByIdQuery.Where.EVERYWHERE, nanos.min(), nanos.max(), most);
        TracesData trace = examples.get(query);
        if (trace == null) {
            trace = queries.trace(query);
            // Several findings may need it, and reading it again takes a page of every column.
            long bytes = Answer.Spans.memoryBytes(trace.getSerializedSize());
            if (bytes <= sampleBudget() / ReadBudget.KEPT_EXAMPLE_DIVISOR) {
                keep(bytes);
                examples.put(query, trace);
            }
        }
        return trace;
    }

    /**
     * Adds up the time series that indexes have stored for all routes, in the steps that overlap a
     * time range. This takes no job for a block that a day file covers or that was asked before, so
     * a search may look back for a day. It reads least if the step is a multiple of one of the
     * longer {@link SummedFacts#ROUTE_STEPS}.
     */
    public RouteSeriesAccumulator routes(DiagnosisFilter time, int stepSeconds)
            throws InterruptedException {
        return storedSums().routes(time.window(), stepSeconds);
    }

    StoredSums storedSums() {
        return new StoredSums(this);
    }

    /** Returns the TraceQL hint that bounds the scans of a metrics query over a long range. */
    public String scanLimitHint() {
        return "scan_traces=" + budget.maxTraces();
    }

    /**
     * Returns an empty list for the time series of routes, with the given step. Its size is
     * limited, because it shares its memory with the traces that are put together from several
     * blocks.
     */
    RouteSeriesAccumulator newSeriesList(int stepSeconds) {
        long cells = queries.maxJoinBytes() / ReadBudget.SERIES_BYTES_PER_CELL;
        return new RouteSeriesAccumulator(
                stepSeconds,
                Math.clamp(cells, RouteSeries.MAX_CELLS / 10, 10 * RouteSeries.MAX_CELLS));
    }

    /** Returns warnings about the data that this session could not read so far. */
    public List<String> unreadable() {
        return queries.unreadable();
    }

    /** Marks the response, and returns the messages for its report's warnings. */
    public List<String> warnings(Caveats caveats) {
        queries.note(caveats);
        return caveats.messages();
    }

    /** Marks the response as limited, and returns the warning. */
    public String limited(String warning) {
        queries.note(Caveats.limited(warning));
        return warning;
    }

    /** Marks the response as estimated, and returns the warning. */
    public String estimated(String warning) {
        queries.note(Caveats.estimated(warning));
        return warning;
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
