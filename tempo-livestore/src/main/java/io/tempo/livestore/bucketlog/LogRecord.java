package io.tempo.livestore.bucketlog;

import io.tempo.core.model.TenantId;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.UUID;

/**
 * A record of the log in the bucket. The bytes are shared, not copied, and must not change.
 *
 * @param segment the segment that it belongs to
 */
public record LogRecord(
        TenantId tenant, UUID segment, byte type, ByteBuffer details, ByteBuffer body) {
    private static final int FIXED_BYTES = 2 + 2 * Long.BYTES + 2 * Integer.BYTES;

    int encodedBytes() {
        return FIXED_BYTES + tenant.value().length() + details.remaining() + body.remaining();
    }

    void write(ByteBuffer out) {
        out.put(type)
                .put((byte) tenant.value().length())
                .put(tenant.value().getBytes(StandardCharsets.US_ASCII))
                .putLong(segment.getMostSignificantBits())
                .putLong(segment.getLeastSignificantBits())
                .putInt(details.remaining())
                .put(details.duplicate())
                .putInt(body.remaining())
                .put(body.duplicate());
    }

    /** Reads a record from bytes whose checksum was verified. */
    static LogRecord read(ByteBuffer in) {
        byte type = in.get();
        ByteBuffer tenant = take(in, Byte.toUnsignedInt(in.get()));
        return new LogRecord(
                new TenantId(StandardCharsets.US_ASCII.decode(tenant).toString()),
                new UUID(in.getLong(), in.getLong()),
                type,
                take(in, in.getInt()),
                take(in, in.getInt()));
    }

    private static ByteBuffer take(ByteBuffer in, int length) {
        ByteBuffer part = in.slice(in.position(), length);
        in.position(in.position() + length);
        return part;
    }
}
