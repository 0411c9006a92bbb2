package io.tempo.querier.facts.frontend;

import io.tempo.core.block.BlockIdentity;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.facts.RouteSeries;
import io.tempo.core.facts.RouteSeriesAccumulator;
import io.tempo.core.model.TenantId;
import io.tempo.querier.facts.FactResult;
import io.tempo.querier.facts.job.FactTask;
import io.tempo.querier.facts.plan.ReadBudget;
import io.tempo.querier.frontend.QuerySession;
import io.tempo.querier.frontend.ResultCache;
import io.tempo.querier.frontend.ResultMerger;
import io.tempo.querier.job.CachedResult;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.JobWorkStats;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.SourceSlice;
import io.tempo.querier.job.TaskKey;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Reads the route series of many stored blocks, and caches their sums in the {@link ResultCache}.
 * Separate results for each block would not fit in that cache. A sum is hardly larger than one
 * block's result, because the blocks of all partitions have the same routes and steps.
 *
 * <p>Each sum covers a <em>batch</em>, which is the blocks of one period and one compaction level.
 * New blocks are added to their batch's sum, and compacting small blocks does not invalidate the
 * sums of large ones. An instance is used once, by the thread that runs the query.
 */
final class RouteSums implements ResultMerger {
    private final QuerySession session;
    private final FactTask task;
    private final TaskKey key;
    private final int stepSeconds;
    private final int maxCells;
    private final Consumer<RouteSeries> sums;

    /** The batches that wait for results, in the order of their jobs. */
    private final Deque<Batch> open = new ArrayDeque<>();

    private record Period(TenantId tenant, long number, int compactionLevel) {}

    private static final class Batch {
        /**
         * The batch's blocks. The blocks of the cached sum come first, so the new sum replaces it.
         */
        final List<BlockMeta> blocks = new ArrayList<>();

        final TenantId tenant;
        final RouteSeriesAccumulator series;
        int missing;
        boolean isWhole = true;

        Batch(TenantId tenant, RouteSeriesAccumulator series) {
            this.tenant = tenant;
            this.series = series;
        }
    }

    /**
     * Creates a reader.
     *
     * @param task asks a block for its series of all times, in steps of {@code stepSeconds}
     * @param maxCells the size of a sum beyond which rare series are merged
     * @param sums takes the sum of each batch
     */
    RouteSums(
            QuerySession session,
            FactTask task,
            int stepSeconds,
            int maxCells,
            Consumer<RouteSeries> sums) {
        this.session = session;
        this.task = task;
        this.key = TaskKey.of(task.key(), maxCells);
        this.stepSeconds = stepSeconds;
        this.maxCells = maxCells;
        this.sums = sums;
    }

    void read(List<SourceSlice> blocks) throws InterruptedException {
        long period = Math.max(ReadBudget.SUM_SECONDS, ReadBudget.SUM_STEPS * stepSeconds);
        Map<Period, Map<BlockIdentity, SourceSlice>> batches = new LinkedHashMap<>();
        for (SourceSlice block : blocks) {
            BlockMeta meta = block.stored().orElseThrow();
            Period own =
                    new Period(
                            block.tenant(),
                            meta.endTime().getEpochSecond() / period,
                            meta.compactionLevel());
            batches.computeIfAbsent(own, _ -> new LinkedHashMap<>()).put(meta.identity(), block);
        }
        List<PlannedJob> jobs = new ArrayList<>();
        batches.forEach((own, members) -> plan(own.tenant, members, jobs));
        session.run(task, jobs, this);
    }

    /** Passes on the cached sum of a batch, or adds the jobs for the members that it lacks. */
    private void plan(
            TenantId tenant, Map<BlockIdentity, SourceSlice> members, List<PlannedJob> jobs) {
        Batch batch = new Batch(tenant, new RouteSeriesAccumulator(stepSeconds, maxCells));
        Optional<ResultCache.Sum> cached = session.cache().sumAmong(tenant, key, members.keySet());
        if (cached.isPresent()) {
            cached.get()
                    .blocks()
                    .forEach(id -> batch.blocks.add(members.remove(id).stored().orElseThrow()));
            RouteSeries sum = task.answerOf(cached.get().result().resultFor(task)).rows().routes();
            if (members.isEmpty()) {
                sums.accept(sum);
                return;
            }
            batch.series.add(sum);
        }
        for (SourceSlice member : members.values()) {
            batch.blocks.add(member.stored().orElseThrow());
            jobs.add(FactJobs.jobOn(member, task));
        }
        batch.missing = members.size();
        open.add(batch);
    }

    @Override
    public void merge(PlannedJob job, JobResult result) {
        Batch batch = open.getFirst();
        batch.series.add(task.answerOf(result).rows().routes());
        batch.isWhole &= result.work().unreadable().isEmpty();
        if (--batch.missing == 0) {
            RouteSeries sum = open.removeFirst().series.sum();
            if (batch.isWhole) {
                JobResult all =
                        new JobResult(new FactTask.Result(FactResult.of(sum)), JobWorkStats.NONE);
                session.cache()
                        .putSum(batch.tenant, key, batch.blocks, new CachedResult(task, all, 0));
            }
            sums.accept(sum);
        }
    }

    @Override
    public boolean cachesResults() {
        return false;
    }
}
