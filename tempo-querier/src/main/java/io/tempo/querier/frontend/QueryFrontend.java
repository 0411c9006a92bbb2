package io.tempo.querier.frontend;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.config.QueryFrontendConfig;
import io.tempo.core.index.IndexStore;
import io.tempo.core.search.TagNames;
import io.tempo.core.search.TagValues;
import io.tempo.core.search.TopTraces;
import io.tempo.core.search.TraceMatch;
import io.tempo.core.search.TraceOrder;
import io.tempo.core.search.TracePosition;
import io.tempo.core.server.MemoryBudget;
import io.tempo.core.storage.blocks.BlockList;
import io.tempo.core.traceql.metrics.PartialSeries;
import io.tempo.core.traceql.metrics.Series;
import io.tempo.core.traceql.metrics.TimeAxis;
import io.tempo.querier.job.Answer;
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
import java.util.function.BiConsumer;
import java.util.function.DoubleSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Answers queries: cuts each into jobs, lets queriers do them, and merges what they find. Calls
 * block until the answer is there. Thread-safe.
 *
 * <p>All calls throw {@link QueueFullException}, {@link QueryTimeoutException}, {@link
 * java.util.concurrent.CancellationException}, {@link
 * io.tempo.core.search.AnswerTooLargeException}, and {@link
 * io.tempo.core.traceql.engine.TraceQlEvaluationException} if that is how the query ends.
 */
public final class QueryFrontend {

    /** Jobs on stored data that a search for the newest traces begins with. */
    private static final int NEWEST_JOBS = 2;

    /** Jobs that a query for tags begins with; they may reach its limit. */
    private static final int FIRST_TAG_JOBS = 4;

    /** Jobs that a metrics query begins with; their results show how many fit in memory. */
    private static final int FIRST_METRICS_JOBS = 32;

    private final SourceOpener opener;
    private final BlockSelector selector;
    private final RollupAnswers rollups;
    private final ResultCache cache;
    private final JobQueue queue;
    private final QueryFrontendConfig config;
    private final AnswerMemory answers;
    private final QueryJournal journal;
    private final TraceLookup traces;

    /**
     * A frontend.
     *
     * @param queue where queriers take jobs from
     * @param compactedBlocksReadable how long after its compaction a block is still looked into for
     *     traces by id: until then a list of blocks may not have its replacement yet
     * @param answers memory for the answers of all queries at a time
     */
    public QueryFrontend(
            RecentSource recent,
            BlockList blocks,
            IndexStore indexes,
            ResultCache cache,
            JobQueue queue,
            QueryFrontendConfig config,
            Duration compactedBlocksReadable,
            MemoryBudget answers,
            FrontendMetrics metrics,
            Clock clock) {
        this.opener = new SourceOpener(recent, blocks, clock);
        this.selector = new BlockSelector(indexes);
        this.rollups = new RollupAnswers(indexes.cacheBytes());
        this.cache = cache;
        this.queue = queue;
        this.config = config;
        this.answers = new AnswerMemory(answers);
        this.journal = new QueryJournal(config, metrics);
        this.traces = new TraceLookup(queue, selector, config, compactedBlocksReadable, clock);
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
        SeenMoment seen = new SeenMoment(session.sources());
        List<PlannedJob> jobs =
                task.since() == 0
                        ? plan(session, task, config.search().targetBytesPerJob())
                        : planArrivals(session, task);
        QueryRun.Plan plan =
                new QueryRun.Plan(
                        jobs,
                        job -> top.mayGainFrom(job.endNanos()),
                        (job, result) -> {
                            Answer.Traces found = task.answerOf(result);
                            found.traces().forEach(top::add);
                            seen.add(job.job().scope(), found);
                            session.hold(top.memoryBytes());
                        },
                        false,
                        top::thresholdNanos,
                        config.search().concurrentJobs(),
                        attempts(),
                        newestFirst(jobs, task, () -> (double) top.size() / task.candidates()));
        session.run(
                plan,
                queue,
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
                assembled.traces(), session.work(), seen.orElse(task.since()), assembled.next());
    }

