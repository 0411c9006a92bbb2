package io.tempo.querier.facts.plan;

import com.google.common.collect.Range;

import io.tempo.querier.facts.scan.ReadWindow;
import io.tempo.querier.job.BlockSize;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.SourceSlice;

import java.util.List;

/**
 * Estimates the traces of sources from their metadata, without reading them. Times are Unix
 * seconds.
 */
final class SourceSizes {

    private SourceSizes() {}

    /** Returns the traces of a source; 0 for those of a live-store, which are not known. */
    static long tracesOf(SourceSlice source) {
        return switch (source.source()) {
            case JobScope.Live live -> live.part().traceCount();
            case JobScope.LocalBlock local -> local.part().meta().totalObjects();
            case JobScope.StoredBlock stored -> stored.meta().totalObjects();
            case JobScope.Partitions _ -> 0;
        };
    }

    /** As {@link #tracesOf}, but large traces count as several. */
    static double sizeOf(SourceSlice source) {
        return source.source().block().map(BlockSize::inTraces).orElse(tracesOf(source));
    }

    static Range<Long> secondsOf(SourceSlice source, long margin) {
        Range<Long> bounds = SourceTimes.boundsOf(source);
        return Range.closed(bounds.lowerEndpoint() - margin, bounds.upperEndpoint() + margin);
    }

    /** Returns the sources that have spans within {@code margin} seconds of a window. */
    static List<SourceSlice> near(List<SourceSlice> sources, ReadWindow window, long margin) {
        return sources.stream().filter(source -> shareIn(source, window, margin) > 0).toList();
    }

    /** Returns the share of a source's time that lies within {@code margin} seconds of a window. */
    static double shareIn(SourceSlice source, ReadWindow window, long margin) {
        Range<Long> own = SourceTimes.boundsOf(source);
        long from = Math.max(own.lowerEndpoint(), window.startSecond() - margin);
        long to = Math.min(own.upperEndpoint(), window.endSecond() + margin);
        return Math.max(0, to - from + 1.0) / (own.upperEndpoint() - own.lowerEndpoint() + 1.0);
    }

    /**
     * Guesses the traces within {@code margin} seconds of a window. A stray span makes that far too
     * few, so it may only choose between ways to count. Results are scaled by {@link SourceTimes}.
     */
    static double traces(List<SourceSlice> sources, ReadWindow window, long margin) {
        return sources.stream()
                .mapToDouble(one -> shareIn(one, window, margin) * tracesOf(one))
                .sum();
    }
}
