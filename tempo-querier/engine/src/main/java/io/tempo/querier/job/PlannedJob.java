package io.tempo.querier.job;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.columns.Bounds;
import io.tempo.core.model.TraceIds;

import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;

/**
 * A job with the name and the time range by which its query schedules and reports it.
 *
 * @param source the block, or the block that live data is going to be
 * @param startNanos no span of it starts earlier; unix time
 * @param endNanos no trace of it starts later
 */
public record PlannedJob(Job job, String source, long startNanos, long endNanos) {

    /** Sorting is stable, so the row groups of a block keep their order. */
    public static final Comparator<PlannedJob> NEWEST_FIRST =
            Comparator.comparingLong(PlannedJob::endNanos)
                    .reversed()
                    .thenComparing(PlannedJob::source);

    /** A job on a source of which nobody knows which times it has: it comes first. */
    public static PlannedJob ofAnyTime(Job job, String source) {
        return new PlannedJob(job, source, Long.MIN_VALUE, Long.MAX_VALUE);
    }

    /** A job on row groups of one block, or on partitions of the span log. */
    public static PlannedJob of(Job job) {
        if (job.scope() instanceof JobScope.Partitions partitions) {
            return ofAnyTime(job, partitions.name());
        }
        BlockMeta meta = job.scope().block().orElseThrow();
        String source = meta.blockId().toString();
        return new PlannedJob(job, source, meta.startNanos(), meta.startsByNanos());
    }

    /**
     * Jobs on fewer partitions each, in the same order; itself if it is not {@linkplain
     * Job#isSplittable splittable}.
     *
     * @param most partitions of one job; at least 1
     */
    public List<PlannedJob> split(int most) {
        if (!(job.scope() instanceof JobScope.Partitions all) || !job.isSplittable()) {
            return List.of(this);
        }
        int count = all.partitionCount();
        // At least two, whatever another process has asked for, or this would never end.
        int parts = Math.max(2, Math.ceilDiv(count, most));
        return IntStream.range(0, parts)
                .mapToObj(i -> all.numbers().subList(i * count / parts, (i + 1) * count / parts))
                .map(some -> new JobScope.Partitions(some, all.stored()))
                .map(some -> of(job.withPartitions(_ -> some)))
                .toList();
    }

    /** Returns how many jobs this one can be split into: its partitions, or 1. */
    public int pieces() {
        return Math.max(1, job.scope().partitionCount());
    }

    /** Returns a copy with another job on data of the same time range. */
    public PlannedJob with(Job other) {
        return new PlannedJob(other, source, startNanos, endNanos);
    }

    /** The data of a job that has one {@link JobScope.Source}. */
    public SourceSlice slice() {
        return new SourceSlice(
                job.tenant(),
                (JobScope.Source) job.scope(),
                new Bounds(startNanos, endNanos),
                TraceIds.NONE);
    }

    /**
     * A job for each of the blocks that share this one, which have one row group each; or itself.
     */
    public List<PlannedJob> byBlock() {
        return job instanceof Job.Scan scan && scan.scope() instanceof JobScope.Places sources
                ? sources.blocks().stream().map(meta -> alone(scan, meta)).toList()
                : List.of(this);
    }

    private PlannedJob alone(Job.Scan scan, BlockMeta meta) {
        return new PlannedJob(
                new Job.Scan(
                        scan.tenant(),
                        scan.task(),
                        new JobScope.StoredBlock(meta, 0, 1),
                        scan.subset()),
                meta.blockId().toString(),
                meta.startNanos(),
                Math.min(endNanos, meta.startsByNanos()));
    }
}
