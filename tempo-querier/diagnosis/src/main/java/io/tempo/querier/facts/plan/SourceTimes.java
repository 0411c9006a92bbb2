package io.tempo.querier.facts.plan;

import com.google.common.collect.Range;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.facts.TraceTimeHistogram;
import io.tempo.querier.job.SourceSlice;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * Estimates how the traces of each source are distributed over time. Samplers need this estimate to
 * compute their weights. The index of a block has that distribution. The traces of any other source
 * are assumed to be spread evenly over its time range. Times are Unix seconds, and ranges include
 * both ends. Immutable.
 */
public final class SourceTimes {
    private static final long SECOND = 1_000_000_000;

    /** This share of the traces at either end of a block may be strays. */
    private static final double STRAYS = 0.01;

    public static final SourceTimes NONE = new SourceTimes(Map.of());

    /** Empty for a block that was asked, but told no times. */
    private final Map<UUID, Optional<TraceTimeHistogram>> read;

    private SourceTimes(Map<UUID, Optional<TraceTimeHistogram>> read) {
        this.read = read;
    }

    /** Returns these times, and those of the given blocks that have not been read before. */
    public SourceTimes withUnread(Map<UUID, Optional<TraceTimeHistogram>> more) {
        Map<UUID, Optional<TraceTimeHistogram>> all = new HashMap<>(more);
        all.putAll(read);
        return new SourceTimes(all);
    }

    boolean isUnread(SourceSlice source) {
        return source.source()
                .block()
                .filter(block -> !read.containsKey(block.blockId()))
                .isPresent();
    }

    private Optional<TraceTimeHistogram> knownOf(SourceSlice source) {
        return source.source()
                .block()
                .map(BlockMeta::blockId)
                .flatMap(id -> read.getOrDefault(id, Optional.empty()));
    }

    /** Returns the bounds of a source's times. */
    static Range<Long> boundsOf(SourceSlice source) {
        long first = source.times().min() / SECOND;
        return Range.closed(first, Math.max(first, source.times().max() / SECOND));
    }

    private static TraceTimeHistogram evenly(SourceSlice source) {
        Range<Long> bounds = boundsOf(source);
        return TraceTimeHistogram.between(bounds.lowerEndpoint(), bounds.upperEndpoint());
    }

    /** Returns the times of a source's traces, as far as they are known. */
    public TraceTimeHistogram of(SourceSlice source) {
        return knownOf(source).orElseGet(() -> evenly(source));
    }

    /** Returns the time of all but the strays among a source's traces. */
    Range<Long> bulkOf(SourceSlice source) {
        return knownOf(source)
                .map(times -> Range.closed(times.quantile(STRAYS), times.quantile(1 - STRAYS)))
                .orElseGet(() -> boundsOf(source));
    }

    /** Returns a second to sort a source by. Of its bounds, late spans do not move the end. */
    long positionOf(SourceSlice source) {
        return knownOf(source)
                .map(times -> times.quantile(0.5))
                .orElseGet(() -> boundsOf(source).upperEndpoint());
    }
}
