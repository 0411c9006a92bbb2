package io.tempo.core.traceql.engine;

import io.tempo.core.model.LittleEndian;

/**
 * Evaluates a test on 64 values of a column at a time into a bit mask, without branches. Span kinds
 * and the presence of attributes change from span to span, so a branch would often be mispredicted.
 */
final class ColumnMasks {

    private static final long LOW_SEVEN_BITS = 0x7F7F7F7F7F7F7F7FL;

    /** Multiplying by it moves the highest bit of each byte into the highest byte, in order. */
    private static final long GATHER = 0x0002040810204081L;

    private ColumnMasks() {}

    /** Which of the 64 numbers from {@code from} on are in a range, both ends included. */
    static long within(long[] column, int from, long low, long high) {
        if (low > high) {
            return 0;
        }
        long width = high - low;
        long outside = 0;
        for (int i = 0; i < Long.SIZE; i++) {
            long offset = column[from + i] - low;
            // The borrow of the unsigned width - offset, in the sign bit.
            long borrow = (~width & offset) | ((~width | offset) & (width - offset));
            outside = (outside >>> 1) | (borrow & Long.MIN_VALUE);
        }
        return ~outside;
    }

    /** Clears the owners whose type of value is NIL, which is 0. */
    static void retainPresent(Bits owners, byte[] types) {
        retain(owners, types, 0);
    }

    /** Clears the owners that have a value. */
    static void retainAbsent(Bits owners, byte[] types) {
        retain(owners, types, -1L);
    }

    private static void retain(Bits owners, byte[] types, long flipped) {
        long[] words = owners.words;
        for (int w = 0; w < words.length; w++) {
            if (words[w] != 0) {
                int from = w * Long.SIZE;
                words[w] &=
                        flipped ^ nonZero(types, from, Math.min(Long.SIZE, owners.size() - from));
            }
        }
    }

    /** Returns a bit mask of the non-zero bytes among up to 64 bytes, none of which is negative. */
    private static long nonZero(byte[] bytes, int from, int count) {
        long word = 0;
        int i = 0;
        for (; i <= count - Long.BYTES; i += Long.BYTES) {
            long highBits =
                    (LittleEndian.getLong(bytes, from + i) + LOW_SEVEN_BITS) & ~LOW_SEVEN_BITS;
            word |= ((highBits * GATHER) >>> 56) << i;
        }
        for (; i < count; i++) {
            word |= (bytes[from + i] == 0 ? 0L : 1L) << i;
        }
        return word;
    }
}
