package io.tempo.core.traceql.metrics;

/** The cells in which the spans of each attribute owner count, and their weights. */
sealed interface SpanCellMapping permits OwnerCells, SpanCells {

    /**
     * Lists those of the rows {@code [from, to)} whose owners have spans that count.
     *
     * @param owners the owner of each row
     * @param rows receives the listed rows
     * @return the number of listed rows
     */
    int listCounting(int[] owners, int from, int to, int[] rows);

    /** Adds an owner's spans to each of their cells, as {@link ComparedSpans#cells} has them. */
    void addTo(double[] cells, int owner);

    /**
     * Adds the spans of owners of some values to the cells of each value's key.
     *
     * @param owners the owner of each row
     * @param rows which of them
     * @param keys one for each of {@code rows}
     * @param count how many {@code rows} there are
     */
    void addTo(DenseValueCounts cells, int[] owners, int[] rows, int[] keys, int count);

    /**
     * Adds an owner's spans to the frequency of a value.
     *
     * @param frequency two numbers a value: in the baseline, then in the selection
     * @param value the first of the two
     * @param intervals from this cell on it is the selection
     */
    void addTo(double[] frequency, int value, int intervals, int owner);
}
