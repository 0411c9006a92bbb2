package io.tempo.querier.frontend.split;

import com.google.common.collect.Lists;
import com.google.common.primitives.Ints;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.model.TraceIds;
import io.tempo.querier.job.Answer;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.Scope;
import io.tempo.querier.job.SourceFragments;
import io.tempo.querier.job.Task;
import io.tempo.querier.job.TraceSubset;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The split traces of a query that judges whole traces. Scans of sources leave them out, and
 * further jobs join them. They are found newest first, so a search that ends early compares few
 * sources. For the query's thread.
 */
public final class SplitTraces {

    /** An id is in the scan of its source and in a job that joins it. */
    private static final long FRAGMENT_BYTES = 2L * TraceId.BYTES;

    private final SplitContext context;
    private final Task.OfTables<?> task;
    private final Deque<PlannedJob> pending;
    private final List<SourceFragments> reachable;

    /** The keys of the targets of pending jobs. */
    private final Set<Object> unknown = new HashSet<>();

    private final Map<Object, SourceFragments> found = new LinkedHashMap<>();

    /** The keys of the sources that were compared with all their neighbours. */
    private final Set<Object> compared = new HashSet<>();

    private long fragments;

    /** Plans the jobs that find the split traces of a task, without running them yet. */
    public SplitTraces(SplitContext context, Task.OfTables<?> task) throws InterruptedException {
        this.context = context;
        this.task = task;
        SplitPlanner.Plan plan = SplitPlanner.plan(context, task);
        this.reachable = plan.sources();
        this.pending = new ArrayDeque<>(plan.jobs());
        pending.forEach(job -> targetsOf(job).forEach(unknown::add));
    }

    private static List<SourceFragments> sourcesOf(PlannedJob find) {
        return ((Scope.Shares) find.job().scope()).shares();
    }

    private static Stream<Object> targetsOf(PlannedJob find) {
        return sourcesOf(find).stream()
                .limit(((Task.FindSplit) find.job().task()).targets())
                .map(SourceFragments::key);
    }

    /** A query whose split traces have more fragments is partial. */
    static int maxFragments(SplitContext context) {
        return Ints.saturatedCast(context.maxPlanBytes() / FRAGMENT_BYTES);
    }

    /** Returns whether no job that finds split traces is left to run. */
    public boolean isComplete() {
        return pending.isEmpty();
    }

    /** Finds all split traces, for {@link #joins}. */
    public void findAll() throws InterruptedException {
        find(Integer.MAX_VALUE, _ -> true);
    }

    /**
     * Runs so many more jobs that find split traces; returns the jobs that judge these.
     *
     * @param needed whether traces of a job's time can still change the answer
     */
    public List<PlannedJob> findMore(int count, Predicate<PlannedJob> needed)
            throws InterruptedException {
        return JoinPlanner.plan(task, find(count, needed));
    }

    /** Returns the fragments that were not known before. */
    private Collection<SourceFragments> find(int count, Predicate<PlannedJob> needed)
            throws InterruptedException {
        List<PlannedJob> jobs = new ArrayList<>();
        while (jobs.size() < count && !pending.isEmpty()) {
            PlannedJob job = pending.remove();
            targetsOf(job).forEach(unknown::remove);
            if (needed.test(job)) {
                jobs.add(job);
                targetsOf(job).forEach(compared::add);
            }
        }
        Map<Object, SourceFragments> fresh = new LinkedHashMap<>();
        Map<Set<Object>, List<SourceFragments>> atEdges = new LinkedHashMap<>();
        context.runInOrder(
                jobs,
                (job, result) -> {
                    List<SourceFragments> sources = sourcesOf(job);
                    List<TraceIds> traces = ((Answer.Ids) result.answer()).bySource();
                    List<SourceFragments> shares =
                            IntStream.range(0, traces.size())
                                    .mapToObj(i -> sources.get(i).with(traces.get(i)))
                                    .filter(share -> !share.traces().isEmpty())
                                    .toList();
                    add(shares, fresh);
                    Set<Object> keys = Set.copyOf(Lists.transform(sources, SourceFragments::key));
                    List<SourceFragments> edge =
                            atEdges.computeIfAbsent(keys, _ -> new ArrayList<>());
                    shares.stream().filter(one -> !compared.contains(one.key())).forEach(edge::add);
                });
        for (var edge : atEdges.entrySet()) {
            add(
                    ChainLookup.follow(context, edge.getValue(), reachable.stream(), edge.getKey()),
                    fresh);
        }
        return fresh.values();
    }

    private void add(List<SourceFragments> shares, Map<Object, SourceFragments> fresh) {
        long more = shares.stream().mapToLong(share -> share.traces().size()).sum();
        if (fragments > 0 && more > 0 && fragments + more > maxFragments(context)) {
            context.lacks(Task.FindSplit.tooMany(maxFragments(context)));
            return;
        }
        context.holdPlan(FRAGMENT_BYTES * (fragments + more));
        for (SourceFragments share : shares) {
            Object key = share.key();
            TraceIds known = tracesOf(key);
            SourceFragments added = share.with(share.traces().filter(id -> !known.contains(id)));
            if (!added.traces().isEmpty()) {
                found.merge(key, added, SplitTraces::union);
                fresh.merge(key, added, SplitTraces::union);
                fragments += added.traces().size();
            }
        }
    }

    private static SourceFragments union(SourceFragments a, SourceFragments b) {
        return a.with(a.traces().union(b.traces()));
    }

    private TraceIds tracesOf(Object source) {
        return found.containsKey(source) ? found.get(source).traces() : TraceIds.NONE;
    }

    /** Returns the jobs that join and evaluate the split traces found so far. */
    public List<PlannedJob> joins() {
        return JoinPlanner.plan(task, found.values());
    }

    /** Returns the jobs that evaluate each fragment in some blocks as if it were a whole trace. */
    public List<PlannedJob> fragmentsIn(Predicate<BlockMeta> blocks) {
        return found.values().stream()
                .filter(share -> share.source().block().filter(blocks).isPresent())
                .flatMap(share -> JoinPlanner.plan(task, List.of(share)).stream())
                .toList();
    }

    /** Returns whether the split traces of a scan's sources have all been found. */
    public boolean areKnown(PlannedJob scan) {
        return keysOf(scan).noneMatch(unknown::contains);
    }

    /**
     * Returns a scan that leaves out the split traces. If one of its blocks has any, each block
     * gets a job of its own.
     */
    public Stream<PlannedJob> without(PlannedJob scan) {
        List<TraceIds> split = keysOf(scan).filter(found::containsKey).map(this::tracesOf).toList();
        if (scan.job().scope() instanceof Scope.Places && !split.isEmpty()) {
            return scan.byBlock().stream().flatMap(this::without);
        }
        boolean isRemote = scan.job().scope() instanceof Scope.Partitions;
        return Stream.of(scan.with(new TraceSubset(TraceIds.union(split), isRemote)));
    }

    private Stream<Object> keysOf(PlannedJob scan) {
        TenantId tenant = scan.job().tenant();
        if (!(scan.job().scope() instanceof Scope.Partitions all)) {
            return scan.byBlock().stream()
                    .map(one -> SourceFragments.keyOf(tenant, one.job().scope()));
        }
        // Partitions that have moved are several sources.
        return Stream.concat(
                        found.values().stream(),
                        pending.stream().flatMap(job -> sourcesOf(job).stream()))
                .filter(
                        share ->
                                share.tenant().equals(tenant)
                                        && share.source() instanceof Scope.Partitions some
                                        && all.numbers().containsAll(some.numbers()))
                .map(SourceFragments::key)
                .distinct();
    }
}
