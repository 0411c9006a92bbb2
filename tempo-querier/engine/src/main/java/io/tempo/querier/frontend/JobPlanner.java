package io.tempo.querier.frontend;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.TenantId;
import io.tempo.core.recent.BlockPart;
import io.tempo.core.recent.LivePart;
import io.tempo.core.recent.RecentPart;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.Task;
import io.tempo.querier.sources.TenantSources;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;

/**
 * Splits a query into jobs: one for each in-memory part or group of partitions of the span log, and
 * one for some adjacent row groups of each block that overlaps the query's window. Small blocks, of
 * which there are many until they are compacted, share jobs, because each job has a fixed cost.
 */
final class JobPlanner {

    /**
     * The minimum number of jobs per querier slot, so that all slots finish at about the same time.
     */
    private static final int JOBS_PER_SLOT = 4;

    /** An upper limit on a block's row groups. A larger count in its metadata is not trusted. */
    private static final int MAX_ROW_GROUPS = 100_000;

    /** Jobs are not made smaller than this just to give each slot several. */
    private static final long SMALL_JOB_BYTES = 1 << 20;

    /**
     * Once a plan has this many jobs, each older block gets only one, which bounds the plan's
     * memory.
     */
    private static final int MAX_ROW_GROUP_JOBS = 50_000;

    private static final Comparator<BlockMeta> NEWEST_FIRST =
            Comparator.comparingLong(BlockMeta::endNanos).reversed().thenComparing(BlockMeta::blockId);

    private final Task.OfTables<?> task;
    private final KnownJobs known;
    private final long targetBytes;
    private final int mostRowGroups;
    private final int mostSmallBlocks;
    private final List<PlannedJob> jobs = new ArrayList<>();

    /** Tells which blocks have shared a job before, as {@link ResultCache#blocksOfResult}. */
    @FunctionalInterface
    interface KnownJobs {
        int blocksOfResult(TenantId tenant, Task.OfTables<?> task, List<BlockMeta> candidates);
    }

    private JobPlanner(
            Task.OfTables<?> task, KnownJobs known, long targetBytes, int rowGroups, int slots) {
        this.known = known;
        this.task = task;
        this.targetBytes = targetBytes;
        this.mostRowGroups = Math.max(1, rowGroups / (slots * JOBS_PER_SLOT));
        this.mostSmallBlocks = Math.ceilDiv(rowGroups, slots);
    }

    /**
     * The jobs of a query, newest first.
     *
     * @param targetBytes the most bytes that one job should read
     * @param slots how many scans can run at a time
     */
    static List<PlannedJob> plan(
            List<TenantSources> sources, Task.OfTables<?> task, long targetBytes, int slots) {
        return plan(sources, task, meta -> true, (_, _, _) -> 0, targetBytes, slots);
    }

    /** Plans the jobs of a query, but only for the stored blocks that pass {@code scanned}. */
    static List<PlannedJob> plan(
            List<TenantSources> sources,
            Task.OfTables<?> task,
            Predicate<BlockMeta> scanned,
            KnownJobs known,
            long targetBytes,
            int slots) {
        Predicate<BlockMeta> needsJob =
                meta -> meta.overlaps(task.startNanos(), task.endNanos()) && scanned.test(meta);
        int rowGroups =
                sources.stream()
                        .flatMap(each -> each.blocks().stream())
                        .filter(needsJob)
                        .mapToInt(JobPlanner::listedRowGroups)
                        .sum();
        JobPlanner planner =
                new JobPlanner(task, known, targetBytes, rowGroups, Math.max(1, slots));
        for (TenantSources each : sources) {
            planner.addRecent(each);
            planner.addStored(each.tenant(), each.blocks().stream().filter(needsJob).toList());
        }
        planner.jobs.sort(PlannedJob.NEWEST_FIRST);
        return planner.jobs;
    }

    /**
     * Returns a block's row groups according to its metadata, so that planning reads no footers.
     */
    private static int listedRowGroups(BlockMeta meta) {
        return Math.clamp(meta.totalRecords(), 1, MAX_ROW_GROUPS);
    }

