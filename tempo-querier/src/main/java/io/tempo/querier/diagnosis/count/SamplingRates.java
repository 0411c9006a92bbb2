package io.tempo.querier.diagnosis.count;

import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;

import java.io.IOException;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;

/**
 * The sampling rate of each {@linkplain StratumSizes stratum}, which is a group of traces with the
 * same first error or root operation. Strata without a rate of their own form two pools: one with
 * errors and one without.
 *
 * @param byStratum the rates of the listed strata and of both pools
 */
public record SamplingRates(Map<Long, Double> byStratum) {
    /**
     * The id under which the traces without errors are sampled together if their root operation has
     * no sampling rate of its own. It cannot collide with an id from {@link
     * StratumSizes#stratumOf}, which is a 32-bit hash shifted by one bit.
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

    void write(PageOutput out) {
        out.writeVarint(byStratum.size());
        byStratum.forEach(
                (stratum, rate) -> {
                    out.writeZigzag(stratum);
                    out.writeDouble(rate);
                });
    }

    static SamplingRates read(PageInput in) throws IOException {
        Map<Long, Double> rates = new HashMap<>();
        for (int left = in.readCount(); left > 0; left--) {
            rates.put(in.readZigzag(), in.readDouble());
        }
        return new SamplingRates(rates);
    }
}
