package io.tempo.core.model;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/** Reads and writes big-endian numbers in byte arrays. */
public final class BigEndian {

    private static final VarHandle LONG =
            MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.BIG_ENDIAN);

    private BigEndian() {}

    /** The 8 bytes at {@code offset}. */
    public static long getLong(byte[] bytes, int offset) {
        return (long) LONG.get(bytes, offset);
    }

    /** Writes 8 bytes at {@code offset}. */
    public static void putLong(byte[] bytes, int offset, long value) {
        LONG.set(bytes, offset, value);
    }

    /**
     * The first eight bytes as an unsigned number that sorts as the bytes do; missing ones are 0.
     */
    public static long prefix(byte[] bytes, int from, int length) {
        if (from + 8 <= bytes.length) {
            long first = getLong(bytes, from);
            return length >= 8 ? first : length == 0 ? 0 : first & (-1L << (64 - 8 * length));
        }
        long first = 0;
        int n = Math.min(length, 8);
        for (int i = 0; i < n; i++) {
            first |= (bytes[from + i] & 0xFFL) << (56 - 8 * i);
        }
        return first;
    }
}
