package io.tempo.querier.diagnosis;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;

import io.tempo.core.cause.Outcome;
import io.tempo.core.census.Census;
import io.tempo.core.census.Stratum;
import io.tempo.core.tempopb.TraceCall;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Corrects the weights of a sample until the spans of each operation, and its failed ones, add up
 * to their counts (Deming and Stephan, 1940). Spans are counted exactly however traces are split.
 */
final class Calibration {

    private static final int ROUNDS = 12;

    /** Counts that differ from a sample by more than this factor are not of the same spans. */
    private static final double MAX_CORRECTION = 4;

    private record Spans(String service, String operation, boolean failed) {}

    /**
     * The spans that a trace stands for, by the weight with which it was drawn.
     *
     * @param isOpen whether they may change that weight
     */
    private record Share(int trace, double spans, boolean isOpen) {}

    private final List<WeightedTrace> traces;
    private final double[] factors;
    private final Map<Spans, Double> counts = new HashMap<>();
    private final ListMultimap<Spans, Share> shares = ArrayListMultimap.create();

    /** The traces have their calls, and the census has their operations. */
    Calibration(List<WeightedTrace> traces, Census census) {
        this.traces = traces;
        factors = new double[traces.size()];
        Arrays.fill(factors, 1);
        Set<String> uncounted = new HashSet<>();
        for (Stratum one : census.tallies().keySet()) {
            if (one.kind() != Stratum.Kind.ENTRY && one.kind() != Stratum.Kind.INNER) {
                continue;
            }
            if (one.operation().equals(Stratum.OTHER_OPERATIONS)) {
                uncounted.add(one.service());
            } else {
                boolean failed = one.outcome() != Outcome.NO_ERRORS;
                double spans = (double) census.tallies().get(one).count() * one.adjustedCount();
                counts.merge(new Spans(one.service(), one.operation(), failed), spans, Double::sum);
            }
        }
        counts.keySet()
                .removeIf(spans -> uncounted.contains(spans.service) || uncounted.contains(""));
        for (int trace = 0; trace < traces.size(); trace++) {
            for (TraceCall call : traces.get(trace).calls()) {
                add(trace, call, false, call.getCount() - call.getFailed());
                add(trace, call, true, call.getFailed());
            }
        }
    }

    private void add(int trace, TraceCall call, boolean failed, int count) {
        Spans spans = new Spans(call.getServiceName(), call.getName(), failed);
        if (count > 0 && counts.containsKey(spans)) {
            WeightedTrace one = traces.get(trace);
            boolean isOpen = one.stored() > 1 && failed == (one.outcome() != Outcome.NO_ERRORS);
            shares.put(spans, new Share(trace, one.weight() * count, isOpen));
        }
    }

    /** All spans of an operation; 0 if they were not counted. */
    double spansOf(Operation operation) {
        return counts.getOrDefault(new Spans(operation.service(), operation.name(), false), 0.0)
                + failuresOf(operation);
    }

    /** Those of them that failed. */
    double failuresOf(Operation operation) {
        return counts.getOrDefault(new Spans(operation.service(), operation.name(), true), 0.0);
    }

    List<WeightedTrace> traces() {
        // An error also fails the operations above it, so the rarest spans have the last word.
        List<Spans> order = new ArrayList<>(shares.keySet());
        order.sort(
                Comparator.comparingDouble((Spans spans) -> -counts.get(spans))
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
        double left = counts.get(spans);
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
        for (int trace = open.nextSetBit(0); trace >= 0; trace = open.nextSetBit(trace + 1)) {
            factors[trace] =
                    Math.clamp(factors[trace] * factor, 1 / MAX_CORRECTION, MAX_CORRECTION);
        }
    }
}
