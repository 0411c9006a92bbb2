package io.tempo.querier.frontend.split;

import com.google.common.collect.HashMultimap;
import com.google.common.collect.HashMultiset;
import com.google.common.collect.Lists;
import com.google.common.collect.Multiset;
import com.google.common.collect.SetMultimap;
import com.google.common.collect.Sets;
import com.google.common.primitives.Ints;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.HashRange;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.model.TraceIds;
import io.tempo.core.split.SourceId;
import io.tempo.querier.job.Answer;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.SourceSlice;
import io.tempo.querier.job.Task;
import io.tempo.querier.job.TraceSubset;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Finds the split traces for a query that needs whole traces, such as {@code {a} >> {b}}. The
 * query's scans leave these traces out, and further jobs join them. The newest split traces are
 * found first, so a search that ends early compares few sources.
 *
 * <p>A busy hour can have more split traces than fit in memory, so they are found in rounds. Each
 * round covers as many hours and hash ranges as fit in half of the memory that is reserved for
 * trace ids. After a round, the caller joins the traces that were found, and runs the scans
 * {@linkplain #byKnown whose split traces are now known}. It then calls {@link #release} to drop
 * the ids of these traces. So the memory does not grow with the time range or the traffic. Only the
 * thread that runs the query may use this class.
 */
public final class SplitTraces {

    /**
     * The memory per fragment: its ID is held by the scan of its source and by the job that joins
     * it.
     */
    private static final long FRAGMENT_BYTES = 2L * TraceId.BYTES;

    /** The results of this many jobs show how many more fit in a round. */
    private static final int FIRST_JOBS = 16;

    private final SplitContext context;
    private final Task.OfTables<?> task;
    private final Deque<PlannedJob> pending;
    private final List<SourceSlice> reachable;

    /** The keys of the targets of pending jobs. */
    private final Multiset<SourceId> unknown = HashMultiset.create();

    private final Map<SourceId, SourceSlice> found = new LinkedHashMap<>();

    /** The fragments that the last round has added to {@link #found}. */
    private final Map<SourceId, SourceSlice> fresh = new LinkedHashMap<>();

    /** For each source, the hash ranges in which it was compared with all its neighbours. */
    private final SetMultimap<SourceId, HashRange> compared = HashMultimap.create();

    /** The keys of the targets whose traces have all been evaluated, and whose ids were dropped. */
    private final Set<SourceId> released = new HashSet<>();

    private long fragments;

    /** The most fragments that one job has found; -1 before the first result. */
    private long largestResult = -1;

    /** The fragments that a job has found in its hash range. */
    private record Result(PlannedJob job, List<SourceSlice> shares) {}

    /** Plans the jobs that find the split traces of a task, without running them yet. */
    public SplitTraces(SplitContext context, Task.OfTables<?> task) throws InterruptedException {
        this.context = context;
        this.task = task;
        SplitPlanner.Plan plan = SplitPlanner.plan(context, task);
        this.reachable = plan.sources();
        this.pending = new ArrayDeque<>(plan.jobs());
        pending.forEach(job -> targetsOf(job).forEach(unknown::add));
    }

    private static List<SourceSlice> sourcesOf(PlannedJob find) {
        return ((Job.FindSplit) find.job()).scope().shares();
    }

    private static Task.FindSplit taskOf(PlannedJob find) {
        return ((Job.FindSplit) find.job()).task();
    }

    private static Stream<SourceId> targetsOf(PlannedJob find) {
        return sourcesOf(find).stream().limit(taskOf(find).targets()).map(SourceSlice::id);
    }

    /**
     * Returns the most fragments that a query may hold at a time. Beyond that, its result is
     * partial.
     */
    static int maxFragments(SplitContext context) {
        return Ints.saturatedCast(context.maxPlanBytes() / FRAGMENT_BYTES);
    }

    /** Returns whether no job that finds split traces is left to run. */
    public boolean isComplete() {
        return pending.isEmpty();
    }

    /**
     * Runs a round of up to {@code count} jobs that find split traces, and returns the jobs that
     * join and evaluate these.
     *
     * @param needed whether traces of a job's time can still change the answer
     */
    public List<PlannedJob> findMore(int count, Predicate<PlannedJob> needed)
            throws InterruptedException {
        fresh.clear();
        List<Result> results = new ArrayList<>();
        boolean allFitted = true;
        while (allFitted
                && results.size() < count
                && !pending.isEmpty()
                && (results.isEmpty() || room() > 0)) {
            long fitting = largestResult < 0 ? FIRST_JOBS : room() / Math.max(1, largestResult);
            allFitted =
                    find(takeJobs(Math.clamp(fitting, 1, count - results.size()), needed), results);
        }
        for (Result result : results) {
            followChains(result);
        }
        return JoinPlanner.plan(task, fresh.values());
    }

    /** The other half of the memory is for the last result of a round, and for chains. */
    private long room() {
        return maxFragments(context) / 2 - fragments;
    }

    private List<PlannedJob> takeJobs(int count, Predicate<PlannedJob> needed) {
        List<PlannedJob> jobs = new ArrayList<>();
        while (jobs.size() < count && !pending.isEmpty()) {
            PlannedJob job = pending.remove();
            if (needed.test(job)) {
                jobs.add(job);
            } else {
                targetsOf(job).forEach(unknown::remove);
            }
        }
        return jobs;
    }

    /** Adds the results that fit, and returns whether all did. The other jobs are pending again. */
    private boolean find(List<PlannedJob> jobs, List<Result> results) throws InterruptedException {
        List<PlannedJob> postponed = new ArrayList<>();
        context.runInOrder(
                jobs,
                (job, answer) -> {
                    List<SourceSlice> shares = sharesOf(job, taskOf(job).answerOf(answer));
                    long more = sizeOf(shares);
                    largestResult = Math.max(largestResult, more);
                    boolean fits = room() > 0 && fragments + more <= maxFragments(context);
                    if (!postponed.isEmpty() || (!fits && !results.isEmpty())) {
                        postponed.add(job);
                        return;
                    }
                    add(shares);
                    results.add(new Result(job, shares));
                    targetsOf(job).forEach(unknown::remove);
                    targetsOf(job).forEach(target -> compared.put(target, taskOf(job).range()));
                });
        postponed.reversed().forEach(pending::addFirst);
        return postponed.isEmpty();
    }

    private static List<SourceSlice> sharesOf(PlannedJob job, Answer.Ids answer) {
        List<SourceSlice> sources = sourcesOf(job);
        HashRange range = taskOf(job).range();
        return IntStream.range(0, answer.bySource().size())
                .mapToObj(i -> sources.get(i).with(range.select(answer.bySource().get(i))))
                .filter(share -> !share.traces().isEmpty())
                .toList();
    }

    private static long sizeOf(List<SourceSlice> shares) {
        return shares.stream().mapToLong(share -> share.traces().size()).sum();
    }

    /** Looks for further fragments next to those whose neighbours have not been compared. */
    private void followChains(Result result) throws InterruptedException {
        HashRange range = taskOf(result.job).range();
        List<SourceSlice> edge = new ArrayList<>();
        for (SourceSlice share : result.shares) {
            Set<HashRange> done = compared.get(share.id());
            if (!done.contains(range) && !done.contains(HashRange.ALL)) {
                edge.add(
                        share.with(
                                share.traces()
                                        .filter(id ->
                                                done.stream().noneMatch(one -> one.contains(id)))));
            }
        }
        if (sizeOf(edge) > 0) {
            Set<SourceId> searched =
                    Set.copyOf(Lists.transform(sourcesOf(result.job), SourceSlice::id));
            add(
                    FragmentChainLookup.follow(
                            context, edge, reachable.stream(), searched, range, task.usesIndex()));
        }
    }

    private void add(List<SourceSlice> shares) {
        long more = sizeOf(shares);
        if (fragments > 0 && more > 0 && fragments + more > maxFragments(context)) {
            context.lacks(Task.FindSplit.tooMany(maxFragments(context)));
            return;
        }
        context.holdPlan(FRAGMENT_BYTES * (fragments + more));
        for (SourceSlice share : shares) {
            SourceId key = share.id();
            TraceIds known = tracesOf(key);
            SourceSlice added = share.with(share.traces().filter(id -> !known.contains(id)));
            if (!added.traces().isEmpty() && !released.contains(key)) {
                found.merge(key, added, SplitTraces::union);
                fresh.merge(key, added, SplitTraces::union);
                fragments += added.traces().size();
            }
        }
    }

    /**
     * Drops the ids that later rounds do not need, if memory is getting short. Call it after the
     * joins and scans of a round.
     *
     * @param scans the scans that have not run yet
     */
    public void release(List<PlannedJob> scans) {
        if (pending.isEmpty() || fragments <= maxFragments(context) / 4) {
            return;
        }
        fresh.clear();
        Set<SourceId> needed = new HashSet<>(unknown.elementSet());
        scans.stream().flatMap(this::keysOf).forEach(needed::add);
        released.addAll(Sets.difference(compared.keySet(), needed));
        // A later job finds a trace again in its neighbours, where it must count as known.
        pending.forEach(job -> sourcesOf(job).forEach(source -> needed.add(source.id())));
        found.keySet().removeIf(key -> released.contains(key) || !needed.contains(key));
        fragments = sizeOf(List.copyOf(found.values()));
    }

    private static SourceSlice union(SourceSlice a, SourceSlice b) {
        return a.with(a.traces().union(b.traces()));
    }

    private TraceIds tracesOf(SourceId source) {
        return found.containsKey(source) ? found.get(source).traces() : TraceIds.NONE;
    }

    /** Returns the blocks that have fragments of the last round. */
    public Stream<BlockMeta> blocksWithFragments() {
        return fresh.values().stream().flatMap(share -> share.source().block().stream());
    }

    /**
     * Returns the jobs that evaluate each fragment of the last round in some blocks as if it were a
     * whole trace.
     */
    public List<PlannedJob> fragmentsIn(Predicate<BlockMeta> blocks) {
        return fresh.values().stream()
                .filter(share -> share.source().block().filter(blocks).isPresent())
                .flatMap(share -> JoinPlanner.plan(task, List.of(share)).stream())
                .toList();
    }

    /**
     * Divides scans by whether the split traces of their sources have all been found. Small blocks
     * that share a scan are separated if one with split traces would have to wait for another.
     */
    public Map<Boolean, List<PlannedJob>> byKnown(List<PlannedJob> scans) {
        return scans.stream()
                .flatMap(scan ->
                        !areKnown(scan)
                                        && keysOf(scan)
                                                .anyMatch(key ->
                                                        found.containsKey(key)
                                                                && !unknown.contains(key))
                                ? scan.byBlock().stream()
                                : Stream.of(scan))
                .collect(Collectors.partitioningBy(this::areKnown));
    }

    private boolean areKnown(PlannedJob scan) {
        return keysOf(scan).noneMatch(unknown::contains);
    }

    /**
     * Returns a scan that leaves out the split traces. If one of its blocks has any, each block
     * gets a job of its own.
     */
    public Stream<PlannedJob> without(PlannedJob scan) {
        List<TraceIds> split = keysOf(scan).filter(found::containsKey).map(this::tracesOf).toList();
        if (scan.job().scope() instanceof JobScope.Places && !split.isEmpty()) {
            return scan.byBlock().stream().flatMap(this::without);
        }
        boolean isRemote = scan.job().scope() instanceof JobScope.Partitions;
        Job.Scan job = (Job.Scan) scan.job();
        TraceSubset subset = new TraceSubset(TraceIds.union(split), isRemote);
        return Stream.of(scan.with(new Job.Scan(job.tenant(), job.task(), job.scope(), subset)));
    }

    private Stream<SourceId> keysOf(PlannedJob scan) {
        TenantId tenant = scan.job().tenant();
        if (!(scan.job().scope() instanceof JobScope.Partitions all)) {
            return scan.byBlock().stream().map(one -> one.slice().id());
        }
        // Partitions that have moved are several sources.
        return Stream.concat(
                        found.values().stream(),
                        pending.stream().flatMap(job -> sourcesOf(job).stream()))
                .filter(share ->
                        share.tenant().equals(tenant)
                                && share.source() instanceof JobScope.Partitions some
                                && all.numbers().containsAll(some.numbers()))
                .map(SourceSlice::id)
                .distinct();
    }
}
