package io.tempo.querier.frontend;

import com.google.common.collect.ClassToInstanceMap;
import com.google.common.collect.MutableClassToInstanceMap;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.columns.Bounds;
import io.tempo.core.config.QueryFrontendConfig;
import io.tempo.core.index.IndexStore;
import io.tempo.core.memory.MemoryCategory;
import io.tempo.core.memory.MemoryRefusedException;
import io.tempo.core.memory.MemoryReservation;
import io.tempo.core.memory.QueryAccount;
import io.tempo.core.memory.QueryMemory;
import io.tempo.core.model.TenantId;
import io.tempo.core.recent.RecentPart;
import io.tempo.core.search.AnswerTooLargeException;
import io.tempo.core.search.Caveats;
import io.tempo.core.tasks.CancellationPoint;
import io.tempo.querier.frontend.context.ExplainListener;
import io.tempo.querier.frontend.context.QueryContext;
import io.tempo.querier.frontend.context.QueryWorkStats;
import io.tempo.querier.frontend.index.BlockSelection;
import io.tempo.querier.frontend.index.BlockSelector;
import io.tempo.querier.frontend.index.IndexJobs;
import io.tempo.querier.frontend.queue.JobQueue;
import io.tempo.querier.frontend.queue.QueueFullException;
import io.tempo.querier.job.IndexTask;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobWorkStats;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.PluginTask;
import io.tempo.querier.job.SearchTask;
import io.tempo.querier.job.SeriesTask;
import io.tempo.querier.job.SourceSlice;
import io.tempo.querier.job.Task;
import io.tempo.querier.sources.SourceOpener;
import io.tempo.querier.sources.TenantSources;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * The state of one running query: its snapshot of the data, its place in the queue, and the memory
 * of its result, which is released once the client has the response. Only the query's thread may
 * use it.
 */
public final class QuerySession implements AutoCloseable {

    /**
     * The most attempts of a query, which restarts if blocks are deleted before it has read them.
     */
    private static final int MAX_ATTEMPTS = 5;

    private static final QueryRun.Progress NO_PROGRESS = new QueryRun.Progress(0, 0, JobWorkStats.NONE);

    private final QueryContext query;
    private final Services services;
    private final SourceOpener opener;
    private final JobQueue.Admission admission;
    private final QueryAccount account;
    private final MemoryReservation answerMemory;
    private final MemoryReservation planMemory;
    private final SessionIndexJobs indexJobs;
    private final List<TenantSources> sources = new ArrayList<>();
    private final TreeSet<String> missing = new TreeSet<>();
    private final TreeSet<String> overBudget = new TreeSet<>();
    private final Set<UUID> notDeleted = new HashSet<>();
    private Caveats noted = Caveats.NONE;
    private int queryAttempts = 1;
    private QueryRun.Progress ended = NO_PROGRESS;
    private QueryRun running;
    private int retried;
    private int mergedJobs;
    private long held;
    private long maxBytes;
    private Throwable failure;
    private long openedNanos;
    private List<SourceSlice> slices;
    private final ClassToInstanceMap<Object> pluginState = MutableClassToInstanceMap.create();

    /** The services that all queries of a frontend share. */
    record Services(
            SourceOpener opener,
            IndexStore indexes,
            ResultCache cache,
            JobQueue queue,
            QueryMemory memory,
            QueryFrontendConfig config,
            QueryJournal journal) {}

    private QuerySession(QueryContext query, Services services) {
        this.query = query;
        this.services = services;
        this.opener = services.opener;
        this.admission = services.queue.admit(query.tenantName());
        this.account = services.memory.open(query.tenantName());
        this.answerMemory = account.reserve(MemoryCategory.ANSWER);
        this.planMemory = account.reserve(MemoryCategory.ANSWER);
        this.maxBytes = services.memory.maxAnswerBytes();
        this.indexJobs = new SessionIndexJobs(this, services, account);
    }

    private void openSources() throws InterruptedException {
        for (TenantId tenant : query.tenants()) {
            sources.add(opener.open(tenant));
        }
        query.explanation().opened(sources);
        openedNanos = System.nanoTime();
        // The cached slices and the plugins' state describe the previous sources.
        slices = null;
        pluginState.clear();
    }

    /** Computes a query's result from one snapshot of the data. */
    @FunctionalInterface
    interface Answering<T> {
        T answer(QuerySession session) throws InterruptedException;
    }

