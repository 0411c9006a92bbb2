package io.tempo.querier.diagnosis;

import io.tempo.querier.facts.EstimatedCount;

import java.util.Collection;

/**
 * Tells how many traces a report is based on.
 *
 * @param traces the number of traces that were examined
 * @param total the number of all matching traces; an estimate if {@code sampled}
 */
public record SampleSize(int traces, long total, boolean sampled) {

    /** Returns the size of a sample, with the sum of its weights as the total. */
    public static SampleSize of(Collection<WeightedTrace> traces) {
        double total = traces.stream().mapToDouble(WeightedTrace::weight).sum();
        boolean isSampled = Math.round(total) > traces.size();
        return new SampleSize(
                traces.size(), EstimatedCount.of(total, !isSampled).rounded(), isSampled);
    }
}
