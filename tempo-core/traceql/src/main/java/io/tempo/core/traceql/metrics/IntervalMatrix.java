package io.tempo.core.traceql.metrics;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;

import java.io.IOException;
import java.util.Arrays;

/**
 * A growable matrix of numbers, in which each row has one cell for each time interval. Not
 * thread-safe.
 */
final class IntervalMatrix {

    /** The cells, in row-major order. */
    double[] cells = new double[0];

    private final int intervals;
    private final double empty;
    private final SeriesMemory memory;
    private int rows;

    /** A scratch row for encoding; null until a row is written or read. */
    private SparseRow sparse;

    /**
     * @param empty the initial value of a new cell
     */
    IntervalMatrix(int intervals, double empty, SeriesMemory memory) {
        this.intervals = intervals;
        this.empty = empty;
        this.memory = memory;
    }

    /** Grows the matrix to this many rows; new rows are empty. */
    void grow(int wanted) {
        if (wanted <= rows) {
            return;
        }
        long needed = (long) wanted * intervals;
        if (needed > cells.length) {
            long roomy = Math.max(16L * intervals, cells.length * 2L);
            int length = memory.reserveArray(cells.length, needed, roomy, Double.BYTES, wanted);
            int old = cells.length;
            cells = Arrays.copyOf(cells, length);
            if (empty != 0) {
                Arrays.fill(cells, old, cells.length, empty);
            }
        }
        rows = wanted;
    }

    int rows() {
        return rows;
    }

    /** Returns the index of a row's first cell. */
    int start(int row) {
        return row * intervals;
    }

    /** Subtracts a row of another grid from one of this; no cell falls below zero. */
    void subtract(int row, IntervalMatrix other, int otherRow) {
        for (int i = start(row), j = other.start(otherRow); i < start(row + 1); i++, j++) {
            cells[i] = Math.max(0, cells[i] - other.cells[j]);
        }
    }

    /** Multiplies the cells of each interval by a factor. */
    void scale(double[] factors) {
        for (int cell = 0; cell < rows * intervals; cell++) {
            cells[cell] *= factors[cell % intervals];
        }
    }

    boolean isZero(int row) {
        return Arrays.stream(cells, start(row), start(row + 1)).allMatch(cell -> cell == 0);
    }

    /** A copy of a row. */
    double[] row(int row) {
        return Arrays.copyOfRange(cells, start(row), start(row) + intervals);
    }

    private SparseRow sparse(int width) {
        if (sparse == null || sparse.cells.length != width) {
            sparse = new SparseRow(width);
        }
        return sparse;
    }

    void write(int row, CodedOutputStream out) throws IOException {
        SparseRow filled = sparse(intervals);
        if (empty == 0) {
            filled.setNonZero(cells, start(row));
        } else {
            filled.setNumbers(cells, start(row));
        }
        filled.write(out);
    }

    /** Writes the sum of some rows of counts as one row. */
    void writeSum(int[] some, CodedOutputStream out) throws IOException {
        if (some.length == 1) {
            write(some[0], out);
            return;
        }
        double[] sum = new double[intervals];
        for (int row : some) {
            Arrays.setAll(sum, i -> sum[i] + cells[start(row) + i]);
        }
        sparse(intervals).setNonZero(sum, 0);
        sparse.write(out);
    }

    /** Reads what {@link #write} wrote into an empty row. */
    void read(int row, CodedInputStream in, AxisShift shift) throws IOException {
        SparseRow filled = sparse(shift.from());
        filled.read(in);
        for (int i = 0; i < filled.size; i++) {
            cells[start(row) + shift.apply(filled.cells[i])] = filled.values[i];
        }
    }
}