    /**
     * Runs a query. If blocks are deleted before they are read, it restarts with a new snapshot.
     *
     * @throws QueueFullException if the tenant has too many queries already
     */
    static <T> T answer(QueryContext query, Services services, Answering<T> answering)
            throws InterruptedException {
        try (QuerySession session = new QuerySession(query, services)) {
            return CancellationPoint.during(query::check, () -> session.answer(answering));
        }
    }

    private <T> T answer(Answering<T> answering) throws InterruptedException {
        while (true) {
            try {
                openSources();
                return answering.answer(this);
            } catch (BlocksGoneException e) {
                restart("a block was deleted");
                for (TenantId tenant : query.tenants()) {
                    notDeleted.addAll(opener.lookFor(tenant, e.blocks()));
                }
            } catch (RuntimeException | Error | InterruptedException e) {
                failure = e;
                throw e;
            }
        }
    }

    private void restart(String reason) {
        closeSources();
        missing.clear();
        overBudget.clear();
        noted = Caveats.NONE;
        ended = new QueryRun.Progress(0, 0, JobWorkStats.NONE.plusSteps(ended.work().steps()));
        ranAgain(reason);
        queryAttempts++;
    }

    /** Returns whether the result must leave out a block that lacks objects. */
    private boolean isIncomplete(UUID block) {
        return queryAttempts == MAX_ATTEMPTS
                || notDeleted.contains(block)
                || opener.isIncomplete(block);
    }

    private void closeSources() {
        sources.forEach(TenantSources::close);
        sources.clear();
    }

    public List<TenantSources> sources() {
        return sources;
    }

    public QueryContext query() {
        return query;
    }

    /** Returns the {@link System#nanoTime} at which the sources were opened. */
    public long openedNanos() {
        return openedNanos;
    }

    /**
     * Returns all sources of the tenants: blocks, spans in memory, and partitions of the span log.
     */
    public List<SourceSlice> slices() throws InterruptedException {
        if (slices == null) {
            slices = new SessionSplitContext(this).listSources(0);
        }
        return slices;
    }

    /** Returns a plugin's object of a type, which is kept until the query opens new sources. */
    public <T> T pluginState(Class<T> type, Supplier<T> create) {
        return type.cast(pluginState.computeIfAbsent(type, _ -> create.get()));
    }

    /** See {@link Subqueries#duplicatesWarning}. */
    Optional<String> duplicatesWarning(Bounds times) throws InterruptedException {
        return DuplicateSources.warning(DuplicateSources.find(this, times));
    }

    public ResultCache cache() {
        return services.cache;
    }

    QueryFrontendConfig config() {
        return services.config;
    }

    /** Returns the stored blocks of all the query's tenants. */
    List<BlockMeta> blocks() {
        return sources.stream().flatMap(each -> each.blocks().stream()).toList();
    }

    /** Returns the recent data of all the query's tenants. */
    List<RecentPart> recent() {
        return sources.stream().flatMap(each -> each.recent().stream()).toList();
    }

    public BlockSelector selector() {
        return new BlockSelector(services.indexes, indexJobs);
    }

    public IndexStore indexes() {
        return services.indexes;
    }

    public IndexJobs indexJobs() {
        return indexJobs;
    }

    /** Selects the stored blocks in a task's window that the indexes do not rule out. */
    BlockSelection select(Task.OfTables<?> task) throws InterruptedException {
        return selector().select(blocks(), task);
    }

    /**
     * Plans the jobs that the indexes have not ruled out, in the order that they would have without
     * indexes.
     */
    List<PlannedJob> jobs(Task.OfTables<?> task, BlockSelection selection) {
        query.explanation().indexed(selection.use());
        return JobPlanner.plan(
                        sources,
                        task,
                        selection::isScanned,
                        services.cache::blocksOfResult,
                        targetBytes(task),
                        services.queue.scanSlots())
                .stream()
                .flatMap(job -> selection.cut(job).stream())
                .toList();
    }

    /**
     * Plans jobs on recent data, for the traces that have received spans since the task's moment.
     */
    List<PlannedJob> arrivals(SearchTask task) {
        List<PlannedJob> jobs = new ArrayList<>();
        for (TenantSources each : sources) {
            TenantSources.Arrivals arrivals = each.since(task.since());
            jobs.addAll(
                    JobPlanner.plan(
                            List.of(arrivals.places()),
                            task.among(arrivals.traces()),
                            targetBytes(task),
                            services.queue.scanSlots()));
        }
        return jobs;
    }

    /** Returns the {@link #jobs} sorted by the actual times of their data, newest first. */
    List<PlannedJob> newestFirst(Task.OfTables<?> task, BlockSelection selection) {
        return jobs(task, selection).stream()
                .map(selection::withTrueEnd)
                .sorted(PlannedJob.NEWEST_FIRST)
                .toList();
    }

