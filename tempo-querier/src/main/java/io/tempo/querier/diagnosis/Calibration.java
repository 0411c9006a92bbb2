package io.tempo.querier.diagnosis;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;

import io.tempo.core.cause.Outcome;
import io.tempo.core.tempopb.TraceCall;
import io.tempo.querier.diagnosis.OperationCounts.Spans;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;

/**
 * Corrects the weights of a sample until the spans of each operation, and its failed ones, add up
 * to their counts (Deming and Stephan, 1940).
 */
final class Calibration {

    private static final int ROUNDS = 12;

    /** Counts that differ from a sample by more than this factor are not of the same spans. */
    private static final double MAX_CORRECTION = 4;

    /**
     * The spans that a trace stands for, by the weight with which it was drawn.
     *
     * @param isOpen whether they may change that weight
     */
    private record Share(int trace, double spans, boolean isOpen) {}

    private final List<WeightedTrace> traces;
    private final double[] factors;
    private final OperationCounts counts;
    private final ListMultimap<Spans, Share> shares = ArrayListMultimap.create();

    /** The traces have their calls. */
    Calibration(List<WeightedTrace> traces, OperationCounts counts) {
        this.traces = traces;
        this.counts = counts;
        factors = new double[traces.size()];
        Arrays.fill(factors, 1);
        for (int trace = 0; trace < traces.size(); trace++) {
            for (TraceCall call : traces.get(trace).calls()) {
                add(trace, call, false, call.getCount() - call.getFailed());
                add(trace, call, true, call.getFailed());
            }
        }
    }

    private void add(int trace, TraceCall call, boolean failed, int count) {
        Spans spans = new Spans(call.getServiceName(), call.getName(), failed);
        if (count > 0 && counts.of(spans) > 0) {
            WeightedTrace one = traces.get(trace);
            boolean isOpen = one.stored() > 1 && failed == (one.outcome() != Outcome.NO_ERRORS);
            shares.put(spans, new Share(trace, one.weight() * count, isOpen));
        }
    }

    List<WeightedTrace> traces() {
        // An error also fails the operations above it, so the rarest spans have the last word.
        List<Spans> order = new ArrayList<>(shares.keySet());
        order.sort(
                Comparator.comparingDouble((Spans spans) -> -counts.of(spans))
                        .thenComparing(Spans::toString));
        for (int round = 0; round < ROUNDS; round++) {
            order.forEach(this::fit);
        }
        List<WeightedTrace> fitted = new ArrayList<>();
        for (WeightedTrace one : traces) {
            fitted.add(new WeightedTrace(one.trace(), one.weight() * factors[fitted.size()]));
        }
        return fitted;
    }

    private void fit(Spans spans) {
        double left = counts.of(spans);
        double estimate = 0;
        BitSet open = new BitSet();
        for (Share share : shares.get(spans)) {
            double own = factors[share.trace] * share.spans;
            if (share.isOpen) {
                open.set(share.trace);
                estimate += own;
            } else {
                left -= own;
            }
        }
        double factor = left / estimate;
        // Traces that were drawn by luck also stand for the rare operations that were not.
        if (Sample.isLucky(factor, open.cardinality())) {
            return;
        }
        for (int trace = open.nextSetBit(0); trace >= 0; trace = open.nextSetBit(trace + 1)) {
            factors[trace] =
                    Math.clamp(factors[trace] * factor, 1 / MAX_CORRECTION, MAX_CORRECTION);
        }
    }
}
