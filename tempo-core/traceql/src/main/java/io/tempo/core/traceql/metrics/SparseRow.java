package io.tempo.core.traceql.metrics;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;

import java.io.IOException;

/**
 * The non-empty cells of a row of numbers, and their encoding between processes. One thread reuses
 * it for row after row.
 */
final class SparseRow {

    /** Heap bytes for each cell, filled or not. */
    static final int CELL_BYTES = Integer.BYTES + Double.BYTES;

    /** How a row is encoded: sparse or dense; as doubles, or as small integers. */
    private static final int SPARSE_DOUBLES = 0;

    private static final int SPARSE_INTEGERS = 1;
    private static final int DENSE_DOUBLES = 2;
    private static final int DENSE_INTEGERS = 3;

    /** Integers up to this are exact in a double. */
    private static final double MAX_INTEGER = 1L << 53;

    /** The indexes of the filled cells, ascending. */
    final int[] cells;

    final double[] values;
    int size;

    /** An empty row with this many cells. */
    SparseRow(int width) {
        cells = new int[width];
        values = new double[width];
    }

    /** Loads the cells from {@code row[from]} on that are not 0. */
    void setNonZero(double[] row, int from) {
        size = 0;
        for (int cell = 0; cell < cells.length; cell++) {
            if (row[from + cell] != 0) {
                append(cell, row[from + cell]);
            }
        }
    }

    /** Loads the cells that are not 0 from a row that has only the cells of a window. */
    void setNonZero(double[] row, int from, IntervalWindow window) {
        size = 0;
        for (int cell = 0; cell < window.width(); cell++) {
            if (row[from + cell] != 0) {
                append(window.widen(cell), row[from + cell]);
            }
        }
    }

    /** Loads the cells from {@code row[from]} on that are not NaN. */
    void setNumbers(double[] row, int from) {
        size = 0;
        for (int cell = 0; cell < cells.length; cell++) {
            if (!Double.isNaN(row[from + cell])) {
                append(cell, row[from + cell]);
            }
        }
    }

    private void append(int cell, double value) {
        cells[size] = cell;
        values[size++] = value;
    }

    void write(CodedOutputStream out) throws IOException {
        boolean integers = true;
        for (int i = 0; i < size; i++) {
            double value = values[i];
            integers &= value >= 0 && value < MAX_INTEGER && Math.rint(value) == value;
        }
        boolean dense = size == cells.length;
        if (dense) {
            out.write((byte) (integers ? DENSE_INTEGERS : DENSE_DOUBLES));
        } else {
            out.write((byte) (integers ? SPARSE_INTEGERS : SPARSE_DOUBLES));
            out.writeUInt32NoTag(size);
        }
        int next = 0;
        for (int i = 0; i < size; i++) {
            if (!dense) {
                out.writeUInt32NoTag(cells[i] - next);
                next = cells[i] + 1;
            }
            if (integers) {
                out.writeUInt64NoTag((long) values[i]);
            } else {
                out.writeDoubleNoTag(values[i]);
            }
        }
    }

    /** Reads a row of this width that {@link #write} encoded. */
    void read(CodedInputStream in) throws IOException {
        int width = cells.length;
        int form = in.readRawByte();
        if (form < SPARSE_DOUBLES || form > DENSE_INTEGERS) {
            throw new IOException("a metrics series has an unknown encoding: " + form);
        }
        boolean dense = form == DENSE_DOUBLES || form == DENSE_INTEGERS;
        boolean integers = form == SPARSE_INTEGERS || form == DENSE_INTEGERS;
        int filled = dense ? width : in.readUInt32();
        if (filled < 0 || filled > width) {
            throw new IOException(
                    filled + " values do not fit a metrics series of length " + width);
        }
        size = 0;
        int at = 0;
        while (size < filled) {
            if (!dense) {
                int skipped = in.readUInt32();
                if (skipped < 0 || skipped > width - 1 - at) {
                    throw new IOException(
                            "a metrics series is longer than " + width + " intervals");
                }
                at += skipped;
            }
            append(at++, integers ? (double) in.readUInt64() : in.readDouble());
        }
    }
}
