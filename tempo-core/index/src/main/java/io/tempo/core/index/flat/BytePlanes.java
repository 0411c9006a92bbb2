package io.tempo.core.index.flat;

import java.io.IOException;
import java.util.Arrays;

/**
 * Unsigned integers stored as byte planes: the lowest byte of every value, then the second byte of
 * every value, up to the highest byte in use. Planes compress well, and allow random access by row.
 * Immutable.
 *
 * <p>Source: the encoding {@code BYTE_STREAM_SPLIT} of Apache Parquet.
 */
final class BytePlanes {
    private final byte[] bytes;
    private final int rows;

    BytePlanes(byte[] bytes, int rows) throws IOException {
        if (bytes.length % rows != 0 || bytes.length / rows > Long.BYTES) {
            throw new IOException(
                    "a flat table page of %d bytes has an invalid size for %d rows"
                            .formatted(bytes.length, rows));
        }
        this.bytes = bytes;
        this.rows = rows;
    }

    /** Encodes the rows in {@code [from, to)}. The result is empty if all values are zero. */
    static byte[] encode(long[] numbers, int from, int to) {
        long used = 0;
        for (int row = from; row < to; row++) {
            used |= numbers[row];
        }
        int width = Math.ceilDiv(Long.SIZE - Long.numberOfLeadingZeros(used), Byte.SIZE);
        int rows = to - from;
        byte[] bytes = new byte[width * rows];
        for (int plane = 0; plane < width; plane++) {
            for (int row = 0; row < rows; row++) {
                bytes[plane * rows + row] = (byte) (numbers[from + row] >>> (Byte.SIZE * plane));
            }
        }
        return bytes;
    }

    /** Decodes the wanted rows into {@code out}, which must be zero from index {@code at} on. */
    void read(int[] wanted, long[] out, int at) {
        for (int base = 0, shift = 0; base < bytes.length; base += rows, shift += Byte.SIZE) {
            for (int i = 0; i < wanted.length; i++) {
                out[at + i] |= (bytes[base + wanted[i]] & 0xFFL) << shift;
            }
        }
    }

    /** Adds each row's value to {@code sums[row]}. */
    void addTo(long[] sums) {
        for (int base = 0, shift = 0; base < bytes.length; base += rows, shift += Byte.SIZE) {
            for (int row = 0; row < rows; row++) {
                sums[row] += (bytes[base + row] & 0xFFL) << shift;
            }
        }
    }

    /** Reads the lower 32 bits of all rows. */
    void readAll(int[] out) {
        Arrays.fill(out, 0, rows, 0);
        int end = Math.min(bytes.length, Integer.BYTES * rows);
        for (int base = 0, shift = 0; base < end; base += rows, shift += Byte.SIZE) {
            for (int row = 0; row < rows; row++) {
                out[row] |= (bytes[base + row] & 0xFF) << shift;
            }
        }
    }
}
