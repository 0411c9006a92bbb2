package io.tempo.core.index.search;

import java.util.Arrays;

/** A growing list of needles. Not thread-safe. */
final class NeedleList {
    /** Shorter ranges are sorted directly. */
    private static final int MIN_SCATTERED = 256;

    private long[] needles = new long[1024];
    private int size;

    void add(long needle) {
        if (size == needles.length) {
            needles = Arrays.copyOf(needles, size + size / 2);
        }
        needles[size++] = needle;
    }

    long get(int index) {
        return needles[index];
    }

    int size() {
        return size;
    }

    void truncate(int newSize) {
        size = newSize;
    }

    /** Sorts the needles from a position on, and removes duplicates among them. */
    void sortDistinct(int from) {
        if (size - from < MIN_SCATTERED) {
            Arrays.sort(needles, from, size);
        } else {
            scatterAndSort(from);
        }
        int kept = from;
        for (int i = from; i < size; i++) {
            if (kept == from || needles[i] != needles[kept - 1]) {
                needles[kept++] = needles[i];
            }
        }
        size = kept;
    }

    /** Of sorted needles from a position on, joins those that differ only in their stripe. */
    void joinStripes(int from) {
        int kept = from;
        for (int i = from; i < size; i++) {
            long anyStripe = needles[i] - Needles.stripeOf(needles[i]);
            if (kept > from && needles[kept - 1] >= anyStripe) {
                needles[kept - 1] = anyStripe;
            } else {
                needles[kept++] = needles[i];
            }
        }
        size = kept;
    }

    /** Hashes are uniform, so one pass by their upper bits leaves buckets of a few. */
    private void scatterAndSort(int from) {
        long[] unsorted = Arrays.copyOfRange(needles, from, size);
        long min = Long.MAX_VALUE;
        long max = 0;
        for (long needle : unsorted) {
            min = Math.min(min, needle);
            max = Math.max(max, needle);
        }
        int shift = Math.max(0, bitLength(max - min) - bitLength(unsorted.length / 4));
        int[] ends = new int[(int) ((max - min) >>> shift) + 2];
        for (long needle : unsorted) {
            ends[(int) ((needle - min) >>> shift) + 1]++;
        }
        ends[0] = from;
        for (int bucket = 1; bucket < ends.length; bucket++) {
            ends[bucket] += ends[bucket - 1];
        }
        for (long needle : unsorted) {
            needles[ends[(int) ((needle - min) >>> shift)]++] = needle;
        }
        int start = from;
        for (int end : ends) {
            if (end - start > 1) {
                Arrays.sort(needles, start, end);
            }
            start = end;
        }
    }

    static int bitLength(long value) {
        return Long.SIZE - Long.numberOfLeadingZeros(value);
    }
}
