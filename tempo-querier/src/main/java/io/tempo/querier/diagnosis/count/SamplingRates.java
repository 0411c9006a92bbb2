package io.tempo.querier.diagnosis.count;

import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;

import java.io.IOException;
import java.util.HashMap;
import java.util.Map;

/**
 * The share of each {@linkplain StratumSizes stratum} that a sample draws. The strata that are not
 * listed form two pools, one with errors and one without.
 *
 * @param byStratum has the listed strata and both pools
 */
public record SamplingRates(Map<Long, Double> byStratum) {
    /** The pools. No stratum has such a number, since these are hashes of 32 bits. */
    public static final long OTHER_ROOTS = 1L << 40;

    public static final long OTHER_ERRORS = OTHER_ROOTS | 1;

    /** The stratum itself if it is listed; else its pool. */
    public long drawnAs(long stratum) {
        if (byStratum.containsKey(stratum)) {
            return stratum;
        }
        return StratumSizes.hasErrors(stratum) ? OTHER_ERRORS : OTHER_ROOTS;
    }

    /** Whether a trace is drawn that has a lot, which is a random number from 0 to 1. */
    public boolean draws(CountedTrace trace, double samplingHash) {
        return samplingHash
                < byStratum.get(drawnAs(StratumSizes.stratumOf(trace.top(), trace.errors())));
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