    private long targetBytes(Task<?> task) {
        return usesMetricsLimits(task)
                ? config().metrics().targetBytesPerJob()
                : config().search().targetBytesPerJob();
    }

    private static boolean usesMetricsLimits(Task<?> task) {
        return switch (task) {
            case SeriesTask _, PluginTask<?> _ -> true;
            case Task.OfTables<?> _, Task.OfTraces<?> _, Task.OfParts<?> _, IndexTask<?> _ -> false;
        };
    }

    /** Runs as many jobs at a time as is configured for the kind of their task. */
    public void run(Task<?> task, List<PlannedJob> jobs, ResultMerger merger)
            throws InterruptedException {
        run(task, jobs, merger, _ -> {});
    }

    /** Runs jobs in the same way, and calls {@code progressed} as {@link QueryRun#await} does. */
    void run(
            Task<?> task, List<PlannedJob> jobs, ResultMerger merger, Consumer<QueryRun> progressed)
            throws InterruptedException {
        int concurrency =
                usesMetricsLimits(task)
                        ? config().metrics().concurrentJobs()
                        : config().search().concurrentJobs();
        run(jobs, merger, concurrency, progressed);
    }

    /**
     * Runs jobs, or takes their results from the cache, until all are merged.
     *
     * @param concurrency how many jobs may run at a time
     * @param progressed as for {@link QueryRun#await}
     */
    private void run(
            List<PlannedJob> jobs,
            ResultMerger merger,
            int concurrency,
            Consumer<QueryRun> progressed)
            throws InterruptedException {
        CachedJobs cached = new CachedJobs(services.cache, merger, query.explanation());
        int attempts = Math.max(1, config().maxRetries());
        run(
                new QueryRun.Plan(
                        jobs, merger, cached::find, concurrency, attempts, this::isIncomplete),
                cached,
                progressed);
        List<PlannedJob> again = cached.insufficient();
        if (!again.isEmpty()) {
            ranAgain("a cached result had too few traces");
            run(
                    new QueryRun.Plan(
                            again,
                            merger,
                            _ -> Optional.empty(),
                            concurrency,
                            attempts,
                            this::isIncomplete),
                    cached,
                    progressed);
        }
    }

    /** Runs jobs that ask for traces by their ids, or that prepare or complete a search. */
    public void runInOrder(List<PlannedJob> jobs, ResultMerger results)
            throws InterruptedException {
        if (jobs.isEmpty()) {
            return;
        }
        int concurrency = config().search().concurrentJobs();
        if (jobs.getFirst().job() instanceof Job.Lookup) {
            int shards = config().traceById().concurrentShards();
            concurrency = shards == 0 ? Integer.MAX_VALUE : shards;
        }
        run(jobs, results, concurrency, _ -> {});
    }

    /**
     * Runs index jobs. They are left out of the query's progress and of {@code explain}, whose jobs
     * tell how much of the data is scanned.
     */
    void runUncounted(List<PlannedJob> jobs, int concurrency, ResultMerger results)
            throws InterruptedException {
        int attempts = Math.max(1, config().maxRetries());
        QueryRun.Plan plan =
                new QueryRun.Plan(
                        jobs,
                        results,
                        _ -> Optional.empty(),
                        concurrency,
                        attempts,
                        this::isIncomplete);
        QueryRun run = new QueryRun(plan, services.queue, query, ExplainListener.NONE, account);
        try {
            run.await(admission, results::merge, () -> {});
        } finally {
            retried += run.retried();
        }
    }

    private void run(QueryRun.Plan plan, CachedJobs cached, Consumer<QueryRun> progressed)
            throws InterruptedException {
        QueryRun run = new QueryRun(plan, services.queue, query, account);
        running = run;
        try {
            run.await(
                    admission,
                    (job, result) -> {
                        mergedJobs++;
                        cached.beforeMerge(job, result);
                        plan.merger().merge(job, result);
                        hold(plan.merger().memoryBytes());
                    },
                    () -> progressed.accept(run));
        } finally {
            // The run's merged results may be large, so keep only its counts.
            ended = plus(ended, run.progress());
            retried += run.retried();
            running = null;
        }
    }

    private static QueryRun.Progress plus(QueryRun.Progress a, QueryRun.Progress b) {
        TreeSet<String> unreadable = new TreeSet<>(a.work().unreadable());
        unreadable.addAll(b.work().unreadable());
        return new QueryRun.Progress(
                a.jobs() + b.jobs(),
                a.completedJobs() + b.completedJobs(),
                a.work().plus(b.work()).withUnreadable(List.copyOf(unreadable)));
    }

