package io.tempo.core.facts;

import com.google.common.primitives.Bytes;

import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;

import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.function.IntFunction;

/**
 * A compact table of longs that has the same bytes in memory as in an index page. Each column
 * stores its minimum, and each value's difference from that minimum as byte planes: first the
 * lowest byte of all rows, then the next byte, and so on. Planes compress well, and values can be
 * read without a decoding pass. Immutable.
 */
public final class PackedColumns {
    private static final int MAX_ROWS = 1 << 28;

    private final int rows;
    private final byte[] bytes;
    private final long[] least;

    /**
     * The offset in {@code bytes} of each column's first plane. A last element holds the end of the
     * last column.
     */
    private final int[] starts;

    private PackedColumns(int rows, byte[] bytes, long[] least, int[] starts) {
        this.rows = rows;
        this.bytes = bytes;
        this.least = least;
        this.starts = starts;
    }

    /** Returns the number of rows. */
    public int rows() {
        return rows;
    }

    /** Returns the value of one cell. */
    public long get(int column, int row) {
        long value = 0;
        int end = starts[column + 1];
        for (int at = starts[column] + row, shift = 0; at < end; at += rows, shift += Byte.SIZE) {
            value |= (bytes[at] & 0xFFL) << shift;
        }
        return value + least[column];
    }

    /** Returns the value of a cell in a column of 32-bit numbers. */
    public int getInt(int column, int row) {
        return (int) get(column, row);
    }

    /**
     * Returns the first row whose value is at least {@code value}. The column must be sorted in
     * ascending order.
     */
    int firstAtLeast(int column, long value) {
        int low = 0;
        int high = rows;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (get(column, middle) < value) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low;
    }

    /** Returns the approximate heap size in bytes. */
    public long memoryBytes() {
        return bytes.length + 12L * starts.length + 80;
    }

    /**
     * Writes the table in the form that {@link #read} reads. The number of columns is not written.
     */
    public void write(PageOutput out) {
        out.writeVarint(rows);
        for (int column = 0; column < least.length; column++) {
            out.writeZigzag(least[column]);
            out.writeByte(rows == 0 ? 0 : (starts[column + 1] - starts[column]) / rows);
        }
        out.writeBytes(bytes);
    }

    /**
     * Reads a table with the given number of columns.
     *
     * @throws IOException if the input is not a valid table
     */
    public static PackedColumns read(PageInput in, int columns) throws IOException {
        int rows = in.readVarint(MAX_ROWS);
        long[] least = new long[columns];
        int[] starts = new int[columns + 1];
        long end = 0;
        for (int column = 0; column < columns; column++) {
            least[column] = in.readZigzag();
            end += (long) rows * in.readVarint(Long.BYTES);
            starts[column + 1] = (int) end;
        }
        byte[] bytes = in.readBytes();
        if (bytes.length != end) {
            throw new IOException(
                    "expected %d bytes for %d rows, got %d".formatted(end, rows, bytes.length));
        }
        return new PackedColumns(rows, bytes, least, starts);
    }

    /**
     * Returns a table whose columns {@code values} gives by their numbers, each with {@code rows}
     * values. It may return the same array each time.
     */
    static PackedColumns ofColumns(int rows, int columns, IntFunction<long[]> values) {
        long[] least = new long[columns];
        int[] starts = new int[columns + 1];
        byte[][] planes = new byte[columns][0];
        for (int column = 0; column < columns && rows > 0; column++) {
            long[] all = values.apply(column);
            long min = Long.MAX_VALUE;
            long max = Long.MIN_VALUE;
            for (int row = 0; row < rows; row++) {
                min = Math.min(min, all[row]);
                max = Math.max(max, all[row]);
            }
            byte[] bytes = new byte[planesFor(max - min) * rows];
            for (int at = 0, shift = 0; at < bytes.length; at += rows, shift += Byte.SIZE) {
                for (int row = 0; row < rows; row++) {
                    bytes[at + row] = (byte) ((all[row] - min) >>> shift);
                }
            }
            least[column] = min;
            starts[column + 1] = Math.addExact(starts[column], bytes.length);
            planes[column] = bytes;
        }
        return new PackedColumns(rows, Bytes.concat(planes), least, starts);
    }

