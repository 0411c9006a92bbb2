package io.tempo.core.traceql.metrics;

/**
 * Divides items into rows of a fixed length and keeps one random item of each row. That item
 * represents its whole row, also in a short last row, so the total is exact and the estimate of
 * each part is unbiased. Costs a random number per item. Not thread-safe.
 *
 * <p>Source: W. G. Cochran, Sampling Techniques, 1977, chapter 5 (stratified random sampling).
 */
final class StratifiedRowSampler {

    private static final long GOLDEN = 0x9E3779B97F4A7C15L;

    private final long rowLength;
    private long random;
    private long count;
    private int kept;

    /**
     * @param rowLength one in this many items is kept; positive
     * @param seed equal seeds keep the same items
     */
    StratifiedRowSampler(long rowLength, long seed) {
        this.rowLength = rowLength;
        this.random = seed;
    }

    /**
     * Adds an item. Returns whether it completes its row, which the caller must then end with
     * {@link #endRow}.
     */
    boolean add(int item) {
        count++;
        if (next() % count == 0) {
            kept = item;
        }
        return count == rowLength;
    }

    /** The item that is kept of this row, unless the row is empty. */
    int kept() {
        return kept;
    }

    /** Begins the next row; how many items this one had. */
    long endRow() {
        long length = count;
        count = 0;
        return length;
    }

    /** SplitMix64 (G. Steele and others, Fast Splittable Pseudorandom Number Generators, 2014). */
    private long next() {
        random += GOLDEN;
        long mixed = (random ^ (random >>> 30)) * 0xBF58476D1CE4E5B9L;
        mixed = (mixed ^ (mixed >>> 27)) * 0x94D049BB133111EBL;
        return (mixed ^ (mixed >>> 31)) >>> 1;
    }
}
