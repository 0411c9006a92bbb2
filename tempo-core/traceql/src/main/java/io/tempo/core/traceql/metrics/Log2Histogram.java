package io.tempo.core.traceql.metrics;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;

import io.tempo.core.traceql.engine.SpanNumbers;

import java.io.IOException;
import java.util.Arrays;
import java.util.stream.IntStream;

/**
 * Histograms with power-of-two buckets: bucket {@code e} counts the values above 2<sup>e-1</sup>
 * and up to 2<sup>e</sup>. Only non-empty buckets have a row. Floats have over 2,000 buckets, so a
 * group finds its rows through pages of 64 buckets; integers and durations need only one page.
 */
final class Log2Histogram extends Accumulator {

    /** The buckets of a page. Those of integers have the exponents 0 to 63. */
    static final int COUNT = 64;

    private static final int FIRST_PAGE = Math.floorDiv(SpanNumbers.MIN_EXPONENT, COUNT);
    private static final int PAGES = SpanNumbers.MAX_EXPONENT / COUNT - FIRST_PAGE + 1;

    final IntervalMatrix grid;
    private final int intervals;
    private final SeriesMemory memory;

    /** By group and page, where the page ends in {@link #rows}; 0 where there is none. */
    private int[] pages = new int[0];

    /** For each page and exponent, its row plus one; 0 where there is none. */
    private int[] rows = new int[0];

    private int pagedRows;
    private boolean hasFloatBuckets;

    Log2Histogram(int intervals, SeriesMemory memory) {
        this.intervals = intervals;
        this.memory = memory;
        this.grid = new IntervalMatrix(intervals, 0, memory);
    }

    /** The bucket of integers that is nearest to a bucket. */
    static int ofIntegers(int exponent) {
        return Math.clamp(exponent, 0, COUNT - 1);
    }

    @Override
    void grow(int wanted) {
        pages = grown(pages, (long) wanted * PAGES, wanted);
    }

    private int[] grown(int[] array, long needed, int series) {
        return needed <= array.length
                ? array
                : Arrays.copyOf(array, memory.reserveArray(array.length, needed, array.length * 2L, Integer.BYTES, series));
    }

    @Override
    void add(SpanBatch batch) {
        for (int i = 0; i < batch.count; i++) {
            int row = rowFor(batch.groups[i], batch.exponents[i]);
            grid.cells[row * intervals + batch.intervals[i]] += batch.weights[i];
        }
    }

    private static int page(int group, int exponent) {
        return group * PAGES + Math.floorDiv(exponent, COUNT) - FIRST_PAGE;
    }

    /** The row of a bucket; -1 if it was never hit. */
    int row(int group, int exponent) {
        int end = pages[page(group, exponent)];
        return end == 0 ? -1 : rows[end - COUNT + (exponent & (COUNT - 1))] - 1;
    }

    private int rowFor(int group, int exponent) {
        int row = row(group, exponent);
        return row < 0 ? newRow(group, exponent) : row;
    }

    private int newRow(int group, int exponent) {
        int row = grid.rows();
        grid.grow(row + 1);
        int page = page(group, exponent);
        if (pages[page] == 0) {
            rows = grown(rows, (long) pagedRows + COUNT, row + 1);
            pagedRows += COUNT;
            pages[page] = pagedRows;
        }
        rows[pages[page] - COUNT + (exponent & (COUNT - 1))] = row + 1;
        hasFloatBuckets |= exponent != ofIntegers(exponent);
        return row;
    }

    /** The buckets of a group that have a row, ascending. */
    int[] exponents(int group) {
        IntStream.Builder exponents = IntStream.builder();
        for (int first = FIRST_PAGE * COUNT; first <= SpanNumbers.MAX_EXPONENT; first += COUNT) {
            for (int e = first; pages[page(group, first)] != 0 && e < first + COUNT; e++) {
                if (row(group, e) >= 0) {
                    exponents.add(e);
                }
            }
        }
        return exponents.build().toArray();
    }

    @Override
    void add(int group, Accumulator other, int otherGroup) {
        Log2Histogram theirs = (Log2Histogram) other;
        for (int e : theirs.exponents(otherGroup)) {
            int start = grid.start(rowFor(group, e));
            int from = theirs.grid.start(theirs.row(otherGroup, e));
            for (int i = 0; i < intervals; i++) {
                grid.cells[start + i] += theirs.grid.cells[from + i];
            }
        }
    }

    @Override
    void subtract(int group, Accumulator other, int otherGroup) {
        Log2Histogram theirs = (Log2Histogram) other;
        for (int e : theirs.exponents(otherGroup)) {
            if (row(group, e) >= 0) {
                grid.subtract(row(group, e), theirs.grid, theirs.row(otherGroup, e));
            }
        }
    }

    @Override
    void scale(double[] factors) {
        grid.scale(factors);
    }

    @Override
    int size() {
        return grid.rows();
    }

    /** Returns whether any bucket lies outside the range of integers. */
    boolean hasFloatBuckets() {
        return hasFloatBuckets;
    }

    /** Writes all values, each in the {@linkplain #ofIntegers nearest bucket of integers}. */
    @Override
    void write(int group, CodedOutputStream out) throws IOException {
        int[] exponents = exponents(group);
        out.writeFixed64NoTag(Arrays.stream(exponents).mapToLong(e -> 1L << ofIntegers(e)).reduce(0, (a, b) -> a | b));
        for (int from = 0, to = 1; from < exponents.length; from = to++) {
            while (to < exponents.length && ofIntegers(exponents[to]) == ofIntegers(exponents[from])) {
                to++;
            }
            grid.writeSum(Arrays.stream(exponents, from, to).map(e -> row(group, e)).toArray(), out);
        }
    }

    /** Writes the rows that {@link #write} may have added up. */
    void writeFloatBuckets(int group, CodedOutputStream out) throws IOException {
        int[] outer = Arrays.stream(exponents(group)).filter(e -> e <= 0 || e >= COUNT - 1).toArray();
        out.writeUInt32NoTag(outer.length);
        for (int e : outer) {
            out.writeSInt32NoTag(e);
            grid.write(row(group, e), out);
        }
    }

    /** Replaces the first and the last row that {@link #read} has filled. */
    void readFloatBuckets(int group, CodedInputStream in, AxisShift shift) throws IOException {
        for (int e : new int[] {0, COUNT - 1}) {
            if (row(group, e) >= 0) {
                grid.subtract(row(group, e), grid, row(group, e));
            }
        }
        for (int count = Encoded.count(in); count > 0; count--) {
            grid.read(rowFor(group, checked(in.readSInt32())), in, shift);
        }
    }

    /** Validates an exponent that was decoded. */
    static int checked(int exponent) throws IOException {
        if (exponent < SpanNumbers.MIN_EXPONENT || exponent > SpanNumbers.MAX_EXPONENT) {
            throw new IOException("there is no bucket " + exponent);
        }
        return exponent;
    }

    @Override
    void read(int group, CodedInputStream in, AxisShift shift) throws IOException {
        long present = in.readFixed64();
        for (int e = 0; e < COUNT; e++) {
            if ((present >>> e & 1) != 0) {
                grid.read(newRow(group, e), in, shift);
            }
        }
    }
}
