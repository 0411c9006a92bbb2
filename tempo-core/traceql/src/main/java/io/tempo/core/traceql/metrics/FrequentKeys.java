package io.tempo.core.traceql.metrics;

import io.tempo.core.traceql.engine.Bits;

/** Which keys are kept: all that occur, or the most frequent ones of each group. */
final class FrequentKeys {
    private final double[] frequency;
    private final Bits kept;

    FrequentKeys(double[] frequency, int bound, int limit) {
        this.frequency = frequency;
        this.kept = Bits.none(bound);
        keep(0, bound, limit);
        keep(1, bound, limit);
    }

    boolean isKept(int key) {
        return kept.get(key);
    }

    private void keep(int group, int bound, int limit) {
        double threshold = threshold(group, bound, limit);
        int[] ties = new int[Math.min(limit, bound)];
        int tied = 0;
        int left = limit;
        for (int key = 1; key < bound; key++) {
            double often = frequency[2 * key + group];
            if (often > threshold) {
                kept.set(key);
                left--;
            } else if (tied < ties.length && often == threshold && often > 0) {
                ties[tied++] = key;
            }
        }
        for (int i = 0; i < tied && left > 0; i++, left--) {
            kept.set(ties[i]);
        }
    }

    /** How often the last one that is kept occurs; 0 if all are. */
    private double threshold(int group, int bound, int limit) {
        double[] heap = new double[limit];
        for (int key = 1; key < bound; key++) {
            double often = frequency[2 * key + group];
            if (often > heap[0]) {
                replaceSmallest(heap, often);
            }
        }
        return heap[0];
    }

    /** Replaces the root of a heap, whose parents are not larger than their children. */
    private static void replaceSmallest(double[] heap, double value) {
        int at = 0;
        while (true) {
            int child = 2 * at + 1;
            if (child + 1 < heap.length && heap[child + 1] < heap[child]) {
                child++;
            }
            if (child >= heap.length || heap[child] >= value) {
                heap[at] = value;
                return;
            }
            heap[at] = heap[child];
            at = child;
        }
    }
}
