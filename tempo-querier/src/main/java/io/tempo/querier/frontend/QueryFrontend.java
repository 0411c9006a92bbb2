package io.tempo.querier.frontend;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.config.QueryFrontendConfig;
import io.tempo.core.index.IndexStore;
import io.tempo.core.memory.MemoryAccount;
import io.tempo.core.memory.QueryMemory;
import io.tempo.core.search.TagNames;
import io.tempo.core.search.TagValues;
import io.tempo.core.search.TopTraces;
import io.tempo.core.search.TraceMatch;
import io.tempo.core.search.TraceOrder;
import io.tempo.core.storage.blocks.BlockList;
import io.tempo.querier.frontend.index.BlockSelection;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.SearchTask;
import io.tempo.querier.job.SeriesTask;
import io.tempo.querier.job.SpanFilter;
import io.tempo.querier.job.TagNamesTask;
import io.tempo.querier.job.TagValuesTask;
import io.tempo.querier.job.Task;

import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Answers queries: cuts each into jobs, lets queriers do them, and merges what they find. Calls
 * block until the answer is there. Thread-safe.
 *
 * <p>All calls throw {@link QueueFullException}, {@link QueryTimeoutException}, {@link
 * java.util.concurrent.CancellationException}, {@link
 * io.tempo.core.search.AnswerTooLargeException}, {@link
 * io.tempo.core.memory.MemoryRefusedException}, and {@link
 * io.tempo.core.traceql.engine.TraceQlEvaluationException} if that is how the query ends.
 */
public final class QueryFrontend {

    private final QuerySession.Services services;
    private final JobQueue queue;
    private final QueryFrontendConfig config;
    private final TraceLookup traces;

    /**
     * A frontend.
     *
     * @param queue where queriers take jobs from
     * @param compactedBlocksReadable how long after its compaction a block is still looked into for
     *     traces by id: until then a list of blocks may not have its replacement yet
     * @param memory of all queries of the process
     */
    public QueryFrontend(
            RecentSource recent,
            BlockList blocks,
            IndexStore indexes,
            ResultCache cache,
            JobQueue queue,
            QueryFrontendConfig config,
            Duration compactedBlocksReadable,
            QueryMemory memory,
            FrontendMetrics metrics,
            Clock clock) {
        this.services =
                new QuerySession.Services(
                        new SourceOpener(recent, blocks, clock),
                        indexes,
                        cache,
                        queue,
                        memory,
                        config,
                        new QueryJournal(config, metrics));
        this.queue = queue;
        this.config = config;
        this.traces = new TraceLookup(queue, config, compactedBlocksReadable, clock);
    }

    /** The traces that match, in the order of the search. */
    public SearchAnswer search(QueryContext query, SearchTask task, PartialAnswers<SearchAnswer> partial)
            throws InterruptedException {
        return answer(query, session -> search(session, task, Optional.empty(), partial));
    }

    /** Likewise, one page of them, and where the next one begins. */
    public SearchAnswer search(
            QueryContext query,
            SearchTask task,
            SearchPage page,
            PartialAnswers<SearchAnswer> partial)
            throws InterruptedException {
        return answer(query, session -> search(session, task, Optional.of(page), partial));
    }

    private SearchAnswer search(
            QuerySession session,
            SearchTask asked,
            Optional<SearchPage> paged,
            PartialAnswers<SearchAnswer> partial)
            throws InterruptedException {
        SearchPage page = paged.orElse(SearchPage.FIRST);
        SearchTask task = asked.after(page.after(), page.shown().size());
        TopTraces top = new TopTraces(task.order(), task.candidates(), () -> 0, Long.MAX_VALUE);
        SearchMerger merger = new SearchMerger(task, top, session.sources());
        List<PlannedJob> jobs =
                task.since() == 0
                        ? plan(session, task, config.search().targetBytesPerJob())
                        : planArrivals(session, task);
        session.run(
                jobs,
                merger,
                config.search().concurrentJobs(),
                run ->
                        partial.changed(
                                () ->
                                        new SearchAnswer(
                                                first(asked, page, top),
                                                session.work(),
                                                0,
                                                Optional.empty())));
        EarlierPages.Search again = (some, blocks, found) -> search(session, some, blocks, found);
        WholeTraces whole =
                new WholeTraces(
                        session,
                        traces,
                        asked,
                        page.after().map(end -> new EarlierPages(asked, end, again)));
        PageAssembly assembled =
                paged.isEmpty()
                        ? new PageAssembly(whole.of(top.results()), Optional.empty())
                        : PageAssembly.of(
                                asked, page, top.kept(), top.size() == task.candidates(), whole);
        return new SearchAnswer(
                assembled.traces(), session.work(), merger.moment(), assembled.next());
    }

