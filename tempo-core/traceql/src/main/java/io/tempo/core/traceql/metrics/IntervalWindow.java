package io.tempo.core.traceql.metrics;

/**
 * The intervals of a query in which one table has spans. A block covers minutes of a query that
 * covers hours, so {@code compare} counts it in rows with cells for these intervals alone: those of
 * the baseline, then those of the selection.
 *
 * @param first the earliest of them
 * @param count the number of intervals in the window, at least one
 * @param all the number of intervals in the whole query
 */
record IntervalWindow(int first, int count, int all) {

    /** Returns the number of cells in a row. */
    int width() {
        return 2 * count;
    }

    /** The cell of the window for one of a row of all intervals, which must be in the window. */
    int narrow(int cell) {
        return (cell < all ? cell : cell - all + count) - first;
    }

    /** The reverse of {@link #narrow}. */
    int widen(int cell) {
        return (cell < count ? cell : cell - count + all) + first;
    }
}
