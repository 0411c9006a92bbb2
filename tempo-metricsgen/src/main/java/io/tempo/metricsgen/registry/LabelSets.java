package io.tempo.metricsgen.registry;

import io.tempo.core.model.SeededHash;

import java.util.Arrays;

/**
 * Numbers distinct label sets consecutively from 0. A set consists of pairs of symbols, name and
 * value, in the order of a series. A lookup costs a hash over its values, and usually one
 * comparison.
 */
final class LabelSets {

    private static final int MIN_TABLE = 8;

    /** All sets, one after another. */
    private int[] pairs = new int[32];

    /** The start of each set in {@link #pairs}, followed by the end of the last. */
    private int[] starts = new int[4];

    private int count;

    /** Open addressing. Low half: number + 1 (0 = free). High half: hash. */
    private long[] table = new long[MIN_TABLE];

    int count() {
        return count;
    }

    /** The array that holds all sets. Callers must not modify it. */
    int[] pairs() {
        return pairs;
    }

    /** Where a set begins. */
    int start(int set) {
        return starts[set];
    }

    /** Where a set ends. */
    int end(int set) {
        return starts[set + 1];
    }

    /** The number of a set, the first {@code length} of {@code labels}; -1 if it is new. */
    int find(int[] labels, int length) {
        int hash = hash(labels, 0, length);
        int mask = table.length - 1;
        for (int slot = hash & mask; ; slot = slot + 1 & mask) {
            long entry = table[slot];
            if (entry == 0) {
                return -1;
            }
            if ((int) (entry >>> 32) == hash) {
                int set = (int) entry - 1;
                if (Arrays.equals(pairs, starts[set], starts[set + 1], labels, 0, length)) {
                    return set;
                }
            }
        }
    }

    /** Adds a set that is new; gives its number. */
    int add(int[] labels, int length) {
        int from = starts[count];
        if (from + length > pairs.length) {
            pairs = Arrays.copyOf(pairs, Math.max(pairs.length * 2, from + length));
        }
        if (count + 2 > starts.length) {
            starts = Arrays.copyOf(starts, starts.length * 2);
        }
        System.arraycopy(labels, 0, pairs, from, length);
        starts[count + 1] = from + length;
        if ((count + 1) * 2 > table.length) {
            rehash(table.length * 2);
        }
        put(hash(labels, 0, length), count);
        return count++;
    }

    /**
     * Removes all sets except these, given in ascending order, and renumbers them by their
     * position.
     */
    void keep(int[] kept, int keptCount) {
        int end = 0;
        for (int i = 0; i < keptCount; i++) {
            int from = starts[kept[i]];
            int length = starts[kept[i] + 1] - from;
            System.arraycopy(pairs, from, pairs, end, length);
            starts[i] = end;
            end += length;
        }
        starts[keptCount] = end;
        count = keptCount;
        pairs = Arrays.copyOf(pairs, Math.max(32, end + end / 4));
        starts = Arrays.copyOf(starts, Math.max(4, count + count / 4 + 1));
        rehash(Math.max(MIN_TABLE, Integer.highestOneBit(Math.max(1, count)) * 4));
    }

    private void rehash(int capacity) {
        table = new long[capacity];
        for (int set = 0; set < count; set++) {
            put(hash(pairs, starts[set], starts[set + 1]), set);
        }
    }

    private void put(int hash, int set) {
        int mask = table.length - 1;
        int slot = hash & mask;
        while (table[slot] != 0) {
            slot = slot + 1 & mask;
        }
        table[slot] = (long) hash << 32 | set + 1;
    }

    /** Hashes two labels at a time. Names count, since IDs in keys often have equal values. */
    static long longHash(int[] labels, int from, int end) {
        long h = (long) end - from;
        int p = from + 1;
        for (; p + 2 < end; p += 4) {
            h = SeededHash.mix(h, (long) label(labels, p) << 32 ^ label(labels, p + 2));
        }
        if (p < end) {
            h = SeededHash.mix(h, label(labels, p));
        }
        return h;
    }

    private static int label(int[] labels, int value) {
        return labels[value] + 0x9E3779B1 * labels[value - 1];
    }

    private static int hash(int[] labels, int from, int end) {
        return SeededHash.finish(longHash(labels, from, end));
    }
}
