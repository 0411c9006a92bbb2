package io.tempo.querier.facts;

import com.google.common.collect.Maps;

import io.tempo.core.cause.ErrorKey;
import io.tempo.core.columns.HashIndex;
import io.tempo.core.facts.ErrorFact;
import io.tempo.core.facts.SpanDimensions;
import io.tempo.core.jobs.RowsMessages;
import io.tempo.querier.facts.scan.CountedTrace;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Counts the traces in each stratum, for stratified sampling. Each trace belongs to one stratum:
 * that of its first error or, if it has no errors, that of its root operation. A stratum is
 * identified by a hash. Two strata with the same hash are sampled as one, which does no harm. Not
 * thread-safe.
 */
public final class StratumSizes {
    /**
     * With twice this many strata, only this many of the largest are kept. The others are sampled
     * together anyway, at the default {@link SamplingRates}.
     */
    private static final int KEPT = 10_000;

    private HashIndex strata = new HashIndex(16);
    private double[] traces = new double[16];
    private double spans;

    /**
     * Returns the id of the group (stratum) in which a trace is sampled: a hash of the first of its
     * {@code errors}, or else of its root operation.
     */
    public static long stratumOf(CountedTrace trace, List<ErrorFact> errors) {
        if (!errors.isEmpty()) {
            return stratumOf(errors.getFirst().type().key());
        }
        SpanDimensions top = trace.top();
        return (long) ListMatchingTraces.hashOf(top.service(), top.operation()) << 1;
    }

    /**
     * Returns the id of the group (stratum) in which the traces with the given first error are
     * sampled. The error's message is ignored.
     */
    public static long stratumOf(ErrorKey key) {
        return (long) ListMatchingTraces.hashOf(key.withOtherMessages()) << 1 | 1;
    }

    /** Returns whether an id from {@link #stratumOf} stands for traces with an error. */
    public static boolean hasErrors(long stratum) {
        return (stratum & 1) == 1;
    }

    void add(long stratum, double weight, int spanCount) {
        add(stratum, weight);
        spans += weight * spanCount;
    }

    private void add(long stratum, double more) {
        int number = strata.add(stratum);
        traces = number < traces.length ? traces : Arrays.copyOf(traces, 2 * number);
        traces[number] += more;
        if (strata.size() > 2 * KEPT) {
            foldSmallest();
        }
    }

    private void foldSmallest() {
        List<Map.Entry<Long, Double>> sizes = new ArrayList<>(byStratum().entrySet());
        sizes.sort(Map.Entry.<Long, Double>comparingByValue().reversed());
        strata = new HashIndex(2 * KEPT);
        Arrays.fill(traces, 0);
        for (Map.Entry<Long, Double> one : sizes) {
            long others =
                    hasErrors(one.getKey())
                            ? SamplingRates.OTHER_ERRORS
                            : SamplingRates.OTHER_ROOTS;
            add(strata.size() < KEPT ? one.getKey() : others, one.getValue());
        }
    }

    /** Adds the counts of other traces. */
    public void add(StratumSizes other) {
        other.byStratum().forEach(this::add);
        spans += other.spans;
    }

    /** Returns a copy whose strata with errors come from other counts of the same traces. */
    public StratumSizes withErrorsOf(StratumSizes other) {
        StratumSizes both = new StratumSizes();
        Maps.filterKeys(byStratum(), stratum -> !hasErrors(stratum)).forEach(both::add);
        Maps.filterKeys(other.byStratum(), StratumSizes::hasErrors).forEach(both::add);
        both.spans = spans * both.traces() / Math.max(1, traces());
        return both;
    }

    /**
     * Returns the number of stored traces for each first error or root operation, by its
     * {@linkplain #stratumOf id}.
     */
    public Map<Long, Double> byStratum() {
        Map<Long, Double> counts = new LinkedHashMap<>();
        for (int number = 0; number < strata.size(); number++) {
            counts.put(strata.hash(number), traces[number]);
        }
        return counts;
    }

    /** Returns the number of all counted traces. */
    public double traces() {
        return Arrays.stream(traces).sum();
    }

    /** Returns the number of spans in all counted traces. */
    public double spans() {
        return spans;
    }

    /** Returns the approximate heap size in bytes. */
    public long memoryBytes() {
        return strata.memoryBytes() + (long) Double.BYTES * traces.length;
    }

    /** Returns the message that sends these counts to another process. */
    public RowsMessages.Strata toMessage() {
        return RowsMessages.Strata.newBuilder()
                .setSpans(spans)
                .addAllTraces(FactQueryCodec.message(byStratum()))
                .build();
    }

    /** Returns the counts of a message. */
    public static StratumSizes of(RowsMessages.Strata message) {
        StratumSizes counts = new StratumSizes();
        counts.spans = message.getSpans();
        message.getTracesList().forEach(one -> counts.add(one.getStratum(), one.getValue()));
        return counts;
    }
}