    private void addRecent(TenantSources sources) {
        TenantId tenant = sources.tenant();
        for (RecentPart part : sources.recent()) {
            if (part.startNanos() > task.endNanos() || part.endNanos() < task.startNanos()) {
                continue;
            }
            switch (part) {
                case LivePart live -> add(tenant, live);
                case BlockPart block ->
                        add(
                                tenant,
                                block.meta(),
                                block.rowGroupCount(),
                                (from, to) -> new JobScope.LocalBlock(block, from, to));
            }
        }
        for (JobScope.Partitions partitions : sources.partitions()) {
            // Always ask the live-stores, whatever the window is: spans may arrive late, so only
            // they know.
            jobs.add(PlannedJob.of(new Job.Scan(tenant, task, partitions)));
        }
    }

    private void addStored(TenantId tenant, List<BlockMeta> blocks) {
        List<BlockMeta> whole = new ArrayList<>();
        for (BlockMeta meta : blocks.stream().sorted(NEWEST_FIRST).toList()) {
            if (listedRowGroups(meta) == 1) {
                whole.add(meta);
            } else if (jobs.size() >= MAX_ROW_GROUP_JOBS) {
                JobScope all = new JobScope.StoredBlock(meta, 0, listedRowGroups(meta));
                jobs.add(PlannedJob.of(new Job.Scan(tenant, task, all)));
            } else {
                add(
                        tenant,
                        meta,
                        listedRowGroups(meta),
                        (from, to) -> new JobScope.StoredBlock(meta, from, to));
            }
        }
        addWhole(tenant, whole);
    }

    private void add(TenantId tenant, LivePart live) {
        Job job = new Job.Scan(tenant, task, new JobScope.Live(live));
        String place = live.blockId().toString();
        jobs.add(new PlannedJob(job, place, live.startNanos(), live.endNanos()));
    }

    /** Adds jobs on whole blocks. Blocks that share a job are adjacent in time. */
    private void addWhole(TenantId tenant, List<BlockMeta> blocks) {
        for (int from = 0; from < blocks.size(); ) {
            List<BlockMeta> rest = blocks.subList(from, blocks.size());
            int cached = known.blocksOfResult(tenant, task, rest);
            int count = cached > 0 ? cached : groupSize(tenant, rest);
            jobs.add(jobOn(tenant, rest.subList(0, count)));
            from += count;
        }
    }

    /**
     * Returns how many of the first blocks fit in one job. The group ends before blocks with a
     * cached result.
     */
    private int groupSize(TenantId tenant, List<BlockMeta> blocks) {
        long bytes = blocks.getFirst().size();
        for (int count = 1; count < blocks.size(); count++) {
            bytes += blocks.get(count).size();
            List<BlockMeta> rest = blocks.subList(count, blocks.size());
            if (!fits(count + 1, bytes) || known.blocksOfResult(tenant, task, rest) > 0) {
                return count;
            }
        }
        return blocks.size();
    }

    private boolean fits(int blocks, long bytes) {
        return bytes <= targetBytes
                && blocks <= (bytes <= SMALL_JOB_BYTES ? mostSmallBlocks : mostRowGroups);
    }

    private PlannedJob jobOn(TenantId tenant, List<BlockMeta> blocks) {
        if (blocks.size() == 1) {
            JobScope block = new JobScope.StoredBlock(blocks.getFirst(), 0, 1);
            return PlannedJob.of(new Job.Scan(tenant, task, block));
        }
        return new PlannedJob(
                new Job.Scan(tenant, task, new JobScope.Places(List.of(), blocks)),
                JobScope.Places.name(blocks),
                blocks.stream().mapToLong(BlockMeta::startNanos).min().orElseThrow(),
                blocks.stream().mapToLong(BlockMeta::startsByNanos).max().orElseThrow());
    }

    private interface ScopeOfRowGroups {
        JobScope of(int from, int to);
    }

    private void add(TenantId tenant, BlockMeta meta, int rowGroups, ScopeOfRowGroups scope) {
        long bytesPerRowGroup = Math.max(1, meta.size() / Math.max(1, rowGroups));
        int step = Math.clamp(targetBytes / bytesPerRowGroup, 1, mostRowGroups);
        for (int from = 0; from < rowGroups; from += step) {
            int to = Math.min(rowGroups, from + step);
            jobs.add(PlannedJob.of(new Job.Scan(tenant, task, scope.of(from, to))));
        }
    }
}