    /** See {@link EarlierPages.Search}. */
    private void search(
            QuerySession session, SearchTask task, Set<BlockMeta> blocks, TopTraces found)
            throws InterruptedException {
        BlockSelection selection = session.selector().select(
                session.blocks().stream().filter(blocks::contains).toList(), task);
        List<PlannedJob> jobs =
                JobPlanner.plan(
                        session.sources(),
                        task,
                        meta -> blocks.contains(meta) && selection.isScanned(meta),
                        services.cache()::blocksOfResult,
                        config.search().targetBytesPerJob(),
                        queue.scanSlots());
        session.run(
                jobs.stream().flatMap(job -> selection.cut(job).stream()).toList(),
                new SearchMerger(task, found, session.sources()),
                config.search().concurrentJobs(),
                _ -> {});
    }

    /** Jobs on recent data, for traces of which spans have arrived since a moment. */
    private List<PlannedJob> planArrivals(QuerySession session, SearchTask task) {
        List<PlannedJob> jobs = new ArrayList<>();
        for (Sources sources : session.sources()) {
            Sources.Arrivals arrivals = sources.since(task.since());
            jobs.addAll(
                    JobPlanner.plan(
                            List.of(arrivals.places()),
                            task.among(arrivals.traces()),
                            config.search().targetBytesPerJob(),
                            queue.scanSlots()));
        }
        return jobs;
    }

    private static List<TraceMatch> first(SearchTask task, SearchPage page, TopTraces top) {
        return top.results().stream()
                .filter(trace -> !page.hasShown(trace.traceId()))
                .limit(task.limits().traces())
                .toList();
    }

    /**
     * A sample of the traces that match, from only as much of the stored data as it takes.
     *
     * @param task a search in {@link TraceOrder#RANDOM} order
     * @param maxDataShare above 0, at most 1
     */
    public SampleAnswer sample(QueryContext query, SearchTask task, double maxDataShare)
            throws InterruptedException {
        return answer(
                query,
                session ->
                        new SampleRun(session, task)
                                .draw(
                                        plan(session, task, 1),
                                        maxDataShare,
                                        new WholeTraces(session, traces, task, Optional.empty())));
    }

    /** The series of a metrics query. */
    public MetricsAnswer metrics(
            QueryContext query,
            SeriesTask task,
            int maxSeries,
            PartialAnswers<MetricsAnswer> partial)
            throws InterruptedException {
        return answer(query, session -> new SeriesMerger(session, task, maxSeries).answer(partial));
    }

    /**
     * What is found of tags so far.
     *
     * @param <C> what collects it
     */
    public record TagAnswer<C>(C found, QueryWork work) {}

    /** Keys of attributes. */
    public TagAnswer<TagNames> tagNames(
            QueryContext query, TagNamesTask task, PartialAnswers<TagAnswer<TagNames>> partial)
            throws InterruptedException {
        return answer(query, session -> TagMerger.answer(session, () -> TagMerger.of(task), partial));
    }

    /** Values of a tag. */
    public TagAnswer<TagValues> tagValues(
            QueryContext query, TagValuesTask task, PartialAnswers<TagAnswer<TagValues>> partial)
            throws InterruptedException {
        return answer(query, session -> TagMerger.answer(session, () -> TagMerger.of(task), partial));
    }

    /**
     * The spans that match of a trace, from all places that hold parts of it. Unless its limit is at
     * most {@link #maxWholeTraceBytes}, a large trace comes in {@linkplain TraceAnswer#rest pages}.
     */
    public TraceAnswer findTrace(QueryContext query, TraceQuery trace, SpanFilter filter)
            throws InterruptedException {
        return answer(query, session -> traces.find(session, trace, filter));
    }

    /** The outline of a trace, as {@link TraceLookup#outline}. */
    public TraceLookup.Outlined outline(
            QueryContext query, TraceQuery trace, SpanFilter filter, int maxSpans)
            throws InterruptedException {
        return answer(query, session -> traces.outline(session, trace, filter, maxSpans));
    }

    private <T> T answer(QueryContext query, QuerySession.Answering<T> answering)
            throws InterruptedException {
        try (QuerySession session = QuerySession.open(query, services)) {
            return session.answer(answering);
        }
    }

    private List<PlannedJob> plan(QuerySession session, Task.OfTables<?> task, long targetBytes)
            throws InterruptedException {
        return session.newestFirst(task, session.select(task), targetBytes);
    }

    /** The encoded size of the largest trace that one answer can hold. */
    public long maxWholeTraceBytes() {
        return TraceLookup.maxWholeBytes(maxAnswerBytes());
    }

    /** The memory for all answers, for those that are made without a query. */
    public MemoryAccount answerBudget() {
        return services.memory().answers();
    }

    /** The most memory that one answer may take. */
    public long maxAnswerBytes() {
        return services.memory().maxAnswerBytes();
    }
}
