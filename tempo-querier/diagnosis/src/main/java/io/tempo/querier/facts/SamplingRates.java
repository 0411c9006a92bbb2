package io.tempo.querier.facts;

import io.tempo.querier.facts.scan.CountedTrace;

import java.util.Collections;
import java.util.Map;

/**
 * The probabilities with which traces are drawn into a sample. Traces are grouped by their first
 * error, or else by their root operation, and a rare group gets a higher rate so that it is not
 * missed. Groups without a rate of their own share one of two default rates: one for traces with
 * errors, and one for the others.
 *
 * @param byStratum the rates by the {@linkplain StratumSizes#stratumOf id} of the group, including
 *     the two default rates
 */
public record SamplingRates(Map<Long, Double> byStratum) {
    /**
     * The key of the default sampling rate for traces without errors; the next constant is that for
     * traces with errors. Both are larger than any id that {@link StratumSizes#stratumOf} gives to
     * a group of traces.
     */
    public static final long OTHER_ROOTS = 1L << 40;

    public static final long OTHER_ERRORS = OTHER_ROOTS | 1;

    /**
     * Returns the id whose sampling rate applies to a group of traces: the group's own id if it has
     * a rate, and otherwise {@link #OTHER_ERRORS} or {@link #OTHER_ROOTS}.
     */
    public long drawnAs(long stratum) {
        if (byStratum.containsKey(stratum)) {
            return stratum;
        }
        return StratumSizes.hasErrors(stratum) ? OTHER_ERRORS : OTHER_ROOTS;
    }

    /**
     * Returns whether a trace is sampled: {@code samplingHash}, a pseudo-random number from 0 to 1,
     * must be below the rate for the trace's first error or root operation.
     */
    public boolean draws(CountedTrace trace, double samplingHash) {
        return samplingHash < byStratum.get(drawnAs(StratumSizes.stratumOf(trace, trace.errors())));
    }

    /** Returns the highest rate. A trace whose sampling hash is not below it is never sampled. */
    double highest() {
        return Collections.max(byStratum.values());
    }
}
