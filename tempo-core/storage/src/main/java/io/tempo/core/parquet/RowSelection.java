package io.tempo.core.parquet;

import java.util.Arrays;
import java.util.BitSet;
import java.util.stream.IntStream;

/** Some rows of a row group, in ascending order: a range, or single ones. Immutable. */
public final class RowSelection {
    private static final int SPARSE = 16;

    private final int from;
    private final int to;

    /** The individual rows; null if all rows of the range are selected. */
    final int[] single;

    private RowSelection(int from, int to, int[] single) {
        this.from = from;
        this.to = to;
        this.single = single;
    }

    /** The rows from one to before another. */
    public static RowSelection range(int from, int to) {
        return new RowSelection(from, to, null);
    }

    /** Some of these rows, at least one, by their ascending indexes among them. */
    public RowSelection select(int... indexes) {
        int[] rows = new int[indexes.length];
        Arrays.setAll(rows, i -> get(indexes[i]));
        int end = rows[rows.length - 1] + 1;
        return new RowSelection(rows[0], end, end - rows[0] == rows.length ? null : rows);
    }

    /** Returns the selected rows from one index up to, but excluding, another. */
    public RowSelection slice(int fromIndex, int toIndex) {
        return isRange() || fromIndex == toIndex
                ? range(from + fromIndex, from + toIndex)
                : select(IntStream.range(fromIndex, toIndex).toArray());
    }

    public boolean isRange() {
        return single == null;
    }

    public int count() {
        return isRange() ? to - from : single.length;
    }

    public int get(int index) {
        return isRange() ? from + index : single[index];
    }

    /** The first row. */
    public int from() {
        return from;
    }

    /** The row after the last. */
    public int to() {
        return to;
    }

    /** Applies {@link #areSparse(int, int)} to this selection. */
    public boolean areSparse() {
        return areSparse(count(), to - from);
    }

    /**
     * Whether {@code count} rows are so few among the {@code extent} rows from their first to their
     * last that they are much smaller than the pages that hold them.
     */
    public static boolean areSparse(int count, int extent) {
        return count > 0 && count <= extent / SPARSE;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof RowSelection rows
                && from == rows.from
                && to == rows.to
                && Arrays.equals(single, rows.single);
    }

    @Override
    public int hashCode() {
        return 31 * (31 * from + to) + Arrays.hashCode(single);
    }

    /** The pages that hold them. */
    BitSet pages(PageOffsets offsets) {
        BitSet pages = new BitSet();
        if (!isRange()) {
            for (int row : single) {
                pages.set(offsets.pageOf(row));
            }
        } else if (from < to) {
            pages.set(offsets.pageOf(from), offsets.pageOf(to - 1) + 1);
        }
        return pages;
    }
}
