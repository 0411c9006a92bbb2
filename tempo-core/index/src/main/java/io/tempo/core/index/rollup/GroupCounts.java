package io.tempo.core.index.rollup;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * The span counts of one group, by time cell and duration bin. Not thread-safe.
 *
 * <p>The encoding treats them as a sparse matrix with a row per cell and a column per bin. A
 * <em>place</em> is a position in row-major order, and the gaps between non-zero places are written
 * with {@link BitOutput}. If most counts are 1, a place is repeated instead of storing its count. A
 * span then takes about two bytes at the finest resolution.
 */
final class GroupCounts {

    private static final int COUNT_BITS = 15;
    private static final int BIN_BITS = 14;
    private static final int MAX_COUNT = (1 << COUNT_BITS) - 1;
    private static final long MAX_CELL = Long.MAX_VALUE / RollupLayer.SECOND_NANOS;

    private static final int DIGIT = 0xFF;
    private static final int LEAST_RADIX_SORTED = 100;

    // The exponential Golomb orders of the header fields.
    private static final int SMALL = 4;
    private static final int BIN = 12;
    private static final int CELL = 24;

    /**
     * Cell, bin and count packed into a long, so that sorting needs no objects. A cell and bin may
     * occur repeatedly.
     */
    private long[] entries = new long[4];

    private int size;

    void add(long cell, int bin, long count) {
        long place = ((cell << BIN_BITS) | (bin + DurationPrecision.BIN_LIMIT)) << COUNT_BITS;
        for (long rest = count; rest > 0; rest -= MAX_COUNT) {
            if (size == entries.length) {
                entries = Arrays.copyOf(entries, size + size / 2);
            }
            entries[size++] = place | Math.min(rest, MAX_COUNT);
        }
    }

    /** Removes all counts, and keeps the capacity. */
    void clear() {
        size = 0;
    }

    /** Adds encoded counts of the same layer. */
    void add(ByteBuffer encoded) throws IOException {
        for (Reader in = new Reader(encoded); in.next(); ) {
            add(in.cell, in.bin, in.count);
        }
    }

    void add(GroupCounts other) {
        for (int i = 0; i < other.size; i++) {
            add(other.cell(i), other.bin(i), other.count(i));
        }
    }

    /** Sorts by cell and bin. Entries differ in few bits, so a radix sort needs few passes. */
    void sort() {
        if (size < LEAST_RADIX_SORTED) {
            Arrays.sort(entries, 0, size);
            return;
        }
        long differing = 0;
        for (int i = 1; i < size; i++) {
            differing |= entries[i] ^ entries[0];
        }
        long[] sorted = new long[size];
        for (differing &= ~(long) MAX_COUNT; differing != 0; ) {
            int shift = Long.numberOfTrailingZeros(differing);
            sortByDigit(shift, sorted);
            long[] unsorted = entries;
            entries = sorted;
            sorted = unsorted;
            differing &= ~((long) DIGIT << shift);
        }
    }

    /** One pass of a stable counting sort, into {@code sorted}. */
    private void sortByDigit(int shift, long[] sorted) {
        int[] next = new int[DIGIT + 2];
        for (int i = 0; i < size; i++) {
            next[((int) (entries[i] >>> shift) & DIGIT) + 1]++;
        }
        for (int digit = 1; digit < next.length; digit++) {
            next[digit] += next[digit - 1];
        }
        for (int i = 0; i < size; i++) {
            sorted[next[(int) (entries[i] >>> shift) & DIGIT]++] = entries[i];
        }
    }

    private long cell(int i) {
        return entries[i] >>> (BIN_BITS + COUNT_BITS);
    }

    private int bin(int i) {
        return ((int) (entries[i] >>> COUNT_BITS) & ((1 << BIN_BITS) - 1))
                - DurationPrecision.BIN_LIMIT;
    }

    private int count(int i) {
        return (int) entries[i] & MAX_COUNT;
    }

    /** Converts sorted counts to coarser layers, with reusable buffers. Not thread-safe. */
    static final class Coarsener {
        private final long[] byBin = new long[2 * DurationPrecision.BIN_LIMIT];
        private final long[] used = new long[byBin.length / Long.SIZE];

        private final GroupCounts coarse = new GroupCounts();

