package io.tempo.core.index.rollup;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/** Decodes the exponential Golomb codes of {@link BitOutput}. Not thread-safe. */
final class BitInput {

    private static final int MAX_BITS = 50;

    private final ByteBuffer bytes;
    private final int size;
    private long position;

    /** Buffered bits from the current position. The lowest {@link #windowBits} are valid. */
    private long window;

    private int windowBits;

    /** Reads the remaining bytes of a buffer. */
    BitInput(ByteBuffer source) {
        this.bytes = source.slice().order(ByteOrder.LITTLE_ENDIAN);
        this.size = bytes.limit();
    }

    /**
     * Decodes the next number.
     *
     * @throws IOException if the input is truncated or malformed
     */
    long read(int order) throws IOException {
        // Most codes are a few bits long, so one buffered word serves many reads.
        int zeros = Long.numberOfTrailingZeros(window);
        int bits = zeros + order;
        int length = zeros + 1 + bits;
        if (length > windowBits) {
            long value = readFromBytes(order);
            window = peek();
            windowBits = (int) Math.min(MAX_BITS, (long) size * Byte.SIZE - position);
            return value;
        }
        long rest = window >>> (zeros + 1);
        window = rest >>> bits;
        windowBits -= length;
        position += length;
        return (1L << bits) + (rest & ((1L << bits) - 1)) - (1L << order);
    }

    private long readFromBytes(int order) throws IOException {
        int zeros = Long.numberOfTrailingZeros(peek());
        int bits = zeros + order;
        position += zeros + 1;
        if (bits > MAX_BITS || position + bits > (long) size * Byte.SIZE) {
            throw new IOException("the counts of a rollup are malformed");
        }
        long value = (1L << bits) + (peek() & ((1L << bits) - 1)) - (1L << order);
        position += bits;
        return value;
    }

    /**
     * Returns at least 57 bits from the current position, padded with zeros at the end of the
     * input.
     */
    private long peek() {
        int at = (int) (position >>> 3);
        long word = 0;
        if (at + Long.BYTES <= size) {
            word = bytes.getLong(at);
        } else {
            for (int i = size - 1; i >= at; i--) {
                word = (word << Byte.SIZE) | (bytes.get(i) & 0xFF);
            }
        }
        return word >>> (position & 7);
    }
}
