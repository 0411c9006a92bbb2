package io.tempo.querier.frontend;

import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.config.QueryFrontendConfig;
import io.tempo.core.index.IndexStore;
import io.tempo.core.memory.MemoryAccount;
import io.tempo.core.memory.QueryMemory;
import io.tempo.core.model.TraceIds;
import io.tempo.core.search.TagNames;
import io.tempo.core.search.TagValues;
import io.tempo.core.storage.blocks.BlockList;
import io.tempo.querier.frontend.context.QueryContext;
import io.tempo.querier.frontend.context.QueryTimeoutException;
import io.tempo.querier.frontend.context.QueryWorkStats;
import io.tempo.querier.frontend.queue.FrontendMetrics;
import io.tempo.querier.frontend.queue.JobQueue;
import io.tempo.querier.frontend.queue.QueueFullException;
import io.tempo.querier.frontend.split.SharedJoinCache;
import io.tempo.querier.job.SearchTask;
import io.tempo.querier.job.SeriesTask;
import io.tempo.querier.job.SpanFilter;
import io.tempo.querier.job.TagNamesTask;
import io.tempo.querier.job.TagValuesTask;
import io.tempo.querier.plan.ReadPlanner;
import io.tempo.querier.sources.RecentSource;
import io.tempo.querier.sources.SourceOpener;

