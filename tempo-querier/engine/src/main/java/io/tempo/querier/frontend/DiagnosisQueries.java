package io.tempo.querier.frontend;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.LinkedListMultimap;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.Multimaps;
import com.google.common.collect.Sets;

import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.columns.Bounds;
import io.tempo.core.index.facts.ErrorsByBlock;
import io.tempo.core.index.facts.SummedFacts;
import io.tempo.core.index.file.Cacheable;
import io.tempo.core.index.search.IndexPredicate;
import io.tempo.core.model.HashRange;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.model.TraceIds;
import io.tempo.core.search.TopTraces;
import io.tempo.core.search.TraceMatch;
import io.tempo.querier.facts.FactQuery;
import io.tempo.querier.facts.FactResult;
import io.tempo.querier.facts.JoinQuery;
import io.tempo.querier.facts.JoinResult;
import io.tempo.querier.facts.SumStoredCounts;
import io.tempo.querier.frontend.index.DayFileSums;
import io.tempo.querier.frontend.split.JoinPlanner;
import io.tempo.querier.frontend.split.SharedJoins;
import io.tempo.querier.job.Answer;
import io.tempo.querier.job.FactTask;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobFeature;
import io.tempo.querier.job.JoinTask;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.Scope;
import io.tempo.querier.job.SearchTask;
import io.tempo.querier.job.SeriesTask;
import io.tempo.querier.job.SourceSlice;
import io.tempo.querier.job.SpanFilter;
import io.tempo.querier.job.SumsQuery;
import io.tempo.querier.job.Task;
import io.tempo.querier.sources.Sources;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * The queries behind one answer of the diagnosis or the map. They share one view of the data, one
 * place in the queue and one time limit. Calls block, and fail as those of {@link QueryFrontend}
 * do. For one thread.
 */
public final class DiagnosisQueries {

    /** So few traces share no pages of their blocks, so small jobs read them side by side. */
    private static final int FEW_TRACES = 500;

    private static final int FEW_TRACES_PER_JOB = 128;

    private final QuerySession session;
    private final TraceLookup lookup;
    private final SharedJoins joins;
    private final long startNanos = System.nanoTime();
    private final SourceTimes times = new SourceTimes(this);
    private List<SourceSlice> sources;
    private Map<Object, List<HashRange>> recentHashRanges;

    /** Makes an answer. It is called again if a block is deleted meanwhile. */
    @FunctionalInterface
    public interface Answering<T> {
        T answer(DiagnosisQueries queries) throws InterruptedException;
    }

    /** A trace, and the keys of the sources that have its fragments. */
    public record Located(TraceId id, List<Object> sources) {}

    DiagnosisQueries(QuerySession session, TraceLookup lookup, SharedJoins joins) {
        this.session = session;
        this.lookup = lookup;
        this.joins = joins;
    }

    /** All sources of the tenants: blocks, spans in memory, and partitions of the span log. */
    public List<SourceSlice> sources() throws InterruptedException {
        if (sources == null) {
            sources = new SessionSplitContext(session).listSources(0);
        }
        return sources;
    }

    /**
     * The warning for a result that joins no traces, if Tempo 2 may have stored spans of its time
     * range, in unix nanoseconds, twice.
     */
    public Optional<String> duplicatesWarning(Bounds times) {
        if (session.sources().stream()
                .allMatch(
                        all -> all.onlyDuplicates(times.min(), times.max()).blocks().size() < 2)) {
            return Optional.empty();
        }
        return Optional.of(
                "Tempo 2 may have stored spans of this time in several blocks. They may count"
                        + " twice or more until compaction has removed the duplicates.");
    }

    /** When the sources have their traces. */
    public SourceTimes times() {
        return times;
    }

    /** The joins that the requests of a UI page share. */
    public SharedJoins joins() {
        return joins;
    }

    /** Tells the sources that may meet a condition, as far as their indexes know. */
    public Predicate<SourceSlice> mayMeet(List<SourceSlice> some, IndexPredicate condition)
            throws InterruptedException {
        List<BlockMeta> blocks = some.stream().flatMap(source -> source.stored().stream()).toList();
        Predicate<BlockMeta> passes = session.selector().mayMeet(blocks, condition);
        return source -> source.stored().map(passes::test).orElse(true);
    }

    /**
     * Runs a query on rows, with one job for each of some sources.
     *
     * @param scopes sources, or row groups of them
     * @param answers takes the answer of each job with its source, in the order of the sources
     */
    public void ask(
            FactQuery query, List<SourceSlice> scopes, BiConsumer<SourceSlice, FactResult> answers)
            throws InterruptedException {
        ask(_ -> query, scopes, answers);
    }

