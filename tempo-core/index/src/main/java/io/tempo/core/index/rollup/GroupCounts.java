package io.tempo.core.index.rollup;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * The spans of one group, counted by cell and bin. For one thread.
 *
 * <p>Encoded, the pairs of cell and bin are places in a rectangle, row by row, and the gaps between
 * them are written with a {@link BitOutput}. Where most counts are 1, a place is repeated instead
 * of having a count. A span then takes about two bytes at the finest resolution.
 */
final class GroupCounts {

    private static final int COUNT_BITS = 15;
    private static final int BIN_BITS = 14;
    private static final int MAX_COUNT = (1 << COUNT_BITS) - 1;
    private static final long MAX_CELL = Long.MAX_VALUE / Layer.SECOND_NANOS;

    private static final int DIGIT = 0xFF;
    private static final int LEAST_RADIX_SORTED = 100;

    // Orders of the codes in the header.
    private static final int SMALL = 4;
    private static final int BIN = 12;
    private static final int CELL = 24;

    /** Cell, bin and count in one number, so that sorting needs no objects. May repeat a place. */
    private long[] entries = new long[4];

    private int size;

    void add(long cell, int bin, long count) {
        long place = ((cell << BIN_BITS) | (bin + Precision.BIN_LIMIT)) << COUNT_BITS;
        for (long rest = count; rest > 0; rest -= MAX_COUNT) {
            if (size == entries.length) {
                entries = Arrays.copyOf(entries, size + size / 2);
            }
            entries[size++] = place | Math.min(rest, MAX_COUNT);
        }
    }

    /** Removes all counts, and keeps their room. */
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

    /** Sorts by place. A group's places lie close together, so a radix sort needs few passes. */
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

    /** A stable sort by counting, into another array. */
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
        return ((int) (entries[i] >>> COUNT_BITS) & ((1 << BIN_BITS) - 1)) - Precision.BIN_LIMIT;
    }

    private int count(int i) {
        return (int) entries[i] & MAX_COUNT;
    }

    /** Converts sorted counts to coarser layers; has the room for that. For one thread. */
    static final class Coarsener {
        private final long[] byBin = new long[2 * Precision.BIN_LIMIT];
        private final long[] used = new long[byBin.length / Long.SIZE];

        private final GroupCounts coarse = new GroupCounts();

        /** The counts in a layer that theirs covers, sorted; valid until the next call. */
        GroupCounts convert(GroupCounts counts, Layer from, Layer to) {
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
                    int at = to.precision.of(counts.bin(i), from.precision) + Precision.BIN_LIMIT;
                    byBin[at] += counts.count(i);
                    used[at / Long.SIZE] |= 1L << at;
                    low = Math.min(low, at / Long.SIZE);
                    high = Math.max(high, at / Long.SIZE);
                }
                for (int word = low; word <= high; word++) {
                    for (; used[word] != 0; used[word] &= used[word] - 1) {
                        int at = word * Long.SIZE + Long.numberOfTrailingZeros(used[word]);
                        coarse.add(cell, at - Precision.BIN_LIMIT, byBin[at]);
                        byBin[at] = 0;
                    }
                }
            }
            return coarse;
        }
    }

    /** Encodes sorted counts, of which there is at least one. */
    byte[] encode() {
        int low = Integer.MAX_VALUE;
        int high = Integer.MIN_VALUE;
        for (int i = 0; i < size; i++) {
            low = Math.min(low, bin(i));
            high = Math.max(high, bin(i));
        }
        int width = high - low + 1;
        // The first pass chooses the codes by the mean length in bits: unlike the mean value, one
        // span far from the rest hardly moves it.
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
        out.write((long) low + Precision.BIN_LIMIT, BIN);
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

    /** Walks over the distinct places of sorted entries, in a rectangle of some bins. */
    private final class Places {
        private final int low;
        private final int width;
        private int entry;
        private long place = -1;

        /** The empty places since the previous one. */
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

    /** Walks over encoded counts in ascending order; a place may repeat. For one thread. */
    static final class Reader {
        long cell;
        int bin;
        long count = 1;

        private final BitInput in;
        private final long low;
        private final long width;
        private final int gapOrder;

        /** -1 if places are repeated instead of counted. */
        private final int countOrder;

        private long left;
        private long column = -1;

        Reader(ByteBuffer encoded) throws IOException {
            in = new BitInput(encoded);
            left = in.read(SMALL);
            cell = in.read(CELL);
            low = in.read(BIN) - Precision.BIN_LIMIT;
            width = in.read(SMALL);
            gapOrder = (int) Math.min(Long.SIZE, in.read(SMALL));
            countOrder = (int) Math.min(Long.SIZE, in.read(0)) - 1;
            if (width == 0 || low + width > Precision.BIN_LIMIT) {
                throw new IOException("a rollup has counts in bins up to " + (low + width));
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
                throw new IOException("a rollup has a count outside its cells");
            }
            bin = (int) (low + column);
            return true;
        }
    }
}
