package io.tempo.core.otlp;

import com.google.common.hash.Hasher;
import com.google.common.hash.Hashing;

import java.nio.ByteBuffer;

/**
 * Identifies encoded spans by 128 bits of MurmurHash3, to recognize a retry. Fingerprints are
 * stored in write-ahead logs and in Kafka, so the function must not change.
 */
public record Fingerprint(long high, long low) {

    /** The size of the encoded form: both numbers, big-endian. */
    public static final int BYTES = 2 * Long.BYTES;

    /** The fingerprint of a range of an array. */
    public static Fingerprint of(byte[] bytes, int offset, int length) {
        return read(
                ByteBuffer.wrap(Hashing.murmur3_128().hashBytes(bytes, offset, length).asBytes()));
    }

    /** The fingerprint of a key together with a value. */
    public static Fingerprint of(byte[] key, byte[] value) {
        Hasher hasher = Hashing.murmur3_128().newHasher();
        return read(
                ByteBuffer.wrap(
                        hasher.putBytes(value).putBytes(key).putInt(key.length).hash().asBytes()));
    }

    /**
     * Reads the encoded form.
     *
     * @throws java.nio.BufferUnderflowException if fewer than {@link #BYTES} remain
     */
    public static Fingerprint read(ByteBuffer in) {
        return new Fingerprint(in.getLong(), in.getLong());
    }

    /** The encoded form, as a new array. */
    public byte[] toBytes() {
        return ByteBuffer.allocate(BYTES).putLong(high).putLong(low).array();
    }
}
