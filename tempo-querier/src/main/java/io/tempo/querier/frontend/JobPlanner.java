package io.tempo.querier.frontend;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.TenantId;
import io.tempo.core.recent.BlockPart;
import io.tempo.core.recent.LivePart;
import io.tempo.core.recent.RecentPart;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.Scope;
import io.tempo.querier.job.Task;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;

/**
 * Cuts a query into jobs: one for each live part or group of partitions of the span log, and one
 * for some neighbouring row groups of each block that overlaps the query's window. Small blocks, of
 * which there are many until they are compacted, share jobs: each job has its price, whatever it
 * looks at.
 */
final class JobPlanner {

    /** A job of each querier at least so many times, so that they end together. */
    private static final int JOBS_PER_SLOT = 4;

    /** More row groups than a block can sensibly have; what a meta says beyond is not believed. */
    private static final int MAX_ROW_GROUPS = 100_000;

    /** A job on less than this is small: there need not be several for each slot. */
    private static final long SMALL_JOB_BYTES = 1 << 20;

    private final Task.OfTables<?> task;
    private final Predicate<BlockMeta> scanned;
    private final KnownJobs known;
    private final long targetBytes;
    private final int slots;
    private int mostRowGroups;
    private int mostSmallBlocks;
    private final List<PlannedJob> jobs = new ArrayList<>();

    /** Tells which blocks have shared a job before, as {@link ResultCache#blocksOfResult}. */
    @FunctionalInterface
    interface KnownJobs {
        int blocksOfResult(TenantId tenant, Task.OfTables<?> task, List<BlockMeta> candidates);
    }

    private JobPlanner(
            Task.OfTables<?> task,
            Predicate<BlockMeta> scanned,
            KnownJobs known,
            long targetBytes,
            int slots) {
        this.known = known;
        this.task = task;
        this.scanned = scanned;
        this.targetBytes = targetBytes;
        this.slots = slots;
    }

    /**
     * The jobs of a query, newest first.
     *
     * @param targetBytes what a job should look at, at most
     * @param slots how many scans can be done at a time
     */
    static List<PlannedJob> plan(
            List<Sources> sources, Task.OfTables<?> task, long targetBytes, int slots) {
        return plan(sources, task, meta -> true, (_, _, _) -> 0, targetBytes, slots);
    }

    /** Likewise, of the stored blocks only for those that are {@code scanned}. */
    static List<PlannedJob> plan(
            List<Sources> sources,
            Task.OfTables<?> task,
            Predicate<BlockMeta> scanned,
            KnownJobs known,
            long targetBytes,
            int slots) {
        JobPlanner planner = new JobPlanner(task, scanned, known, targetBytes, Math.max(1, slots));
        int rowGroups = 0;
        for (Sources s : sources) {
            rowGroups += planner.rowGroups(s);
        }
        planner.mostRowGroups = Math.max(1, rowGroups / (planner.slots * JOBS_PER_SLOT));
        planner.mostSmallBlocks = Math.ceilDiv(rowGroups, planner.slots);
        for (Sources s : sources) {
            planner.add(s);
        }
        planner.jobs.sort(PlannedJob.NEWEST_FIRST);
        return planner.jobs;
    }

    private int rowGroups(Sources sources) {
        int count = 0;
        for (BlockMeta meta : sources.blocks()) {
            if (needsJob(meta)) {
                count += listedRowGroups(meta);
            }
        }
        return count;
    }

    private boolean needsJob(BlockMeta meta) {
        return meta.overlaps(task.startNanos(), task.endNanos()) && scanned.test(meta);
    }

    /** Row groups by the meta alone, so that planning reads no footers. */
    private static int listedRowGroups(BlockMeta meta) {
        return Math.clamp(meta.totalRecords(), 1, MAX_ROW_GROUPS);
    }

