package io.tempo.core.traceql.metrics;

import java.util.Arrays;

/**
 * The counts of one value in each cell. Stored sparsely while at least a third of the cells are
 * empty. Not thread-safe.
 */
final class CellCounts {

    private static final int OBJECT_BYTES = 72;
    private static final int SPARSE_CELL_BYTES = Integer.BYTES + Double.BYTES;

    private final int width;

    /** The cells that the counts belong to, ascending; null if there is a count for every cell. */
    private int[] cells = {};

    private double[] counts = {};
    private int size;

    /** A bit for each half of the cells whose counts stand for a single span of a sample. */
    int seenOnce;

    /**
     * @param width how many cells there are
     */
    CellCounts(int width) {
        this.width = width;
    }

    /** Adds counts; {@code once} is as {@link #seenOnce}. */
    void add(SparseRow row, int once) {
        int half = width / 2;
        if ((seenOnce | once) != 0) {
            int own = (sum(0, half) > 0 ? 1 : 0) | (sum(half, width) > 0 ? 2 : 0);
            int added = 0;
            for (int i = 0; i < row.size; i++) {
                added |= row.cells[i] < half ? 1 : 2;
            }
            seenOnce = (seenOnce & ~added) | (once & ~own);
        }
        add(row.cells, row.values, row.size);
    }

    /** Copies these counts into a row of the same width. */
    void copyTo(SparseRow row) {
        if (cells == null) {
            row.setNonZero(counts, 0);
        } else {
            System.arraycopy(cells, 0, row.cells, 0, size);
            System.arraycopy(counts, 0, row.values, 0, size);
            row.size = size;
        }
    }

    /** Adds counts of some cells, ascending. The arrays stay the caller's. */
    private void add(int[] otherCells, double[] otherCounts, int otherSize) {
        if (cells != null && 3L * (size + otherSize) > 2L * width) {
            counts = range(0, width);
            cells = null;
        }
        if (cells == null) {
            for (int i = 0; i < otherSize; i++) {
                counts[otherCells[i]] += otherCounts[i];
            }
            return;
        }
        int[] allCells = new int[size + otherSize];
        double[] allCounts = new double[size + otherSize];
        int own = 0;
        int other = 0;
        int all = 0;
        while (own < size || other < otherSize) {
            int ownCell = own < size ? cells[own] : width;
            int otherCell = other < otherSize ? otherCells[other] : width;
            allCells[all] = Math.min(ownCell, otherCell);
            allCounts[all++] =
                    (ownCell <= otherCell ? counts[own++] : 0)
                            + (otherCell <= ownCell ? otherCounts[other++] : 0);
        }
        cells = all == allCells.length ? allCells : Arrays.copyOf(allCells, all);
        counts = all == allCounts.length ? allCounts : Arrays.copyOf(allCounts, all);
        size = all;
    }

    /** Multiplies the counts of both halves by a factor for each interval. */
    void scale(double[] factors) {
        for (int i = 0; i < (cells == null ? width : size); i++) {
            counts[i] *= factors[(cells == null ? i : cells[i]) % factors.length];
        }
    }

    /** The sum over cells {@code [from, to)}. */
    double sum(int from, int to) {
        double sum = 0;
        if (cells == null) {
            for (int cell = from; cell < to; cell++) {
                sum += counts[cell];
            }
            return sum;
        }
        for (int i = 0; i < size; i++) {
            sum += cells[i] >= from && cells[i] < to ? counts[i] : 0;
        }
        return sum;
    }

    /** The counts of cells {@code [from, to)}. */
    double[] range(int from, int to) {
        if (cells == null) {
            return Arrays.copyOfRange(counts, from, to);
        }
        double[] range = new double[to - from];
        for (int i = 0; i < size; i++) {
            if (cells[i] >= from && cells[i] < to) {
                range[cells[i] - from] = counts[i];
            }
        }
        return range;
    }

    /** Heap bytes that this takes. */
    long bytes() {
        return OBJECT_BYTES
                + (cells == null
                        ? (long) width * Double.BYTES
                        : (long) cells.length * SPARSE_CELL_BYTES);
    }
}
