package io.tempo.core.traceql.metrics;

import java.util.Arrays;

/**
 * The counts of an attribute's values in each cell, in one dense array that is reused for the next
 * attribute. For attributes with few values, as most have. Values are keys from 1 on. Not
 * thread-safe.
 */
final class DenseValueCounts implements AutoCloseable {

    /** The most numbers in the array, so that it fits into a processor's L2 cache. */
    private static final int MOST = 1 << 17;

    /** Cells per input row at most, so that clearing and summing them stays cheap. */
    private static final int PER_ROW = 4;

    private final int width;
    private final SeriesMemory memory;
    private double[] counts = {};
    private int mostKeys;
    private int bound;

    /**
     * @param width cells of each key
     * @param memory to take it from until {@link #close}
     */
    DenseValueCounts(int width, SeriesMemory memory) {
        this.width = width;
        this.memory = memory;
    }

    /** Forgets all keys. */
    void begin(int rows) {
        mostKeys = Math.min(MOST, (int) Math.min(MOST, (long) PER_ROW * rows)) / width;
        bound = 0;
    }

    /**
     * Makes room for keys.
     *
     * @param keys an exclusive upper bound on the keys
     * @return false if there are too many keys
     */
    boolean hold(int keys) {
        if (keys > mostKeys) {
            return false;
        }
        if (keys > bound) {
            grow(keys);
        }
        return true;
    }

    /** Begins with room for some keys, however many these are. */
    void beginRows(int keys) {
        bound = 0;
        grow(keys);
    }

    private void grow(int keys) {
        int needed = Math.multiplyExact(keys, width);
        if (needed > counts.length) {
            int length = Math.max(needed, Math.min(2 * counts.length, MOST));
            memory.reserve((long) (length - counts.length) * Double.BYTES, keys);
            counts = Arrays.copyOf(counts, length);
        }
        Arrays.fill(counts, bound * width, needed, 0);
        bound = keys;
    }

    @Override
    public void close() {
        memory.release((long) counts.length * Double.BYTES);
        counts = new double[0];
    }

    /** An exclusive upper bound on the keys. */
    int bound() {
        return bound;
    }

    int width() {
        return width;
    }

    /** The cells of key {@code k} are those from {@code k * width()} on. */
    double[] counts() {
        return counts;
    }
}
