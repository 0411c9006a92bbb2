package io.tempo.querier.diagnosis;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;

import io.tempo.core.cause.Outcome;
import io.tempo.core.census.Census;
import io.tempo.core.census.Stratum;
import io.tempo.core.tempopb.TraceCall;

import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;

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
        census.tallies()
                .forEach(
                        (stratum, tally) -> {
                            if (stratum.operation().equals(Stratum.OTHER_OPERATIONS)) {
                                uncounted.add(stratum.service());
                            } else if (stratum.kind() == Stratum.Kind.ENTRY
                                    || stratum.kind() == Stratum.Kind.INNER) {
                                counts.merge(
                                        new Spans(
                                                stratum.service(),
                                                stratum.operation(),
                                                stratum.outcome() != Outcome.NO_ERRORS),
                                        (double) tally.count() * stratum.adjustedCount(),
                                        Double::sum);
                            }
                        });
        counts.keySet()
                .removeIf(spans -> uncounted.contains(spans.service) || uncounted.contains(""));
        for (int trace = 0; trace < traces.size(); trace++) {
            for (TraceCall call : traces.get(trace).trace().details().calls()) {
                add(
                        new Spans(call.getServiceName(), call.getName(), false),
                        trace,
                        call.getCount() - call.getFailed());
                add(
                        new Spans(call.getServiceName(), call.getName(), true),
                        trace,
                        call.getFailed());
            }
        }
    }

    private void add(Spans spans, int trace, int count) {
        if (count > 0 && counts.containsKey(spans)) {
            WeightedTrace one = traces.get(trace);
            boolean standsForOthers = one.weight() > one.trace().details().adjustedCount();
            boolean hasErrors = one.outcome() != Outcome.NO_ERRORS;
            shares.put(
                    spans,
                    new Share(
                            trace,
                            one.weight() * count,
                            standsForOthers && spans.failed == hasErrors));
        }
    }

    /** All spans of an operation; 0 if they were not counted. */
    double spansOf(Operation operation) {
        return counts.getOrDefault(new Spans(operation.service(), operation.name(), false), 0.0)
                + counts.getOrDefault(new Spans(operation.service(), operation.name(), true), 0.0);
    }

    List<WeightedTrace> traces() {
        // An error also fails the operations above it, so the rarest spans have the last word.
        List<Spans> order =
                shares.keySet().stream()
                        .sorted(
                                Comparator.comparingDouble((Spans spans) -> -counts.get(spans))
                                        .thenComparing(Spans::toString))
                        .toList();
        for (int round = 0; round < ROUNDS; round++) {
            order.forEach(this::fit);
        }
        return IntStream.range(0, traces.size())
                .mapToObj(
                        i ->
                                new WeightedTrace(
                                        traces.get(i).trace(), traces.get(i).weight() * factors[i]))
                .toList();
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
