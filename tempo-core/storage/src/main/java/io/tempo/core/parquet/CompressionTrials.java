package io.tempo.core.parquet;

/**
 * Remembers how much pages of a chunk shrank when they were compressed, so that random ids or
 * bit-packed numbers are not tried page after page. Not thread-safe.
 */
final class CompressionTrials {

    /** Pages that shrink by less than this fraction are not worth compressing. */
    private static final int LEAST_PART = 32;

    private static final int MAX_SKIPPED = 16;

    private int skipped = 1;
    private int toSkip;

    /** Whether to try the next page. */
    boolean isWorthwhile() {
        return toSkip-- <= 0;
    }

    /** Records how well a page compressed. */
    void add(int before, int after) {
        if (after > before - before / LEAST_PART) {
            toSkip = skipped;
            skipped = Math.min(2 * skipped, MAX_SKIPPED);
        } else {
            skipped = 1;
            toSkip = 0;
        }
    }
}
