package io.tempo.querier.diagnosis.traces;

import io.tempo.core.counts.CountSpec;
import io.tempo.core.counts.Expansion;
import io.tempo.core.index.facts.TraceTimes;
import io.tempo.querier.facts.scan.ReadWindow;
import io.tempo.querier.frontend.SourceTimes;
import io.tempo.querier.job.SourceSlice;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The blocks that are read of a long time range, each with the blocks that it represents. {@link
 * BlockSampler} chooses them. Immutable.
 *
 * @param times weight the blocks, each of which has traces in the extent
 * @param counted the sampled blocks, and all recent data
 * @param represented by the key of each counted source, the sources that it represents, beginning
 *     with itself
 * @param neighbours blocks that are read only for the fragments of split traces
 */
record BlockSample(
        ReadWindow extent,
        SourceTimes times,
        List<SourceSlice> counted,
        Map<Object, List<SourceSlice>> represented,
        List<SourceSlice> neighbours) {

    /** Returns the factor for the counts of a source; 0 for one of the {@link #neighbours}. */
    double weightOf(Object source) {
        // A job on several partitions may have been split, and its parts have other keys.
        List<SourceSlice> blocks = represented.getOrDefault(source, List.of());
        if (blocks.size() <= 1) {
            return neighbours.stream().anyMatch(one -> one.key().equals(source)) ? 0 : 1;
        }
        return blocks.stream().mapToDouble(this::tracesOf).sum() / tracesOf(blocks.getFirst());
    }

    private double tracesOf(SourceSlice block) {
        return CountedRange.tracesOf(block)
                * times.of(block).shareIn(extent.startSecond(), extent.endSecond());
    }

    /** Returns how the counts of a counted source are scaled up, in the steps of a plan. */
    Expansion expansionOf(Object source, CountSpec plan) {
        List<SourceSlice> blocks = represented.getOrDefault(source, List.of());
        if (blocks.size() <= 1) {
            return Expansion.NONE;
        }
        double own = tracesOf(blocks.getFirst());
        Map<Integer, Double> weights = new TreeMap<>();
        for (SourceSlice block : blocks) {
            TraceTimes seconds = times.of(block);
            long last = plan.stepOf(seconds.quantile(1));
            for (long step = plan.stepOf(seconds.quantile(0)); step <= last; step++) {
                long from = plan.startSecond() + step * plan.stepSeconds();
                long to =
                        step == plan.steps() - 1 ? plan.endSecond() : from + plan.stepSeconds() - 1;
                double traces = CountedRange.tracesOf(block) * seconds.shareIn(from, to);
                weights.merge((int) step, traces / own, Double::sum);
            }
        }
        weights.values().removeIf(weight -> weight == 0);
        return new Expansion(weightOf(source), weights);
    }

    /** Returns the number of sources that the sample represents. */
    int representedCount() {
        return represented.values().stream().mapToInt(List::size).sum();
    }
}
