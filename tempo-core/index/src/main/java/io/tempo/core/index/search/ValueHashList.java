package io.tempo.core.index.search;

import java.util.Arrays;

/**
 * A growing list of value hashes, as {@link ValueIndex} encodes them, that can be sorted. Not
 * thread-safe.
 */
final class ValueHashList {
    /** Ranges with fewer entries are sorted directly, without {@link #scatterAndSort}. */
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

    /** Sorts the value hashes from a position on, and removes duplicates among them. */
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

    /**
     * Replaces the value hashes that differ only in their stripe by one with {@link
     * ValueIndex#ANY_STRIPE}. Works on the entries from a position on, which must be sorted.
     */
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

    /**
     * Sorts with a bucket sort. Hashes are uniform, so one pass by their upper bits leaves only a
     * few entries in each bucket.
     */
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
