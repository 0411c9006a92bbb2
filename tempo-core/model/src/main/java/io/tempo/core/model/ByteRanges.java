package io.tempo.core.model;

import java.util.Arrays;

/**
 * Compares short ranges of bytes, such as the keys and values of attributes. For these, {@link
 * Arrays#equals} spends most of its time on checks and on the call of its vector loop. Thread-safe.
 */
public final class ByteRanges {

    private static final int SHORT = 48;

    private ByteRanges() {}

    /** Whether {@code length} bytes at two places are the same; both arrays must have them. */
    public static boolean equal(byte[] a, int aFrom, byte[] b, int bFrom, int length) {
        if (length > SHORT) {
            return Arrays.equals(a, aFrom, aFrom + length, b, bFrom, bFrom + length);
        }
        if (length < Long.BYTES) {
            int different = 0;
            for (int i = 0; i < length; i++) {
                different |= a[aFrom + i] ^ b[bFrom + i];
            }
            return different == 0;
        }
        // From the end; the first word may overlap the second.
        int at = length;
        do {
            at = Math.max(0, at - Long.BYTES);
            if (BigEndian.getLong(a, aFrom + at) != BigEndian.getLong(b, bFrom + at)) {
                return false;
            }
        } while (at > 0);
        return true;
    }
}