    /** As the other {@code ask}, with a query that depends on the source. */
    public void ask(
            Function<SourceSlice, FactQuery> queries,
            List<SourceSlice> scopes,
            BiConsumer<SourceSlice, FactResult> answers)
            throws InterruptedException {
        if (scopes.isEmpty()) {
            return;
        }
        IdentityHashMap<FactQuery, FactTask> tasks = new IdentityHashMap<>();
        List<PlannedJob> jobs = new ArrayList<>();
        for (SourceSlice one : scopes) {
            FactTask task =
                    tasks.computeIfAbsent(
                            queries.apply(one), query -> new FactTask(query, startNanos));
            String name =
                    one.source() instanceof Scope.Partitions some
                            ? some.name()
                            : one.key().toString();
            Job job = new Job(one.tenant(), task, one.source());
            jobs.add(new PlannedJob(job, name, one.times().min(), one.times().max()));
        }
        Merger merger =
                (done, result) -> {
                    // A job on several partitions may have been split.
                    Job job = done.job();
                    Bounds bounds = new Bounds(done.startNanos(), done.endNanos());
                    answers.accept(
                            new SourceSlice(job.tenant(), job.scope(), bounds, TraceIds.NONE),
                            ((FactTask) job.task()).answerOf(result).rows());
                };
        session.run(jobs.getFirst().job().task(), jobs, merger, _ -> {});
    }

    /** Whether jobs that require a feature may be planned. */
    public boolean queriersSupport(JobFeature feature) {
        return session.queriersSupport(feature);
    }

    /**
     * Asks the live-stores for the hash ranges of their traces, by the key of their source. One
     * that does not tell them has no entry.
     */
    public Map<Object, List<HashRange>> recentHashRanges() throws InterruptedException {
        if (recentHashRanges == null) {
            Map<Object, List<HashRange>> ranges = new HashMap<>();
            List<PlannedJob> jobs = new ArrayList<>();
            for (SourceSlice source : sources()) {
                if (source.source() instanceof Scope.Partitions partitions) {
                    jobs.add(PlannedJob.of(partitions, source.tenant(), Task.ListRecent.RANGES));
                }
            }
            session.runInOrder(
                    jobs,
                    (done, result) ->
                            ranges.put(
                                    SourceSlice.keyOf(done.job().tenant(), done.job().scope()),
                                    Task.ListRecent.RANGES.answerOf(result).ranges()));
            ranges.values().removeIf(List::isEmpty);
            recentHashRanges = ranges;
        }
        return recentHashRanges;
    }

    /**
     * A job that joins the split traces of some sources or their row groups, at least one. They
     * share no trace with other sources.
     */
    public record Join<R extends JoinResult>(
            JoinQuery<R> query, List<SourceSlice> scopes, Consumer<R> result) {}

    /**
     * Runs joins, and passes on their results in their order. Queriers must {@linkplain
     * #queriersSupport support} {@link JobFeature#RANGE_JOINS}.
     */
    // A job's result has the type of its query.
    @SuppressWarnings("unchecked")
    public <R extends JoinResult> void join(List<Join<R>> joins) throws InterruptedException {
        IdentityHashMap<Task<?>, Join<R>> byTask = new IdentityHashMap<>();
        List<PlannedJob> jobs = new ArrayList<>();
        for (Join<R> join : joins) {
            JoinTask task = new JoinTask(join.query, startNanos);
            byTask.put(task, join);
            jobs.add(JoinPlanner.jobOn(task, join.scopes, SourceSlice.timesOf(join.scopes)));
        }
        if (!jobs.isEmpty()) {
            Merger merger =
                    (done, result) ->
                            byTask.get(done.job().task())
                                    .result
                                    .accept((R) ((Answer.Joined) result.answer()).result());
            session.run(jobs.getFirst().job().task(), jobs, merger, _ -> {});
        }
    }

    /**
     * Reads the sums that day files have of some sources, and returns the sources that were in none
     * of them.
     *
     * @param sums as for {@link DayFileSums#read}
     */
    public <T extends Cacheable> List<SourceSlice> readSums(
            SumsQuery<T> query, List<SourceSlice> wanted, BiConsumer<T, List<BlockMeta>> sums)
            throws InterruptedException {
        Set<BlockMeta> summed = Sets.newIdentityHashSet();
        for (Sources ofTenant : session.sources()) {
            List<BlockMeta> blocks =
                    wanted.stream()
                            .filter(source -> source.tenant().equals(ofTenant.tenant()))
                            .flatMap(source -> source.stored().stream())
                            .toList();
            if (!blocks.isEmpty()) {
                summed.addAll(session.dayFileSums(ofTenant).read(query, blocks, sums));
            }
        }
        return wanted.stream()
                .filter(one -> one.stored().filter(summed::contains).isEmpty())
                .toList();
    }

