package io.tempo.core.index.rollup;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/** Reads what {@link BitOutput} wrote. For one thread. */
final class BitInput {

    private static final int MAX_BITS = 50;

    private final ByteBuffer bytes;
    private final int size;
    private long position;

    /** The bits from the position on, of which so many are known to be within the bytes. */
    private long window;

    private int windowBits;

    /** Reads the remaining bytes of a buffer. */
    BitInput(ByteBuffer source) {
        this.bytes = source.slice().order(ByteOrder.LITTLE_ENDIAN);
        this.size = bytes.limit();
    }

    /**
     * The next number.
     *
     * @throws IOException if the bytes end or are not a code
     */
    long read(int order) throws IOException {
        // Most codes have a few bits, so one load serves many.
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

    /** At least 57 bits from the position on; zeros beyond the end. */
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
