package io.tempo.core.parquet;

import java.util.Arrays;

/**
 * The order in which a merge writes the rows of several sources, as runs of consecutive source
 * rows. The rows of a source keep their order; some may be left out. A row may be joined from parts
 * in several sources. Not thread-safe.
 */
public final class RowOrder {

    /** A run of whole rows. */
    static final byte ROWS = 0;

    /** The first part of a joined row; a run of its own. */
    static final byte FIRST_PART = 1;

    /** A further part of the preceding joined row. */
    static final byte FURTHER_PART = 2;

    int[] source = new int[256];
    int[] from = new int[256];
    int[] to = new int[256];
    byte[] kind = new byte[256];
    int runs;
    private int rows;
    private int joinedRows;

    /** Adds the next row. */
    public void add(int rowSource, int row) {
        rows++;
        if (runs > 0
                && kind[runs - 1] == ROWS
                && source[runs - 1] == rowSource
                && to[runs - 1] == row) {
            to[runs - 1]++;
            return;
        }
        addRun(rowSource, row, ROWS);
    }

    /** Begins a row that is joined of parts, with the first of them. */
    public void join(int rowSource, int row) {
        rows++;
        joinedRows++;
        addRun(rowSource, row, FIRST_PART);
    }

    /** Adds another part to the joined row that was begun last. */
    public void joinFurther(int rowSource, int row) {
        if (runs == 0 || kind[runs - 1] == ROWS) {
            throw new IllegalStateException("no joined row is open");
        }
        addRun(rowSource, row, FURTHER_PART);
    }

    private void addRun(int rowSource, int row, byte runKind) {
        if (runs == source.length) {
            source = Arrays.copyOf(source, 2 * runs);
            from = Arrays.copyOf(from, 2 * runs);
            to = Arrays.copyOf(to, 2 * runs);
            kind = Arrays.copyOf(kind, 2 * runs);
        }
        source[runs] = rowSource;
        from[runs] = row;
        to[runs] = row + 1;
        kind[runs++] = runKind;
    }

    /** How many rows were added, joined ones included. */
    public int rows() {
        return rows;
    }

    /** Returns how many of the rows are joined from parts. */
    public int joinedRows() {
        return joinedRows;
    }
}
