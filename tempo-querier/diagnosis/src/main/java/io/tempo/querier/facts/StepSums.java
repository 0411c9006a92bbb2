package io.tempo.querier.facts;

import java.util.Arrays;
import java.util.function.IntPredicate;

/**
 * Keeps two sums for each time step that has requests. One is the number of stored traces. The
 * other is the estimated number of real requests, which includes those that an SDK or a collector
 * dropped by sampling. The steps are kept in ascending order. Not thread-safe.
 */
final class StepSums {
    private static final int[] NO_STEPS = {};
    private static final double[] NO_SUMS = {};

    private int[] steps = NO_STEPS;
    private double[] sums = NO_SUMS;
    private int size;

    /** Receives the sums of one step. */
    interface Visitor {
        void accept(int step, double requests, double stored);
    }

    void add(int step, double requests, double stored) {
        int at = Arrays.binarySearch(steps, 0, size, step);
        if (at < 0) {
            at = ~at;
            if (size == steps.length) {
                steps = Arrays.copyOf(steps, size + 1 + size / 2);
                sums = Arrays.copyOf(sums, 2 * steps.length);
            }
            move(at, at + 1);
            steps[at] = step;
            Arrays.fill(sums, 2 * at, 2 * at + 2, 0);
        }
        sums[2 * at] += requests;
        sums[2 * at + 1] += stored;
    }

    /** Adds all steps except the newest {@code count} to the oldest step. */
    void keepNewest(int count) {
        int first = size - count;
        for (int at = 1; at < first; at++) {
            sums[0] += sums[2 * at];
            sums[1] += sums[2 * at + 1];
        }
        if (first > 1) {
            move(first, 1);
        }
    }

    /** Moves the entries from a position on to another position. */
    private void move(int from, int to) {
        System.arraycopy(steps, from, steps, to, size - from);
        System.arraycopy(sums, 2 * from, sums, 2 * to, 2 * (size - from));
        size += to - from;
    }

    void forEach(Visitor visitor) {
        for (int at = 0; at < size; at++) {
            visitor.accept(steps[at], sums[2 * at], sums[2 * at + 1]);
        }
    }

    /** Returns whether the first and the last step pass a test. */
    boolean areEnds(IntPredicate test) {
        return size == 0 || (test.test(steps[0]) && test.test(steps[size - 1]));
    }

    long memoryBytes() {
        return (long) Integer.BYTES * steps.length + (long) Double.BYTES * sums.length;
    }
}
