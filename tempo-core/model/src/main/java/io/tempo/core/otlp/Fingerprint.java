package io.tempo.core.otlp;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/**
 * Identifies encoded spans by 128 bits of MurmurHash3, to recognize a retry. Fingerprints are
 * stored in write-ahead logs and in Kafka, so the function must not change.
 */
public record Fingerprint(long high, long low) {

    /** The size of the encoded form: both numbers, big-endian. */
    public static final int BYTES = 2 * Long.BYTES;

    /** The fingerprint of a range of an array. */
    public static Fingerprint of(byte[] bytes, int offset, int length) {
        return Murmur3.hash(bytes, offset, length, new byte[0]);
    }

    /** The fingerprint of a key together with a value. */
    public static Fingerprint of(byte[] key, byte[] value) {
        ByteBuffer suffix =
                ByteBuffer.allocate(key.length + Integer.BYTES).order(ByteOrder.LITTLE_ENDIAN);
        return Murmur3.hash(value, 0, value.length, suffix.put(key).putInt(key.length).array());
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