    /** Returns a table with the rows of all parts, which have the given number of columns. */
    static PackedColumns concat(List<PackedColumns> parts, int columns) {
        if (parts.size() == 1) {
            return parts.getFirst();
        }
        int rows = parts.stream().mapToInt(PackedColumns::rows).sum();
        long[] least = new long[columns];
        int[] starts = new int[columns + 1];
        for (int column = 0; column < columns && rows > 0; column++) {
            long min = Long.MAX_VALUE;
            long max = Long.MIN_VALUE;
            for (PackedColumns part : parts) {
                for (int row = 0; row < part.rows; row++) {
                    long value = part.get(column, row);
                    min = Math.min(min, value);
                    max = Math.max(max, value);
                }
            }
            least[column] = min;
            starts[column + 1] = Math.addExact(starts[column], planesFor(max - min) * rows);
        }
        byte[] bytes = new byte[starts[columns]];
        for (int column = 0; column < columns; column++) {
            int first = starts[column];
            for (PackedColumns part : parts) {
                for (int row = 0; row < part.rows; row++, first++) {
                    long value = part.get(column, row) - least[column];
                    for (int at = first; at < starts[column + 1]; at += rows) {
                        bytes[at] = (byte) value;
                        value >>>= Byte.SIZE;
                    }
                }
            }
        }
        return new PackedColumns(rows, bytes, least, starts);
    }

    private static int planesFor(long range) {
        return Math.ceilDiv(Long.SIZE - Long.numberOfLeadingZeros(range), Byte.SIZE);
    }

    /** Builds a table row by row. Not thread-safe. */
    public static final class Builder {
        private final int columns;
        private long[] cells;
        private int rows;

        /** Creates a builder for a table with the given number of columns. */
        public Builder(int columns) {
            this.columns = columns;
            this.cells = new long[4 * columns];
        }

        /** Returns the number of rows added so far. */
        public int rows() {
            return rows;
        }

        /** Appends a row of zeros, whose cells {@link #set} can then fill. */
        public Builder addRow() {
            if ((rows + 1) * columns > cells.length) {
                cells = Arrays.copyOf(cells, 2 * cells.length);
            }
            Arrays.fill(cells, rows * columns, (rows + 1) * columns, 0);
            rows++;
            return this;
        }

        /** Adds a copy of a row of another table with the same columns. */
        public Builder addRow(PackedColumns other, int row) {
            addRow();
            for (int column = 0; column < columns; column++) {
                set(column, other.get(column, row));
            }
            return this;
        }

        /** Sets a cell of the row that was added last. */
        public Builder set(int column, long value) {
            cells[(rows - 1) * columns + column] = value;
            return this;
        }

        /** Returns the approximate heap size in bytes. */
        public long memoryBytes() {
            return (long) Long.BYTES * cells.length;
        }

        /** Returns a table of the rows added so far, and empties this builder. */
        public PackedColumns build() {
            long[] least = new long[columns];
            int[] starts = new int[columns + 1];
            for (int column = 0; column < columns && rows > 0; column++) {
                long min = Long.MAX_VALUE;
                long max = Long.MIN_VALUE;
                for (int at = column; at < rows * columns; at += columns) {
                    min = Math.min(min, cells[at]);
                    max = Math.max(max, cells[at]);
                }
                least[column] = min;
                starts[column + 1] = Math.addExact(starts[column], planesFor(max - min) * rows);
            }
            byte[] bytes = new byte[starts[columns]];
            for (int column = 0; column < columns; column++) {
                long min = least[column];
                for (int at = starts[column], shift = 0; at < starts[column + 1]; at += rows) {
                    for (int row = 0; row < rows; row++) {
                        bytes[at + row] = (byte) ((cells[row * columns + column] - min) >>> shift);
                    }
                    shift += Byte.SIZE;
                }
            }
            PackedColumns table = new PackedColumns(rows, bytes, least, starts);
            rows = 0;
            return table;
        }
    }
}
