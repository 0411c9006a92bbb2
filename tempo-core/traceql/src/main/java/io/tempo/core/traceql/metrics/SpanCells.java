package io.tempo.core.traceql.metrics;

import java.util.Arrays;

/**
 * The cell mapping for span attributes, where each span counts in at most one cell.
 *
 * @param cells as {@link ComparedSpans#cells}; -1 for spans that do not count
 * @param weights null if all weights are one
 */
record SpanCells(int[] cells, double[] weights) implements SpanCellMapping {

    /** The cells of a population in which no span occurs twice. */
    static SpanCells of(ComparedSpans spans, int spanCount) {
        int[] cells = new int[spanCount];
        Arrays.fill(cells, -1);
        boolean weighted = false;
        for (int i = 0; i < spans.count; i++) {
            cells[spans.spans[i]] = spans.cells[i];
            weighted |= spans.weights[i] != 1;
        }
        double[] weights = weighted ? new double[spanCount] : null;
        for (int i = 0; weighted && i < spans.count; i++) {
            weights[spans.spans[i]] = spans.weights[i];
        }
        return new SpanCells(cells, weights);
    }

    @Override
    public int listCounting(int[] owners, int from, int to, int[] rows) {
        int count = 0;
        for (int row = from; row < to; row++) {
            rows[count] = row;
            count += ~cells[owners[row]] >>> 31; // 1 unless negative, without a branch
        }
        return count;
    }

    @Override
    public void addTo(double[] to, int span) {
        int cell = cells[span];
        if (cell >= 0) {
            to[cell] += weight(span);
        }
    }

    @Override
    public void addTo(DenseValueCounts to, int[] owners, int[] rows, int[] keys, int count) {
        double[] counts = to.counts();
        int width = to.width();
        for (int i = 0; i < count; i++) {
            int span = owners[rows[i]];
            counts[keys[i] * width + cells[span]] += weight(span);
        }
    }

    @Override
    public void addTo(double[] frequency, int value, int intervals, int span) {
        frequency[value + (cells[span] < intervals ? 0 : 1)] += weight(span);
    }

    private double weight(int span) {
        return weights == null ? 1 : weights[span];
    }
}
