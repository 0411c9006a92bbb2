package io.tempo.querier.diagnosis.population;

import io.tempo.core.counts.CountPlan;
import io.tempo.core.counts.Expansion;
import io.tempo.querier.diagnosis.count.TraceRange;
import io.tempo.querier.job.SourceFragments;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The blocks that are read of a long time range, each with the blocks that it represents. {@link
 * BlockSampler} chooses them. Immutable.
 *
 * @param counted the sampled blocks, and all recent data
 * @param represented by the key of each counted source, the sources that it represents, beginning
 *     with itself
 * @param neighbours blocks that are read only for the fragments of split traces
 */
record BlockSample(
        TraceRange extent,
        List<SourceFragments> counted,
        Map<Object, List<SourceFragments>> represented,
        List<SourceFragments> neighbours) {

    /** Returns the factor for the counts of a source; 0 for one of the {@link #neighbours}. */
    double weightOf(Object source) {
        // A job on several partitions may have been split, and its parts have other keys.
        List<SourceFragments> blocks = represented.getOrDefault(source, List.of());
        if (blocks.size() <= 1) {
            return neighbours.stream().anyMatch(one -> one.key().equals(source)) ? 0 : 1;
        }
        return CountedRange.traces(blocks, extent, 0)
                / CountedRange.traces(blocks.subList(0, 1), extent, 0);
    }

    /** Returns how the counts of a counted source are scaled up, in the steps of a plan. */
    Expansion expansionOf(Object source, CountPlan plan) {
        List<SourceFragments> blocks = represented.getOrDefault(source, List.of());
        if (blocks.size() <= 1) {
            return Expansion.NONE;
        }
        double own = CountedRange.traces(blocks.subList(0, 1), extent, 0);
        Map<Integer, Double> weights = new TreeMap<>();
        for (SourceFragments block : blocks) {
            var seconds = CountedRange.secondsOf(block, 0);
            long last = plan.stepOf(seconds.upperEndpoint());
            for (long step = plan.stepOf(seconds.lowerEndpoint()); step <= last; step++) {
                long from = plan.startSecond() + step * plan.stepSeconds();
                long to =
                        step == plan.steps() - 1 ? plan.endSecond() : from + plan.stepSeconds() - 1;
                double traces = CountedRange.traces(List.of(block), TraceRange.of(from, to), 0);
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
