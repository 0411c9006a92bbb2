package io.tempo.core.parquet;

/**
 * Writes DELTA_BINARY_PACKED (Encodings.md): blocks of 128 differences, each with a base, in
 * four miniblocks with a bit width of their own. About a nanosecond and a half a number. Not
 * thread-safe.
 */
final class DeltaEncoder {

    static final int BLOCK = 128;
    static final int MINIBLOCKS = 4;
    static final int MINIBLOCK = BLOCK / MINIBLOCKS;

    private final long[] deltas = new long[BLOCK];

    /** The minimum of the current block's differences. */
    private long least;

    private long most;

    /**
     * Encodes {@code numbers[from..to)}.
     *
     * @param bits the width of the type: 32 or 64
     * @param aligned whether small differences get a width that is {@linkplain BitPacking#aligned
     *     aligned}, and the same base in block after block. Readers add the base, whether or not a
     *     difference is as small
     */
    void encode(long[] numbers, int from, int to, int bits, boolean aligned, ByteSink out) {
        int unused = Long.SIZE - bits;
        header(to - from, from < to ? numbers[from] << unused >> unused : 0, out);
        int sharedWidth = 0;
        for (int i = from + 1; i < to; i += BLOCK) {
            int n = Math.min(BLOCK, to - i);
            differences(numbers, i, n, unused);
            if (least == most) {
                out.putZigzag(least);
                out.putInt(0); // the widths
            } else if (aligned && least >= Byte.MIN_VALUE && most <= Byte.MAX_VALUE) {
                int signed = 1 + BitPacking.width(Math.max(most, ~least));
                sharedWidth = Math.max(sharedWidth, BitPacking.aligned(signed));
                block(n, -1L << sharedWidth - 1, sharedWidth, out);
            } else {
                block(n, least, 0, out);
            }
        }
    }

    /** Differences wrap around in the bits of their type. */
    private void differences(long[] numbers, int from, int n, int unusedBits) {
        long min = Long.MAX_VALUE;
        long max = Long.MIN_VALUE;
        for (int k = 0; k < n; k++) {
            long delta = numbers[from + k] - numbers[from + k - 1] << unusedBits >> unusedBits;
            deltas[k] = delta;
            min = Math.min(min, delta);
            max = Math.max(max, delta);
        }
        least = min;
        most = max;
    }

    private static void header(int count, long first, ByteSink out) {
        out.putVarint(BLOCK);
        out.putVarint(MINIBLOCKS);
        out.putVarint(count);
        out.putZigzag(first);
    }

    private void block(int n, long base, int leastWidth, ByteSink out) {
        out.putZigzag(base);
        out.reserve(MINIBLOCKS);
        int widths = out.size;
        out.size += MINIBLOCKS;
        for (int m = 0; m < MINIBLOCKS; m++) {
            int start = m * MINIBLOCK;
            int count = Math.min(MINIBLOCK, n - start);
            if (count <= 0) {
                out.bytes[widths + m] = 0;
                continue;
            }
            long all = 0;
            for (int k = start; k < start + count; k++) {
                deltas[k] -= base;
                all |= deltas[k];
            }
            int width = Math.max(leastWidth, BitPacking.width(all));
            out.bytes[widths + m] = (byte) width;
            if (width > 0) {
                for (int k = start + count; k < start + MINIBLOCK; k++) {
                    deltas[k] = 0;
                }
                BitPacking.pack(deltas, start, MINIBLOCK, width, out);
            }
        }
    }
}
