package io.tempo.querier.diagnosis.incident.series;

import java.util.BitSet;

/**
 * Caches the request counts of single time steps. The search for anomalies reads the hour before
 * each possible anomaly, and these hours overlap, so it needs the same steps many times. Not
 * thread-safe.
 */
public final class StepCounts {

    /** The hour before the first step, and the step before it, have negative numbers. */
    private static final int STEPS_BEFORE = StepGrid.USUAL + 1;

    /** The steps that have been counted with {@link #countedWith}. */
    private final BitSet counted = new BitSet();

    private final double[] bad;
    private final double[] all;
    private final boolean[] hasRequests;
    private Signal.Limits countedWith;

    public StepCounts(int steps) {
        bad = new double[STEPS_BEFORE + steps];
        all = new double[bad.length];
        hasRequests = new boolean[bad.length];
    }

    public boolean hasRequests(Signal.Limits limits, int step) {
        return hasRequests[indexOf(limits, step)];
    }

    /** Returns whether a step has at least half the share of bad requests that a period has. */
    public boolean resembles(
            Signal.Limits limits, int step, double badOfPeriod, double allOfPeriod) {
        int i = indexOf(limits, step);
        return bad[i] > 0 && 2 * bad[i] * allOfPeriod >= badOfPeriod * all[i];
    }

    @SuppressWarnings("ReferenceEquality") // comparing the thresholds costs more than counting
    private int indexOf(Signal.Limits limits, int step) {
        if (countedWith != limits) {
            countedWith = limits;
            counted.clear();
        }
        int i = STEPS_BEFORE + step;
        if (!counted.get(i)) {
            counted.set(i);
            RequestSums requests = limits.all(step, step + 1);
            all[i] = requests.requests();
            hasRequests[i] = requests.stored() > 0;
            bad[i] = limits.bad(step, step + 1).requests();
        }
        return i;
    }
}
