package io.tempo.core.index.rollup;

import io.tempo.core.model.LittleEndian;

import java.util.Arrays;

/**
 * Writes numbers below 2<sup>50</sup> as exponential Golomb codes (Teuhola, 1978), least
 * significant bit first. A code of order k takes k + 1 bits for numbers below 2<sup>k</sup>, and
 * two more for each doubling. Not thread-safe.
 */
final class BitOutput {

    /** The most bits that fit into a long together with the pending bits. */
    private static final int MAX_APPENDED_BITS = Long.SIZE - Byte.SIZE;

    private byte[] bytes = new byte[32];
    private int size;
    private long pending;
    private int pendingBits;

    void write(long value, int order) {
        long shifted = value + (1L << order);
        int bits = Long.SIZE - 1 - Long.numberOfLeadingZeros(shifted);
        int prefixBits = bits - order + 1;
        long prefix = 1L << (bits - order);
        long rest = shifted ^ (1L << bits);
        if (prefixBits + bits <= MAX_APPENDED_BITS) {
            append(prefix | (rest << prefixBits), prefixBits + bits);
        } else {
            append(prefix, prefixBits);
            append(rest, bits);
        }
    }

    private void append(long value, int bits) {
        if (size + Long.BYTES > bytes.length) {
            bytes = Arrays.copyOf(bytes, 2 * bytes.length);
        }
        pending |= value << pendingBits;
        pendingBits += bits;
        LittleEndian.putLong(bytes, size, pending);
        size += pendingBits / Byte.SIZE;
        pending >>>= pendingBits & -Byte.SIZE;
        pendingBits %= Byte.SIZE;
    }

    /** Returns the codes written so far, padded to a whole byte. */
    byte[] toBytes() {
        return Arrays.copyOf(bytes, pendingBits == 0 ? size : size + 1);
    }
}