    /** See {@link EarlierPages.Search}. */
    private void search(
            QuerySession session, SearchTask task, Set<BlockMeta> blocks, TopTraces found)
            throws InterruptedException {
        BlockSelection selection = selector.select(session, task, blocks::contains);
        List<PlannedJob> jobs =
                JobPlanner.plan(
                        session.sources(),
                        task,
                        meta -> blocks.contains(meta) && selection.isScanned(meta),
                        cache::blocksOfResult,
                        config.search().targetBytesPerJob(),
                        queue.scanSlots());
        session.run(
                new QueryRun.Plan(
                        jobs.stream().flatMap(job -> selection.cut(job).stream()).toList(),
                        job -> found.mayGainFrom(job.endNanos()),
                        (_, result) -> task.answerOf(result).traces().forEach(found::add),
                        false,
                        found::thresholdNanos,
                        config.search().concurrentJobs(),
                        attempts()),
                queue,
                _ -> {});
    }

    /** The jobs on the newest data, which often have enough traces. */
    private static RampUp newestFirst(List<PlannedJob> jobs, SearchTask task, DoubleSupplier found) {
        int ofAnyTime = 0;
        while (ofAnyTime < jobs.size() && jobs.get(ofAnyTime).endNanos() == Long.MAX_VALUE) {
            ofAnyTime++;
        }
        // Blocks that earlier pages have covered find nothing, and say nothing of the others.
        long until =
                task.after()
                        .filter(_ -> task.order() == TraceOrder.NEWEST)
                        .map(TracePosition::startNanos)
                        .orElse(Long.MAX_VALUE);
        return new RampUp(
                ofAnyTime + NEWEST_JOBS,
                RampUp.PATIENCE,
                job -> job.job().scope().isStored() && job.startNanos() <= until,
                found);
    }

    private static RampUp rampUp(int firstJobs, DoubleSupplier found) {
        return new RampUp(firstJobs, RampUp.PATIENCE, job -> job.job().scope().isStored(), found);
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
                        new SampleRun(
                                        session,
                                        queue,
                                        task,
                                        config.search().concurrentJobs(),
                                        attempts())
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
        return answer(query, session -> metrics(session, task, maxSeries, partial));
    }

    private MetricsAnswer metrics(
            QuerySession session,
            SeriesTask task,
            int maxSeries,
            PartialAnswers<MetricsAnswer> partial)
            throws InterruptedException {
        PartialSeries all = task.plan().empty(session::hold);
        TimeAxis axis = task.plan().request().axis();
        BlockSelection selection = selector.open(session, task);
        rollups.add(task.plan(), selection, all);
        selection.exclude(task.condition());
        QueryRun.Plan plan =
                new QueryRun.Plan(
                        plan(session, task, selection, config.metrics().targetBytesPerJob()),
                        job -> true,
                        (job, result) -> all.add(task.answerOf(result).series()),
                        true, // sums of floats depend on their order, if only a little
                        () -> 0,
                        config.metrics().concurrentJobs(),
                        attempts(),
                        rampUp(FIRST_METRICS_JOBS, () -> 0));
        session.run(
                plan,
                queue,
                run ->
                        partial.changed(
                                () ->
                                        answer(
                                                task,
                                                all,
                                                completeFrom(axis, run.completeFromNanos()),
                                                maxSeries,
                                                session)));
        return answer(task, all, 0, maxSeries, session);
    }

    private static MetricsAnswer answer(
            SeriesTask task,
            PartialSeries all,
            int fromInterval,
            int maxSeries,
            QuerySession session) {
        List<Series> series = task.plan().finish(all);
        boolean truncated = maxSeries > 0 && series.size() >= maxSeries;
        List<Series> shown = truncated ? series.subList(0, maxSeries) : series;
        long samples = shown.stream().mapToLong(Series::sampleCount).sum();
        session.hold(all.memoryBytes() + samples * Series.SAMPLE_BYTES);
        return new MetricsAnswer(
                task.plan().request().axis(),
                shown,
                fromInterval,
                truncated,
                all.warnings(),
                session.work());
    }

    /** The first interval all of which is after a time. */
    private static int completeFrom(TimeAxis axis, long nanos) {
        if (nanos < axis.startNanos()) {
            return 0;
        }
        int interval = axis.interval(nanos);
        return interval < 0 ? axis.intervals() : interval + 1;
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
        return answer(
                query,
                session ->
                        collect(
                                session,
                                task,
                                new TagCollection<>(
                                        task::collector,
                                        (selection, names) ->
                                                IndexedTags.collect(
                                                        selection, task.filter(), names),
                                        (names, found) -> names.addAll(found.names()),
                                        TagNames::isFull),
                                partial));
    }

