package io.tempo.core.index.search;

import java.util.Arrays;

/** A growing list of needles. Not thread-safe. */
final class ValueHashList {
    /** Shorter ranges are sorted directly. */
    private static final int MIN_SCATTERED = 256;

    private long[] valueHashes = new long[1024];
    private int size;

    void add(long valueHash) {
        if (size == valueHashes.length) {
            valueHashes = Arrays.copyOf(valueHashes, size + size / 2);
        }
        valueHashes[size++] = valueHash;
    }

    long get(int index) {
        return valueHashes[index];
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
            Arrays.sort(valueHashes, from, size);
        } else {
            scatterAndSort(from);
        }
        int kept = from;
        for (int i = from; i < size; i++) {
            if (kept == from || valueHashes[i] != valueHashes[kept - 1]) {
                valueHashes[kept++] = valueHashes[i];
            }
        }
        size = kept;
    }

    /** Of sorted needles from a position on, joins those that differ only in their stripe. */
    void joinStripes(int from) {
        int kept = from;
        for (int i = from; i < size; i++) {
            long anyStripe = valueHashes[i] - ValueIndex.stripeOf(valueHashes[i]);
            if (kept > from && valueHashes[kept - 1] >= anyStripe) {
                valueHashes[kept - 1] = anyStripe;
            } else {
                valueHashes[kept++] = valueHashes[i];
            }
        }
        size = kept;
    }

    /** Hashes are uniform, so one pass by their upper bits leaves buckets of a few. */
    private void scatterAndSort(int from) {
        long[] unsorted = Arrays.copyOfRange(valueHashes, from, size);
        long min = Long.MAX_VALUE;
        long max = 0;
        for (long valueHash : unsorted) {
            min = Math.min(min, valueHash);
            max = Math.max(max, valueHash);
        }
        int shift = Math.max(0, bitLength(max - min) - bitLength(unsorted.length / 4));
        int[] ends = new int[(int) ((max - min) >>> shift) + 2];
        for (long valueHash : unsorted) {
            ends[(int) ((valueHash - min) >>> shift) + 1]++;
        }
        ends[0] = from;
        for (int bucket = 1; bucket < ends.length; bucket++) {
            ends[bucket] += ends[bucket - 1];
        }
        for (long valueHash : unsorted) {
            valueHashes[ends[(int) ((valueHash - min) >>> shift)]++] = valueHash;
        }
        int start = from;
        for (int end : ends) {
            if (end - start > 1) {
                Arrays.sort(valueHashes, start, end);
            }
            start = end;
        }
    }

    static int bitLength(long value) {
        return Long.SIZE - Long.numberOfLeadingZeros(value);
    }
}