    private void add(Sources sources) {
        TenantId tenant = sources.tenant();
        for (RecentPart part : sources.recent()) {
            if (part.startNanos() > task.endNanos() || part.endNanos() < task.startNanos()) {
                continue;
            }
            switch (part) {
   case LivePart live -> add(tenant, live);
   case BlockPart block -> add(tenant, block.meta(), block.rowGroupCount(), (from, to) -> new Scope.LocalBlock(block, from, to)); }
        }
        for (Scope.Partitions partitions : sources.partitions()) {
            // Whatever the window is: spans may come late, so nobody but a live-store knows.
            jobs.add(PlannedJob.of(partitions, tenant, task));
        }
        List<BlockMeta> whole = new ArrayList<>();
        for (BlockMeta meta : sources.blocks()) {
            if (!needsJob(meta)) {
                continue;
            }
            if (listedRowGroups(meta) == 1) {
                whole.add(meta);
            } else {
                add(
                        tenant,
                        meta,
                        listedRowGroups(meta),
                        (from, to) -> new Scope.StoredBlock(meta, from, to));
            }
        }
        addWhole(tenant, whole);
    }

    private void add(TenantId tenant, LivePart live) {
   Job job = new Job(tenant, task, new Scope.Live(live));
   String place = live.blockId().toString();
   jobs.add(new PlannedJob(job, place, 0, live.startNanos(), live.endNanos(), 0));
 }

 /** Jobs on blocks that are not cut. Those that share one are neighbours in time. */
    private void addWhole(TenantId tenant, List<BlockMeta> blocks) {
        blocks.sort(
                Comparator.comparingLong(BlockMeta::endNanos)
                        .reversed()
                        .thenComparing(BlockMeta::blockId));
        int from = 0;
        int to = 0;
        while (to < blocks.size()) {
            int cached = known.blocksOfResult(tenant, task, blocks.subList(to, blocks.size()));
            if (cached == 0) {
                to++;
                continue;
            }
            addGroups(tenant, blocks.subList(from, to));
            from = to + cached;
            List<BlockMeta> group = blocks.subList(to, from);
            jobs.add(jobOn(tenant, group, group.stream().mapToLong(BlockMeta::size).sum()));
            to = from;
        }
        addGroups(tenant, blocks.subList(from, to));
    }

    private void addGroups(TenantId tenant, List<BlockMeta> blocks) {
        int from = 0;
        long bytes = 0;
        for (int to = 0; to < blocks.size(); to++) {
            long more = blocks.get(to).size();
            if (to > from && !fits(to + 1 - from, bytes + more)) {
                jobs.add(jobOn(tenant, blocks.subList(from, to), bytes));
                from = to;
                bytes = 0;
            }
            bytes += more;
        }
        if (from < blocks.size()) {
            jobs.add(jobOn(tenant, blocks.subList(from, blocks.size()), bytes));
        }
    }

    private boolean fits(int blocks, long bytes) {
        return bytes <= targetBytes
                && blocks <= (bytes <= SMALL_JOB_BYTES ? mostSmallBlocks : mostRowGroups);
    }

    private PlannedJob jobOn(TenantId tenant, List<BlockMeta> blocks, long bytes) {
        BlockMeta newest = blocks.getFirst();
        if (blocks.size() == 1) { return PlannedJob.of(new Job(tenant, task, new Scope.StoredBlock(newest, 0, 1)), 0, bytes); }
 long start = Long.MAX_VALUE;
        long end = Long.MIN_VALUE;
        for (BlockMeta meta : blocks) {
            start = Math.min(start, meta.startNanos());
            end = Math.max(end, meta.startsByNanos());
        }
        return new PlannedJob(
                new Job(tenant, task, new Scope.Places(List.of(), blocks)),
                Scope.Places.name(blocks),
                0,
                start,
                end,
                bytes);
    }

    private interface ScopeOfRowGroups {
        Scope of(int from, int to);
    }

    private void add(TenantId tenant, BlockMeta meta, int rowGroups, ScopeOfRowGroups scope) {
        long bytesPerRowGroup = Math.max(1, meta.size() / Math.max(1, rowGroups));
        int step = Math.clamp(targetBytes / bytesPerRowGroup, 1, mostRowGroups);
        for (int from = 0; from < rowGroups; from += step) {
            int to = Math.min(rowGroups, from + step);
            Job job = new Job(tenant, task, scope.of(from, to));
jobs.add(PlannedJob.of(job, from, bytesPerRowGroup * (to - from)));
        }
    }
}
