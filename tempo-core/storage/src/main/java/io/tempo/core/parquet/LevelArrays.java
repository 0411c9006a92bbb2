package io.tempo.core.parquet;

import io.tempo.core.model.LittleEndian;

/** Counts and checks levels, eight at a time. */
final class LevelArrays {

    private static final long ONES = 0x0101010101010101L;
    private static final long LOW_BITS = 0x7F7F7F7F7F7F7F7FL;

    private LevelArrays() {}

    /** Returns how many of {@code levels[from..to)} equal {@code level}. */
    static int count(byte[] levels, int from, int to, int level) {
        long same = level * ONES;
        int count = 0;
        int i = from;
        for (; i + 8 <= to; i += 8) {
            count += zeroBytes(LittleEndian.getLong(levels, i) ^ same);
        }
        for (; i < to; i++) {
            if (levels[i] == level) {
                count++;
            }
        }
        return count;
    }

    private static int zeroBytes(long x) {
        // a byte of the sum keeps its highest bit clear only if the byte of x is zero
        return Long.bitCount(~((x & LOW_BITS) + LOW_BITS | x | LOW_BITS));
    }

    /**
     * Whether one of {@code levels[from..to)}, of {@link #width} bits each, is larger than {@code
     * max}.
     */
    static boolean anyLarger(byte[] levels, int from, int to, int max) {
        int i = from;
        if (max <= 0x7F) {
            long room = (0x7F - max) * ONES;
            long sums = 0;
            for (; i + 8 <= to; i += 8) {
                sums |= LittleEndian.getLong(levels, i) + room;
            }
            // a byte of a sum has its highest bit where the level is larger
            if ((sums & ~LOW_BITS) != 0) {
                return true;
            }
        }
        for (; i < to; i++) {
            if ((levels[i] & 0xFF) > max) {
                return true;
            }
        }
        return false;
    }

    /**
     * Where, from {@code from} on, the row begins that has {@code rows} rows before it; the number of
     * levels if there are not so many.
     */
    static int position(byte[] repetition, int from, int rows) {
        int left = rows;
        int i = from;
        for (; i + 8 <= repetition.length; i += 8) {
            int begun = zeroBytes(LittleEndian.getLong(repetition, i));
            if (begun > left) {
                break;
            }
            left -= begun;
        }
        while (i < repetition.length) {
            if (repetition[i] == 0 && left-- == 0) {
                return i;
            }
            i++;
        }
        return i;
    }

    /** Bits a level takes where {@code max} is the largest. */
    static int width(int max) {
        return BitPacking.width(max);
    }
}
