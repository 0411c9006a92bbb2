package io.tempo.querier.job;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.columns.Bounds;
import io.tempo.core.model.HashRange;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceIds;
import io.tempo.core.recent.BlockPart;
import io.tempo.core.recent.LivePart;
import io.tempo.core.recent.RecentPart;
import io.tempo.core.split.FragmentSource;
import io.tempo.core.split.SourceId;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * One source of a query, with its time range. In a job that joins split traces, it also has the ids
 * of the traces to read from this source.
 *
 * @param source a block or some of its row groups, spans in memory, or partitions of the span log
 * @param times the time range of its spans, in Unix nanoseconds
 */
public record SourceSlice(TenantId tenant, JobScope.Source source, Bounds times, TraceIds traces) {
    public static SourceSlice of(TenantId tenant, BlockMeta block) {
        return new SourceSlice(
                tenant,
                new JobScope.StoredBlock(block, 0, Integer.MAX_VALUE),
                FragmentSource.timesOf(block),
                TraceIds.NONE);
    }

    public static SourceSlice of(TenantId tenant, RecentPart part) {
        JobScope.Source source =
                switch (part) {
                    case LivePart live -> new JobScope.Live(live);
                    case BlockPart block ->
                            new JobScope.LocalBlock(block, 0, block.rowGroupCount());
                };
        return new SourceSlice(
                tenant, source, new Bounds(part.startNanos(), part.endNanos()), TraceIds.NONE);
    }

    public SourceSlice with(TraceIds some) {
        return new SourceSlice(tenant, source, times, some);
    }

    /** Returns a copy with the same traces and times in another form of the source. */
    public SourceSlice on(JobScope.Source other) {
        return new SourceSlice(tenant, other, times, traces);
    }

    /** Equal for all slices of a source. */
    public SourceId id() {
        return source.id(tenant);
    }

    /** Whether it is a local or a stored block. */
    public boolean isBlock() {
        return source.block().isPresent();
    }

    /** The row groups of the whole block; 1 for any other source. */
    public int rowGroupCount() {
        return source.block().map(BlockMeta::totalRecords).orElse(1);
    }

    /** Whether it is a block whose times lie in a range of Unix seconds, with both ends. */
    public boolean isBlockWithin(long startSecond, long endSecond) {
        return isBlock()
                && TimeUnit.NANOSECONDS.toSeconds(times.min()) >= startSecond
                && TimeUnit.NANOSECONDS.toSeconds(times.max()) <= endSecond;
    }

    /** The block, if it is in object storage. */
    public Optional<BlockMeta> stored() {
        return source instanceof JobScope.StoredBlock block
                ? Optional.of(block.meta())
                : Optional.empty();
    }

    /** The hash range of its traces; {@link HashRange#ALL} unless it is a stored block. */
    public HashRange hashRange() {
        return stored().map(BlockMeta::hashRange).orElse(HashRange.ALL);
    }

    /** The times of all of some sources, at least one. */
    public static Bounds timesOf(List<SourceSlice> sources) {
        return sources.stream().map(SourceSlice::times).reduce(Bounds::union).orElseThrow();
    }
}
