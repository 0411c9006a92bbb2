package io.tempo.core.otlp;

import io.tempo.core.model.LittleEndian;

/**
 * MurmurHash3_x64_128 with the seed 0 (Austin Appleby, SMHasher). Every received byte is hashed,
 * and Guava's streaming hasher takes several times as long as this loop over an array.
 */
final class Murmur3 {

    private static final int BLOCK_BYTES = 16;
    private static final long C1 = 0x87c37b91114253d5L;
    private static final long C2 = 0x4cf5ad432745937fL;

    private long h1;
    private long h2;

    private Murmur3() {}

    /** Hashes a range of an array followed by a short suffix, with the byte order of Guava. */
    static Fingerprint hash(byte[] bytes, int offset, int length, byte[] suffix) {
        Murmur3 hash = new Murmur3();
        int left = length % BLOCK_BYTES;
        hash.addBlocks(bytes, offset, offset + length - left);

        int restBytes = left + suffix.length;
        int tail = restBytes - restBytes % BLOCK_BYTES;
        byte[] rest = new byte[tail + BLOCK_BYTES];
        System.arraycopy(bytes, offset + length - left, rest, 0, left);
        System.arraycopy(suffix, 0, rest, left, suffix.length);
        hash.addBlocks(rest, 0, tail);
        return hash.finish(rest, tail, (long) length + suffix.length);
    }

    private void addBlocks(byte[] bytes, int from, int to) {
        long first = h1;
        long second = h2;
        for (int at = from; at < to; at += BLOCK_BYTES) {
            first ^= mixFirst(LittleEndian.getLong(bytes, at));
            first = (Long.rotateLeft(first, 27) + second) * 5 + 0x52dce729;
            second ^= mixSecond(LittleEndian.getLong(bytes, at + Long.BYTES));
            second = (Long.rotateLeft(second, 31) + first) * 5 + 0x38495ab5;
        }
        h1 = first;
        h2 = second;
    }

    /** The last, incomplete block begins at {@code tail}, and is filled up with zeros. */
    private Fingerprint finish(byte[] bytes, int tail, long length) {
        h1 ^= mixFirst(LittleEndian.getLong(bytes, tail)) ^ length;
        h2 ^= mixSecond(LittleEndian.getLong(bytes, tail + Long.BYTES)) ^ length;
        h1 += h2;
        h2 += h1;
        h1 = avalanche(h1);
        h2 = avalanche(h2);
        h1 += h2;
        h2 += h1;
        return new Fingerprint(Long.reverseBytes(h1), Long.reverseBytes(h2));
    }

    private static long mixFirst(long word) {
        return Long.rotateLeft(word * C1, 31) * C2;
    }

    private static long mixSecond(long word) {
        return Long.rotateLeft(word * C2, 33) * C1;
    }

    private static long avalanche(long state) {
        long mixed = (state ^ state >>> 33) * 0xff51afd7ed558ccdL;
        mixed = (mixed ^ mixed >>> 33) * 0xc4ceb9fe1a85ec53L;
        return mixed ^ mixed >>> 33;
    }
}
