package io.tempo.core.parquet;

import io.tempo.core.model.LittleEndian;

/**
 * Reads DELTA_BINARY_PACKED from the first number on; see {@link DeltaEncoder}. Not thread-safe.
 */
final class DeltaDecoder {

    /** The largest accepted block size: far above what writers use (128), but small enough to be harmless. */
    private static final int MAX_BLOCK = 1 << 20;

    private final ByteSource in;
    private final int bits;
    private final int miniblocks;
    private final int miniblockSize;

    /** Numbers behind the current miniblock. */
    private long later;

    /** The number that was read last. */
    private long value;

    // The current block: its base, where the next width lies, and how many are left.
    private long base;
    private int widths;
    private int widthsLeft;

    // The current miniblock. The first number counts as one of its own, with a difference of 0.
    private int width;
    private int left;

    /** Where the next difference lies in the array, in bits. */
    private long bit;

    /**
     * Reads the header.
     *
     * @param bits the width of the type: 32 or 64
     */
    DeltaDecoder(ByteSource in, int bits) throws MalformedException {
        this.in = in;
        this.bits = bits;
        int block = in.boundedVarint(MAX_BLOCK, "block size");
        miniblocks = in.boundedVarint(MAX_BLOCK, "number of miniblocks");
        long declared = in.varint();
        value = in.zigzag();
        if (miniblocks == 0 || block == 0 || block % (8L * miniblocks) != 0) {
            throw new MalformedException(
                    "a block of " + block + " numbers in " + miniblocks + " miniblocks");
        }
        miniblockSize = block / miniblocks;
        left = declared == 0 ? 0 : 1;
        later = declared - left;
    }

    /** Decodes {@code count} numbers of INT64. */
    static void decodeLongs(ByteSource in, long[] out, int at, int count)
            throws MalformedException {
        new DeltaDecoder(in, Long.SIZE).readAll(out, at, count);
    }

    /** Decodes {@code count} numbers of INT32, sign-extended. */
    static void decodeInts(ByteSource in, long[] out, int at, int count) throws MalformedException {
        new DeltaDecoder(in, Integer.SIZE).readAll(out, at, count);
    }

    private void readAll(long[] out, int at, int count) throws MalformedException {
        if (left + later != count) {
            throw new MalformedException(
                    Long.toUnsignedString(left + later) + " numbers, expected " + count);
        }
        read(out, at, count);
    }

    /** Decodes the next numbers; those of INT32 sign-extended. */
    void read(long[] out, int at, int count) throws MalformedException {
        int end = at + count;
        for (int i = at; i < end; ) {
            int n = take(end - i);
            unpack(out, i, n);
            i += n;
        }
        if (bits == Integer.SIZE) {
            for (int i = at; i < end; i++) {
                out[i] = (int) out[i];
            }
        }
    }

    /** Passes over the next numbers; gives their sum, which wraps around in the type's bits. */
    long skip(int count) throws MalformedException {
        long[] skipped = new long[DeltaEncoder.MINIBLOCK];
        long sum = 0;
        for (int i = 0; i < count; ) {
            int n = take(Math.min(count - i, skipped.length));
            sum += width == 0 && base == 0 ? value * n : unpack(skipped, 0, n);
            i += n;
        }
        return bits == Integer.SIZE ? (int) sum : sum;
    }

    /** Moves the source behind the last number, without decoding any more. */
    void finish() throws MalformedException {
        while (later > 0) {
            nextMiniblock();
        }
        left = 0;
    }

    /** Decodes up to {@code wanted} numbers of one miniblock, and returns how many. */
    private int take(int wanted) throws MalformedException {
        if (left == 0) {
            nextMiniblock();
        }
        int n = Math.min(left, wanted);
        left -= n;
        return n;
    }

    private void nextMiniblock() throws MalformedException {
        if (later <= 0) {
            throw new MalformedException("fewer numbers than the levels have values");
        }
        if (widthsLeft == 0) {
            base = in.zigzag();
            in.require(miniblocks);
            widths = in.at;
            widthsLeft = miniblocks;
            in.at += miniblocks;
        }
        widthsLeft--;
        width = in.bytes[widths++] & 0xFF;
        if (width > bits) {
            throw new MalformedException("a bit width of " + width + ", expected at most " + bits);
        }
        left = (int) Math.min(miniblockSize, later);
        later -= left;
        in.require(BitPacking.bytes(left, width));
        bit = 8L * in.at;
        // the last miniblock is padded, but not by every writer
        in.at += (int) Math.min(BitPacking.bytes(miniblockSize, width), in.remaining());
    }

    /** Decodes numbers that were taken; gives their sum. */
    private long unpack(long[] out, int at, int count) {
        byte[] bytes = in.bytes;
        int step = width;
        long mask = step == 0 ? 0 : -1L >>> -step;
        long least = base;
        long number = value;
        long position = bit;
        long sum = 0;
        boolean inOneWord = step <= 57 && in.at <= bytes.length - Long.BYTES;
        for (int i = at; i < at + count; i++, position += step) {
            long word =
                    inOneWord
                            ? LittleEndian.getLong(bytes, (int) (position >>> 3)) >>> (position & 7)
                            : BitPacking.bitsAt(bytes, position);
            number += (word & mask) + least;
            out[i] = number;
            sum += number;
        }
        value = number;
        bit = position;
        return sum;
    }
}
