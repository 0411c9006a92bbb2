package io.tempo.core.counts;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;

import java.io.IOException;
import java.util.Arrays;

/** A sparse table of counts by time step and duration bin. Not thread-safe. */
public final class CountCells {

    static final int STEP_BITS = 33;
    private static final int BIN_BITS = 8;
    private static final int COUNT_BITS = Long.SIZE - 1 - STEP_BITS - BIN_BITS;
    private static final long MAX_COUNT = (1L << COUNT_BITS) - 1;
    private static final int RECENT_SLOTS = 512;
    private static final int COMPACTIONS_BEFORE_CACHE = 12;
    private static final int READ_AT_ONCE = 1 << 13;

    /**
     * Each long packs a time step, a duration bin and a count, so that a plain sort brings the
     * counts of the same step and bin together.
     */
    private long[] entries = new long[4];

    private int size;

    /**
     * A small cache that remembers where in {@link #entries} a time step and duration bin were last
     * counted, so that the next count for them is added in place. Only busy tables get one: it is
     * null until {@link #add} has found the array full {@link #COMPACTIONS_BEFORE_CACHE} times.
     */
    private int[] recent;

    private int compactions;

    /**
     * Receives a count for a time step and duration bin. The same step and bin may be visited
     * several times, and their counts add up.
     */
    public interface Visitor {
        void accept(long step, int bin, long count);
    }

    /**
     * Returns the bin of a duration. Bin {@code b} holds the durations above 2^((b - 1) / 2)
     * nanoseconds, up to 2^(b / 2).
     */
    public static int binOf(long nanos) {
        if (nanos <= 1) {
            return 0;
        }
        int power = Long.SIZE - Long.numberOfLeadingZeros(nanos - 1);
        return 2 * power - (nanos <= Math.round(Math.scalb(Math.sqrt(0.5), power)) ? 1 : 0);
    }

    void add(long step, int bin, long count) {
        long cell = (step << BIN_BITS | bin) << COUNT_BITS;
        int slot = (int) (31 * step + 257L * bin) & (RECENT_SLOTS - 1);
        if (recent != null
                && recent[slot] < size
                && count <= MAX_COUNT
                && (entries[recent[slot]] & ~MAX_COUNT) == cell
                && ((entries[recent[slot]] + count) & ~MAX_COUNT) == cell) {
            entries[recent[slot]] += count;
            return;
        }
        for (long left = count; left > 0; left -= MAX_COUNT) {
            if (size == entries.length) {
                compact();
                entries =
                        size > entries.length / 2
                                ? Arrays.copyOf(entries, 2 * entries.length)
                                : entries;
                recent =
                        recent == null && ++compactions == COMPACTIONS_BEFORE_CACHE
                                ? new int[RECENT_SLOTS]
                                : recent;
            }
            append(cell | Math.min(left, MAX_COUNT));
        }
        if (recent != null && count > 0) {
            recent[slot] = size - 1;
        }
    }

    private void append(long entry) {
        long count = entry & MAX_COUNT;
        if (size > 0
                && (entries[size - 1] + count) >> COUNT_BITS == entry >> COUNT_BITS
                && entries[size - 1] >> COUNT_BITS == entry >> COUNT_BITS) {
            entries[size - 1] += count;
        } else {
            entries[size++] = entry;
        }
    }

    /**
     * Sorts the counts by time step and duration bin, and merges those with the same step and bin.
     */
    void compact() {
        int all = size;
        Arrays.sort(entries, 0, all);
        size = 0;
        for (int i = 0; i < all; i++) {
            append(entries[i]);
        }
    }

    /**
     * Visits all counts. They are ordered by time step and duration bin only after {@link
     * #compact}.
     */
    public void forEach(Visitor visitor) {
        for (int i = 0; i < size; i++) {
            long cell = entries[i] >> COUNT_BITS;
            visitor.accept(
                    cell >> BIN_BITS, (int) cell & ((1 << BIN_BITS) - 1), entries[i] & MAX_COUNT);
        }
    }

    void write(CodedOutputStream out) throws IOException {
        compact();
        out.writeUInt32NoTag(size);
        long before = 0;
        for (int i = 0; i < size; i++) {
            long cell = entries[i] >> COUNT_BITS;
            out.writeUInt64NoTag(cell - before);
            out.writeUInt64NoTag(entries[i] & MAX_COUNT);
            before = cell;
        }
    }

    /**
     * Reads what {@link #write} wrote into this object, which must be empty. Returns the sum of the
     * counts.
     */
    long read(CodedInputStream in, long steps) throws IOException {
        long total = 0;
        long cell = 0;
        int all = in.readUInt32();
        while (size < all) {
            if (size == entries.length) {
                // Grow in steps up to the exact size. A cached table then wastes no space, and a
                // corrupt size cannot cause a huge allocation.
                entries = Arrays.copyOf(entries, Math.min(all, Math.max(READ_AT_ONCE, 2 * size)));
            }
            cell += in.readUInt64();
            long count = in.readUInt64();
            if (cell < 0 || cell >> BIN_BITS >= steps || count < 1 || count > MAX_COUNT) {
                throw new IOException(
                        "a count table has an invalid entry: %d in step %d of %d"
                                .formatted(count, cell >> BIN_BITS, steps));
            }
            entries[size++] = cell << COUNT_BITS | count;
            total += count;
        }
        return total;
    }

    long memoryBytes() {
        return (long) Long.BYTES * entries.length
                + (recent == null ? 0 : Integer.BYTES * RECENT_SLOTS);
    }
}
