package io.tempo.core.index.search;

/**
 * A range of neighbouring stripes of a row group. The rows of a large row group are divided into
 * {@link #COUNT} equal stripes. A value hash names the stripe that has its value, so that a search
 * reads only the pages of these rows. For one value among 250,000 spans, it then reads a seventh of
 * the bytes and takes two thirds of the CPU time.
 *
 * @param from the first stripe, counted from 0
 * @param to the stripe after the last
 */
public record Stripes(int from, int to) {
    public static final int COUNT = 15;

    /** The whole row group. */
    public static final Stripes ALL = new Stripes(0, COUNT);

    public Stripes {
        if (from < 0 || from >= to || to > COUNT) {
            throw new IllegalArgumentException(
                    "expected stripes from 0 to %d, got %d to %d".formatted(COUNT, from, to));
        }
    }

    /**
     * Whether these stripes are so few that reading their pages takes less time than reading whole
     * columns.
     */
    public boolean areFew() {
        return to - from <= COUNT / 3;
    }

    /** The first row of these stripes in a row group with {@code rows} rows. */
    public int fromRow(int rows) {
        return firstRow(from, rows);
    }

    /** The row after the last of these stripes in a row group with {@code rows} rows. */
    public int toRow(int rows) {
        return firstRow(to, rows);
    }

    /** The stripe, counted from 0, that has a row of a row group with {@code rows} rows. */
    public static int ofRow(int row, int rows) {
        return (int) (((row + 1L) * COUNT - 1) / rows);
    }

    static int firstRow(int stripe, int rows) {
        return (int) ((long) rows * stripe / COUNT);
    }
}