    /** Values of a tag. */
    public TagAnswer<TagValues> tagValues(
            QueryContext query, TagValuesTask task, PartialAnswers<TagAnswer<TagValues>> partial)
            throws InterruptedException {
        return answer(
                query,
                session ->
                        collect(
                                session,
                                task,
                                new TagCollection<>(
                                        task::collector,
                                        (selection, values) ->
                                                IndexedTags.collect(
                                                        selection, task.filter(), values),
                                        (values, found) -> values.addAll(found.values()),
                                        TagValues::isFull),
                                partial));
    }

    /** How names or values are collected from indexes, and from the answers of jobs. */
    private record TagCollection<C, A>(
            Supplier<C> empty,
            IndexedTags.Collector<C> fromIndexes,
            BiConsumer<C, A> merge,
            Predicate<C> isFull) {}

    private <C, A extends Answer> TagAnswer<C> collect(
            QuerySession session,
            Task.OfTables<A> task,
            TagCollection<C, A> tags,
            PartialAnswers<TagAnswer<C>> partial)
            throws InterruptedException {
        BlockSelection selection = selector.select(session, task);
        C collector = tags.empty.get();
        tags.fromIndexes.collect(selection, collector);
        if (selection.hasAnswers()) {
            TagAnswer<C> answer =
                    scan(session, task, selection, tags, collector, PartialAnswers.unwanted());
            if (!tags.isFull.test(collector)) {
                return answer;
            }
            // An answer that is cut has the newest tags, in an order that only a scan knows.
            selection = selector.select(session, task);
            collector = tags.empty.get();
        }
        return scan(session, task, selection, tags, collector, partial);
    }

    private <C, A extends Answer> TagAnswer<C> scan(
            QuerySession session,
            Task.OfTables<A> task,
            BlockSelection selection,
            TagCollection<C, A> tags,
            C collector,
            PartialAnswers<TagAnswer<C>> partial)
            throws InterruptedException {
        QueryRun.Plan plan =
                new QueryRun.Plan(
                        jobs(session, task, selection, config.search().targetBytesPerJob()),
                        job -> !tags.isFull.test(collector),
                        (job, result) -> tags.merge.accept(collector, task.answerOf(result)),
                        true, // values are kept in order of first sight, up to a limit
                        () -> 0,
                        config.search().concurrentJobs(),
                        attempts(),
                        rampUp(FIRST_TAG_JOBS, () -> tags.isFull.test(collector) ? 1 : 0));
        Supplier<TagAnswer<C>> soFar = () -> new TagAnswer<>(collector, session.work());
        session.run(plan, queue, run -> partial.changed(soFar));
        return soFar.get();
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
        try (QuerySession session =
                QuerySession.open(query, opener, cache, queue, answers, journal)) {
            return session.answer(answering);
        }
    }

    private List<PlannedJob> plan(QuerySession session, Task.OfTables<?> task, long targetBytes)
            throws InterruptedException {
        return plan(session, task, selector.select(session, task), targetBytes);
    }

    /** The jobs that indexes have left, by the true times of their data, newest first. */
    private List<PlannedJob> plan(
            QuerySession session,
            Task.OfTables<?> task,
            BlockSelection selection,
            long targetBytes) {
        return jobs(session, task, selection, targetBytes).stream()
                .map(selection::withTrueEnd)
                .sorted(PlannedJob.NEWEST_FIRST)
                .toList();
    }

    /** The jobs that indexes have left, in the order that they have without indexes. */
    private List<PlannedJob> jobs(
            QuerySession session,
            Task.OfTables<?> task,
            BlockSelection selection,
            long targetBytes) {
        session.query().explanation().indexed(selection.use());
        return JobPlanner.plan(
                        session.sources(),
                        task,
                        selection::isScanned,
                        cache::blocksOfResult,
                        targetBytes,
                        queue.scanSlots())
                .stream()
                .flatMap(job -> selection.cut(job).stream())
                .toList();
    }

    private int attempts() {
        return Math.max(1, config.maxRetries());
    }

    /** The encoded size of the largest trace that one answer can hold. */
    public long maxWholeTraceBytes() {
        return TraceLookup.maxWholeBytes(maxAnswerBytes());
    }

    /** The memory for all answers, for those that are made without a query. */
    public MemoryBudget answerBudget() {
        return answers.budget();
    }

    /** The most memory that one answer may take. */
    public long maxAnswerBytes() {
        return answers.maxAnswerBytes();
    }
}
