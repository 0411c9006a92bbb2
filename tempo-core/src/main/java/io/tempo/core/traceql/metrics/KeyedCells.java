package io.tempo.core.traceql.metrics;

import java.util.Arrays;

/**
 * How much each value of one attribute after another counts in each cell, in one array: for values
 * that are few, which most attributes have. Values are keys from 1 on. Not thread-safe.
 */
final class KeyedCells implements AutoCloseable {

    /** Numbers that stay in the second cache of a processor. */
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
    KeyedCells(int width, SeriesMemory memory) {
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
     * @param keys more than each of them
     * @return whether there is; if not, the keys are too many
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

    /** More than each key. */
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