import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Runs queries: splits each into jobs, has queriers run them, and merges their results. Calls block
 * until the result is complete. Thread-safe.
 *
 * <p>Each call reports what its result lacks to the {@link QueryContext#caller}.
 *
 * <p>All calls throw {@link QueueFullException}, {@link QueryTimeoutException}, {@link
 * java.util.concurrent.CancellationException}, {@link
 * io.tempo.core.search.AnswerTooLargeException}, {@link
 * io.tempo.core.memory.MemoryRefusedException}, and {@link
 * io.tempo.core.traceql.engine.TraceQlEvaluationException} if that is how the query ends.
 */
public final class QueryFrontend {

    private final QuerySession.Services services;
    private final TraceLookup traces;
    private final SharedJoinCache joins;

    /**
     * The stores that a query-frontend reads: recent data, blocks and indexes.
     *
     * @param compactedBlocksReadable how long after its compaction a block is still searched for
     *     traces by ID, since a block list may lack its replacement until then
     */
    public record Stores(
            RecentSource recent,
            BlockList blocks,
            IndexStore indexes,
            Duration compactedBlocksReadable) {}

    /**
     * Creates a frontend that sends its jobs to a queue, and whose queries share the process's
     * query memory.
     */
    public QueryFrontend(
            Stores stores,
            ResultCache cache,
            JobQueue queue,
            QueryFrontendConfig config,
            QueryMemory memory,
            FrontendMetrics metrics,
            Clock clock) {
        this.services =
                new QuerySession.Services(
                        new SourceOpener(
                                stores.recent, stores.blocks, stores.indexes.blocks(), clock),
                        stores.indexes,
                        cache,
                        queue,
                        memory,
                        config,
                        new QueryJournal(config, metrics));
        this.joins = new SharedJoinCache(memory.pool());
        stores.indexes.blocks().onRetain(joins::retain);
        this.traces =
                new TraceLookup(
                        queue,
                        stores.indexes.blocks().pins(),
                        stores.compactedBlocksReadable,
                        clock);
    }

    /** Runs a search, and returns the matching traces in its order. */
    public SearchAnswer search(
            QueryContext query, SearchTask task, PartialResultListener<SearchAnswer> partial)
            throws InterruptedException {
        return answer(
                query,
                session -> new SearchRun(session, task, SearchPage.FIRST, partial).run(false));
    }

    /** Runs a search for one page of results, and returns where the next page begins. */
    public SearchAnswer search(
            QueryContext query,
            SearchTask task,
            SearchPage page,
            PartialResultListener<SearchAnswer> partial)
            throws InterruptedException {
        return answer(query, session -> new SearchRun(session, task, page, partial).run(true));
    }

    /** Builds a response from several queries, which all see the same snapshot of the data. */
    public <T> T withSubqueries(QueryContext query, Subqueries.Answering<T> answering)
            throws InterruptedException {
        return answer(query, session -> answering.answer(new Subqueries(session, traces, joins)));
    }

    /** Runs a metrics query, and returns its series. */
    public MetricsAnswer metrics(
            QueryContext query,
            SeriesTask task,
            int maxSeries,
            PartialResultListener<MetricsAnswer> partial)
            throws InterruptedException {
        MetricsAnswer answer =
                answer(
                        query,
                        session -> new SeriesMerger(session, task, maxSeries).answer(partial));
        query.caller().report(answer.caveats());
        return answer;
    }

    /**
     * The tags that a query has found so far, with its statistics.
     *
     * @param <C> the type of the collector
     */
    public record TagAnswer<C>(C found, QueryWorkStats work) {}

    /**
     * Finds the names of attributes. The result is limited if too many blocks would have to be
     * scanned.
     */
    public TagAnswer<TagNames> tagNames(
            QueryContext query,
            TagNamesTask task,
            PartialResultListener<TagAnswer<TagNames>> partial)
            throws InterruptedException {
        return answer(
                query,
                session ->
                        TagMerger.answer(
                                session, TagMerger.of(task), ReadPlanner.DEFAULT, partial));
    }

    /**
     * Finds the values of a tag. The result is limited if too many blocks would have to be scanned.
     */
    public TagAnswer<TagValues> tagValues(
            QueryContext query,
            TagValuesTask task,
            PartialResultListener<TagAnswer<TagValues>> partial)
            throws InterruptedException {
        return tagValues(query, task, ReadPlanner.DEFAULT, partial);
    }

    TagAnswer<TagValues> tagValues(
            QueryContext query,
            TagValuesTask task,
            ReadPlanner planner,
            PartialResultListener<TagAnswer<TagValues>> partial)
            throws InterruptedException {
        return answer(
                query, session -> TagMerger.answer(session, TagMerger.of(task), planner, partial));
    }

    /**
     * Looks up a trace in all sources that have fragments of it, and returns its spans that match a
     * filter. Unless its limit is at most {@link #maxWholeTraceBytes}, a large trace comes in
     * {@linkplain TraceAnswer#rest pages}.
     */
    public TraceAnswer findTrace(QueryContext query, TraceByIdQuery trace, SpanFilter filter)
            throws InterruptedException {
        return answer(query, session -> traces.find(session, trace, filter));
    }

    /**
     * A whole trace in the form in which it is stored, for a pin; empty if it exceeds {@link
     * #maxWholeTraceBytes}.
     */
    public Optional<TracesData> copyTrace(QueryContext query, TraceByIdQuery trace)
            throws InterruptedException {
        return answer(query, session -> traces.copy(session, trace));
    }

    /** Looks up several whole traces; see {@link TraceLookup#findAll}. */
    public Optional<List<TracesData>> findTraces(
            QueryContext query, TraceIds ids, long maxTraceBytes) throws InterruptedException {
        return answer(query, session -> traces.findAll(session, ids, maxTraceBytes));
    }

    /** Looks up the outline of a trace; see {@link TraceLookup#outline}. */
    public TraceLookup.Outlined outline(
            QueryContext query, TraceByIdQuery trace, SpanFilter filter, int maxSpans)
            throws InterruptedException {
        return answer(query, session -> traces.outline(session, trace, filter, maxSpans));
    }

    private <T> T answer(QueryContext query, QuerySession.Answering<T> answering)
            throws InterruptedException {
        return QuerySession.answer(query, services, answering);
    }

    /** The encoded size of the largest trace that one answer can hold. */
    public long maxWholeTraceBytes() {
        return TraceLookup.maxWholeBytes(maxAnswerBytes());
    }

    /** Returns the memory account of all results, for responses that are built without a query. */
    public MemoryAccount answerBudget() {
        return services.memory().answers();
    }

    /** The most memory that one answer may take. */
    public long maxAnswerBytes() {
        return services.memory().maxAnswerBytes();
    }
}
