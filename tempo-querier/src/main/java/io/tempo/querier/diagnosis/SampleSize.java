package io.tempo.querier.diagnosis;

import io.tempo.querier.diagnosis.count.Count;

import java.util.Collection;

/**
 * How many traces an answer rests on.
 *
 * @param traces those that were examined
 * @param total those that match; an estimate if {@code sampled}
 */
public record SampleSize(int traces, long total, boolean sampled) {

    public static SampleSize of(Collection<WeightedTrace> traces) {
        double total = traces.stream().mapToDouble(WeightedTrace::weight).sum();
        boolean isSampled = Math.round(total) > traces.size();
        return new SampleSize(traces.size(), Count.of(total, !isSampled).rounded(), isSampled);
    }
}