        /**
         * Converts counts to a layer that {@code from} covers. The result is sorted, and valid
         * until the next call.
         */
        GroupCounts convert(GroupCounts counts, RollupLayer from, RollupLayer to) {
            if (from == to) {
                return counts;
            }
            coarse.clear();
            int ratio = to.seconds / from.seconds;
            for (int i = 0; i < counts.size; ) {
                long cell = counts.cell(i) / ratio;
                int low = used.length;
                int high = 0;
                for (; i < counts.size && counts.cell(i) < (cell + 1) * ratio; i++) {
                    int at =
                            to.precision.of(counts.bin(i), from.precision)
                                    + DurationPrecision.BIN_LIMIT;
                    byBin[at] += counts.count(i);
                    used[at / Long.SIZE] |= 1L << at;
                    low = Math.min(low, at / Long.SIZE);
                    high = Math.max(high, at / Long.SIZE);
                }
                for (int word = low; word <= high; word++) {
                    for (; used[word] != 0; used[word] &= used[word] - 1) {
                        int at = word * Long.SIZE + Long.numberOfTrailingZeros(used[word]);
                        coarse.add(cell, at - DurationPrecision.BIN_LIMIT, byBin[at]);
                        byBin[at] = 0;
                    }
                }
            }
            return coarse;
        }
    }

    /** Encodes the counts, which must be sorted and not empty. */
    byte[] encode() {
        int low = Integer.MAX_VALUE;
        int high = Integer.MIN_VALUE;
        for (int i = 0; i < size; i++) {
            low = Math.min(low, bin(i));
            high = Math.max(high, bin(i));
        }
        int width = high - low + 1;
        // The first pass chooses the code orders from the mean bit length, which is less sensitive
        // to outliers than the mean value.
        int places = 0;
        long spans = 0;
        long gapBits = 0;
        long countBits = 0;
        for (Places place = new Places(low, width); place.next(); places++) {
            spans += place.count;
            gapBits += Long.SIZE - Long.numberOfLeadingZeros(place.gap);
            countBits += Long.SIZE - Long.numberOfLeadingZeros(place.count);
        }
        boolean repeats = spans <= places + places / 16;
        int gapOrder = (int) (gapBits / places);
        int countOrder = (int) (countBits / places) - 1;
        BitOutput out = new BitOutput();
        out.write(repeats ? spans : places, SMALL);
        out.write(cell(0), CELL);
        out.write((long) low + DurationPrecision.BIN_LIMIT, BIN);
        out.write(width, SMALL);
        out.write(gapOrder, SMALL);
        out.write(repeats ? 0 : countOrder + 1, 0);
        for (Places place = new Places(low, width); place.next(); ) {
            if (repeats) {
                out.write(place.gap + 1, gapOrder);
                for (long again = 1; again < place.count; again++) {
                    out.write(0, gapOrder);
                }
            } else {
                out.write(place.gap, gapOrder);
                out.write(place.count - 1, countOrder);
            }
        }
        return out.toBytes();
    }

    /**
     * Iterates over the distinct places of the sorted entries, in a matrix of {@code width} bins
     * from {@code low}.
     */
    private final class Places {
        private final int low;
        private final int width;
        private int entry;
        private long place = -1;

        /** The number of zero counts before this entry. */
        long gap;

        long count;

        Places(int low, int width) {
            this.low = low;
            this.width = width;
        }

        boolean next() {
            if (entry == size) {
                return false;
            }
            long before = place;
            place = (cell(entry) - cell(0)) * width + bin(entry) - low;
            gap = place - before - 1;
            long key = entries[entry] >>> COUNT_BITS;
            count = 0;
            do {
                count += count(entry++);
            } while (entry < size && entries[entry] >>> COUNT_BITS == key);
            return true;
        }
    }

    /**
     * Iterates over encoded counts in ascending order. A cell and bin may occur repeatedly. Not
     * thread-safe.
     */
    static final class Reader {
        long cell;
        int bin;
        long count = 1;

        private final BitInput in;
        private final long low;
        private final long width;
        private final int gapOrder;

        /** The code order of counts; -1 if entries are repeated instead. */
        private final int countOrder;

        private long left;
        private long column = -1;

        Reader(ByteBuffer encoded) throws IOException {
            in = new BitInput(encoded);
            left = in.read(SMALL);
            cell = in.read(CELL);
            low = in.read(BIN) - DurationPrecision.BIN_LIMIT;
            width = in.read(SMALL);
            gapOrder = (int) Math.min(Long.SIZE, in.read(SMALL));
            countOrder = (int) Math.min(Long.SIZE, in.read(0)) - 1;
            if (width == 0 || low + width > DurationPrecision.BIN_LIMIT) {
                throw new IOException(
                        "a rollup has an invalid range of duration bins, ending at "
                                + (low + width));
            }
        }

        /** Moves to the next count; false at the end. */
        boolean next() throws IOException {
            if (left == 0) {
                return false;
            }
            left--;
            column += in.read(gapOrder);
            if (countOrder >= 0) {
                column++;
                count = in.read(countOrder) + 1;
            }
            if (column >= width) {
                cell += column / width;
                column %= width;
            }
            if (column < 0 || cell > MAX_CELL) {
                throw new IOException("a rollup has a count with an invalid time or duration");
            }
            bin = (int) (low + column);
            return true;
        }
    }
}