    /** Notes for {@code explain} that work is repeated. */
    void ranAgain(String reason) {
        ended = plus(ended, new QueryRun.Progress(0, 0, JobWorkStats.NONE.ranAgain(reason)));
    }

    /** Records that some data is missing from the result. */
    void lacks(String what) {
        missing.add(what);
    }

    /**
     * Marks the result as limited, because the query has reached a limit of the server.
     *
     * @param jobs the jobs that were planned but not run; they count as not completed
     */
    void leftOut(int jobs, String reason) {
        ended = plus(ended, new QueryRun.Progress(jobs, 0, JobWorkStats.NONE));
        overBudget.add(reason);
    }

    /** Records caveats that have another reason than unreadable data. */
    void note(Caveats caveats) {
        noted = noted.plus(caveats);
    }

    /** The most memory that the answer may take. */
    long maxBytes() {
        return maxBytes;
    }

    /** Lets the answer exceed the usual limit, if other answers leave room for that. */
    void allowLargeAnswer() {
        maxBytes = services.memory.maxSoleAnswerBytes();
    }

    /**
     * Reserves memory for the result's current size.
     *
     * @throws AnswerTooLargeException if the size exceeds the limit of one result
     * @throws MemoryRefusedException if the results of other queries use the remaining memory
     */
    void hold(long bytes) {
        hold(bytes, maxBytes());
    }

    /**
     * Reserves memory for the result's current size, with a custom limit.
     *
     * @param most the limit that applies instead of {@link #maxBytes}
     */
    void hold(long bytes, long most) {
        if (bytes <= held) {
            return;
        }
        if (bytes > most) {
            throw new AnswerTooLargeException(
                    "the response exceeds the memory limit of "
                            + most
                            + " bytes per query: ask for fewer traces, fewer"
                            + " spans of each, or fewer series");
        }
        if (!answerMemory.awaitAnswer(bytes, query::check)) {
            throw MemoryRefusedException.overloaded(
                    "the responses of other queries use all memory available to this tenant");
        }
        held = bytes;
    }

    /** The most memory for {@link #holdPlan}. */
    long maxPlanBytes() {
        return services.memory.maxSoleAnswerBytes() - services.memory.maxAnswerBytes();
    }

    /** Reserves memory for the lists of traces in the query's jobs. */
    void holdPlan(long bytes) {
        if (!planMemory.awaitAnswer(bytes, query::check)) {
            throw MemoryRefusedException.overloaded(
                    "there is no memory for the ids of split traces");
        }
    }

    /** The {@link JobWorkStats#steps} of the runs that have ended. */
    Map<String, Integer> steps() {
        return ended.work().steps();
    }

    /** How many jobs have had a result so far, including cached ones. */
    int mergedJobs() {
        return mergedJobs;
    }

    /** Returns the query's statistics so far. */
    QueryWorkStats work() {
        QueryRun.Progress all = running == null ? ended : plus(ended, running.progress());
        TreeSet<String> unreadable = new TreeSet<>(missing);
        sources.forEach(s -> unreadable.addAll(s.missing()));
        unreadable.addAll(all.work().unreadable());
        Caveats caveats = new Caveats(List.copyOf(unreadable), List.copyOf(overBudget), List.of());
        return new QueryWorkStats(
                // In Tempo's searches and tag lists, an unfinished job is the only sign of a
                // partial result.
                Math.max(all.jobs(), all.completedJobs() + (caveats.equals(Caveats.NONE) ? 0 : 1)),
                all.completedJobs(),
                sources.stream().mapToInt(s -> s.blocks().size()).sum(),
                sources.stream()
                        .flatMap(s -> s.blocks().stream())
                        .mapToLong(meta -> meta.size())
                        .sum(),
                all.work(),
                caveats);
    }

    /**
     * Releases the result's memory once the client has the response, since it is held in some form
     * until then.
     */
    private void releaseAnswer() {
        // Only the reservation outlives the session.
        MemoryReservation memory = answerMemory;
        if (failure == null) {
            query.answered().whenComplete((_, _) -> memory.close());
        } else {
            memory.close();
        }
    }

    @Override
    public void close() {
        try {
            QueryWorkStats work = work();
            query.caller().report(work.caveats().plus(noted));
            query.usedMemory(account.peakBytes());
            query.explanation().ended(query, work);
            services.journal.ended(query, work, retried, failure);
        } finally {
            closeSources();
            releaseAnswer();
            planMemory.close();
            indexJobs.close();
            account.close();
            admission.close();
        }
    }
}
