package io.tempo.querier.frontend.split;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.columns.Bounds;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.model.TraceIds;
import io.tempo.core.split.FragmentSource;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.SourceSlice;
import io.tempo.querier.job.Task;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiFunction;

/**
 * Plans the jobs that join split traces and evaluate the query on them. A job covers a range of
 * trace IDs in sources that are close in time, so it reads each Parquet page only once for all its
 * traces. Fragments further apart than {@link FragmentSource#REACH} are never joined by the same
 * job. Otherwise a trace's start, and so its position in the results, could differ from one page of
 * results to the next.
 */
public final class JoinPlanner {
    /**
     * The usual limit on the traces of one job. It is low enough that the split traces of some
     * minutes keep several processors busy.
     */
    public static final int TRACES_PER_JOB = 2_048;

    /**
     * Each job costs requests to all its sources, this many small blocks are divided by time first.
     */
    private static final int SOURCES_PER_JOB = 16;

    private final Task.OfTables<?> task;

    /** The sources, by ascending start time. */
    private final List<SourceSlice> sources;

    private final Map<BatchKey, Batch> open = new LinkedHashMap<>();
    private final List<PlannedJob> jobs = new ArrayList<>();

    /** A trace has a second cluster if some of its fragments are far from the first. */
    private record BatchKey(int sources, int cluster) {}

    private static final class Batch {
        final Map<Integer, TraceIds.Builder> bySource = new HashMap<>();
        int traces;
    }

    private JoinPlanner(Task.OfTables<?> task, Collection<SourceSlice> shares) {
        this.task = task;
        Comparator<SourceSlice> order =
                Comparator.comparingLong((SourceSlice share) -> share.times().min())
                        .thenComparing(share -> share.stored().map(BlockMeta::blockId).toString());
        this.sources =
                shares.stream().filter(one -> !one.traces().isEmpty()).sorted(order).toList();
    }

    /**
     * Plans the jobs that join split traces, newest first. {@code shares} lists the traces to read
     * from each source, and names no source twice.
     */
    public static List<PlannedJob> plan(Task.OfTables<?> task, Collection<SourceSlice> shares) {
        JoinPlanner planner = new JoinPlanner(task, shares);
        TraceIds all = TraceIds.union(shares.stream().map(SourceSlice::traces).toList());
        for (int from = 0; from < all.size(); from += TRACES_PER_JOB) {
            planner.addRange(all.slice(from, Math.min(all.size(), from + TRACES_PER_JOB)));
        }
        planner.open.values().forEach(planner::close);
        planner.jobs.sort(PlannedJob.NEWEST_FIRST);
        return planner.jobs;
    }

    private void addRange(TraceIds range) {
        List<TraceIds> bySource =
                sources.stream()
                        .map(source -> source.traces().between(range.get(0), range.last()))
                        .toList();
        int[] next = new int[sources.size()];
        int[] holders = new int[sources.size()];
        for (int i = 0; i < range.size(); i++) {
            TraceId id = range.get(i);
            int count = 0;
            for (int source = 0; source < next.length; source++) {
                TraceIds own = bySource.get(source);
                if (next[source] < own.size() && own.get(next[source]).equals(id)) {
                    next[source]++;
                    holders[count++] = source;
                }
            }
            addTrace(id, Arrays.copyOf(holders, count));
        }
    }

    private void addTrace(TraceId id, int[] holders) {
        for (int from = 0, to = 0, cluster = 0; from < holders.length; from = to) {
            Bounds times = sources.get(holders[to++]).times();
            while (to < holders.length
                    && FragmentSource.areNear(times, sources.get(holders[to]).times())) {
                times = times.union(sources.get(holders[to++]).times());
            }
            if (times.min() <= task.endNanos() && times.max() >= task.startNanos()) {
                add(
                        id,
                        Arrays.copyOfRange(holders, from, to),
                        new BatchKey(holders[to - 1] / SOURCES_PER_JOB, cluster++));
            }
        }
    }

    private void add(TraceId id, int[] holders, BatchKey key) {
        Batch batch = open.computeIfAbsent(key, _ -> new Batch());
        for (int source : holders) {
            batch.bySource.computeIfAbsent(source, _ -> new TraceIds.Builder()).add(id);
        }
        if (++batch.traces == TRACES_PER_JOB) {
            close(open.remove(key));
        }
    }

    private void close(Batch batch) {
        List<SourceSlice> shares = new ArrayList<>();
        new TreeMap<>(batch.bySource)
                .forEach((source, ids) -> shares.add(sources.get(source).with(ids.build())));
        jobs.add(jobOn(task, shares, SourceSlice.timesOf(shares)));
    }

    /**
     * Returns one job on some sources, whose traces start within {@code times}. The job's time ends
     * later if a block has a trace from a clock that is ahead.
     */
    public static PlannedJob jobOn(
            BiFunction<TenantId, JobScope.Shares, Job> job,
            List<SourceSlice> shares,
            Bounds times) {
        long end =
                shares.stream()
                        .flatMap(share -> share.source().block().stream())
                        .mapToLong(BlockMeta::latestStartNanos)
                        .reduce(times.max(), Math::max);
        return new PlannedJob(
                job.apply(shares.getFirst().tenant(), new JobScope.Shares(shares)),
                JobScope.Shares.NAME,
                times.min(),
                end);
    }

    /** Returns one job that evaluates a task on the joined traces of some sources. */
    public static PlannedJob jobOn(Task.OfTables<?> task, List<SourceSlice> shares, Bounds times) {
        return jobOn((tenant, scope) -> new Job.Scan(tenant, task, scope), shares, times);
    }

    static PlannedJob jobOn(Task.FindSplit task, List<SourceSlice> shares, Bounds times) {
        return jobOn((tenant, scope) -> new Job.FindSplit(tenant, task, scope), shares, times);
    }
}