    /**
     * Returns the errors of whole blocks, which are numbered as in the list. Only blocks that are
     * in no day file take a job.
     */
    public ErrorsByBlock errorsOf(List<SourceSlice> blocks) throws InterruptedException {
        IdentityHashMap<BlockMeta, Integer> numbers = new IdentityHashMap<>();
        Map<Object, Integer> numbersByKey = new HashMap<>();
        for (int i = 0; i < blocks.size(); i++) {
            numbers.put(blocks.get(i).source().block().orElseThrow(), i);
            numbersByKey.put(blocks.get(i).key(), i);
        }
        ErrorsByBlock errors = new ErrorsByBlock(blocks.size());
        List<SourceSlice> rest =
                readSums(
                        new SumsQuery.Errors(),
                        blocks,
                        (sum, members) ->
                                errors.add(
                                        sum,
                                        member -> numbers.getOrDefault(members.get(member), -1)));
        ask(
                new SumStoredCounts(SummedFacts.REQUEST_PLAN),
                rest,
                (block, answer) -> {
                    errors.add(numbersByKey.get(block.key()), answer.countTable());
                    times.add(block, answer.countTable());
                });
        return errors;
    }

    /** Returns how many jobs have had a result so far, including cached ones. */
    public int jobs() {
        return session.mergedJobs();
    }

    /**
     * Says how much memory the diagnosis holds by now.
     *
     * @throws io.tempo.core.search.AnswerTooLargeException if no answer may take so much
     */
    public void hold(long bytes) {
        session.hold(bytes);
    }

    /**
     * Says how much memory the diagnosis's joins of split traces take; up to {@link #maxJoinBytes}.
     */
    public void holdJoins(long bytes) {
        session.holdPlan(bytes);
    }

    /** The most memory for the joins of one answer of the diagnosis. */
    public long maxJoinBytes() {
        return session.maxPlanBytes();
    }

    /** The given traces that a search finds, each joined from its fragments. */
    public List<TraceMatch> search(SearchTask task, Collection<Located> traces)
            throws InterruptedException {
        TopTraces top =
                new TopTraces(task.order(), task.limits().traces(), () -> 0, Long.MAX_VALUE);
        Merger merger = (_, result) -> task.answerOf(result).traces().forEach(top::add);
        session.run(task, jobsOn(task, traces), merger, _ -> {});
        return top.results();
    }

    /** The series of some traces, each joined from its fragments. */
    public MetricsAnswer metrics(SeriesTask task, Collection<Located> traces)
            throws InterruptedException {
        return new SeriesMerger(session, this, task, 0).answer(jobsOn(task, traces));
    }

    /**
     * The sources with some keys. If one has been merged or moved since, all sources may have its
     * spans.
     */
    public List<SourceSlice> sourcesOf(Collection<Object> keys) throws InterruptedException {
        Set<Object> wanted = Set.copyOf(keys);
        List<SourceSlice> found =
                sources().stream().filter(one -> wanted.contains(one.key())).toList();
        return found.size() == wanted.size() ? found : sources();
    }

    private List<PlannedJob> jobsOn(Task.OfTables<?> task, Collection<Located> traces)
            throws InterruptedException {
        Map<Object, SourceSlice> byKey = new LinkedHashMap<>();
        ListMultimap<Object, TraceId> ids = ArrayListMultimap.create();
        for (var some : Multimaps.index(traces, Located::sources).asMap().entrySet()) {
            for (SourceSlice source : sourcesOf(some.getKey())) {
                byKey.put(source.key(), source);
                some.getValue().forEach(trace -> ids.put(source.key(), trace.id));
            }
        }
        ListMultimap<TenantId, SourceSlice> shares = LinkedListMultimap.create();
        byKey.forEach(
                (key, source) ->
                        shares.put(source.tenant(), source.with(TraceIds.of(ids.get(key)))));
        int tracesPerJob =
                traces.size() <= FEW_TRACES ? FEW_TRACES_PER_JOB : JoinPlanner.TRACES_PER_JOB;
        return shares.asMap().values().stream()
                .flatMap(ofTenant -> JoinPlanner.plan(task, ofTenant, tracesPerJob).stream())
                .toList();
    }

    /** The series of a metrics query. */
    public MetricsAnswer metrics(SeriesTask task) throws InterruptedException {
        return new SeriesMerger(session, this, task, 0).answer(PartialAnswers.unwanted());
    }

    /** The traces that match, in the order of the search. */
    public List<TraceMatch> search(SearchTask task) throws InterruptedException {
        return new SearchRun(session, task, SearchPage.FIRST, PartialAnswers.unwanted())
                .run(false)
                .traces();
    }

    /** A trace; of one that exceeds the limit of the query, the oldest spans. */
    public TracesData trace(TraceQuery query) throws InterruptedException {
        return lookup.find(session, query, SpanFilter.ALL).trace();
    }

    /** The most memory that the answer of one query may take. */
    public long maxAnswerBytes() {
        return session.maxBytes();
    }

    /** The encoded size of the largest trace that one answer can hold. */
    public long maxWholeTraceBytes() {
        return TraceLookup.maxWholeBytes(maxAnswerBytes());
    }

    /** What the queries so far could not read. */
    public List<String> unreadable() {
        return session.work().unreadable();
    }
}
