package io.tempo.core.block;

import com.google.common.hash.Hashing;

import io.tempo.core.model.LittleEndian;
import io.tempo.core.model.TraceId;

import java.nio.ByteBuffer;

/**
 * The four 64-bit hashes of a trace id that a bloom filter's bits are computed from: MurmurHash3
 * (x64, 128 bit, seed 0) of the 16 id bytes, and of the same bytes followed by one byte 1. Not thread-safe.
 */
final class TraceIdHash {

    private final long[] h = new long[4];

    /** Computes the hashes of an id. */
    void set(TraceId id) {
        byte[] input = ByteBuffer.allocate(17).putLong(id.high()).putLong(id.low()).put((byte) 1).array();
        for (int i = 0; i < 2; i++) {
            byte[] hash = Hashing.murmur3_128().hashBytes(input, 0, 16 + i).asBytes();
            h[2 * i] = LittleEndian.getLong(hash, 0);
            h[2 * i + 1] = LittleEndian.getLong(hash, Long.BYTES);
        }
    }

    /** One of h0 to h3. */
    long get(int i) {
        return h[i];
    }

    /** The {@code i}-th bit position in a filter of {@code m} bits. */
    long bit(int i, long m) {
        int odd = i & 1;
        long a = h[odd];
        long b = h[2 + (i + odd & 3) / 2];
        return Long.remainderUnsigned(a + i * b, m);
    }
}
