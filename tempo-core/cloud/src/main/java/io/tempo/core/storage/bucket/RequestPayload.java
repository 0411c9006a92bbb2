package io.tempo.core.storage.bucket;

import io.tempo.core.storage.Ranges;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.function.Supplier;

/**
 * The body of a request, which can be read again for a retry.
 *
 * @param length in bytes
 * @param streams gives a new stream of the body on each call; streams need not be closed
 */
public record RequestPayload(long length, Supplier<InputStream> streams) {

    /** The media type of all objects. */
    public static final String CONTENT_TYPE = "application/octet-stream";

    /** Wraps an array without copying it. */
    public static RequestPayload of(byte[] bytes) {
        return of(bytes, bytes.length);
    }

    static RequestPayload of(byte[] bytes, int length) {
        return new RequestPayload(length, () -> new ByteArrayInputStream(bytes, 0, length));
    }

    /** A new stream of the body. */
    public InputStream open() {
        return streams.get();
    }

    /** A copy of the body in memory. */
    public byte[] bytes() throws BucketException {
        try {
            byte[] bytes = new byte[Math.toIntExact(length)];
            open().readNBytes(bytes, 0, bytes.length);
            return bytes;
        } catch (IOException e) {
            throw new BucketException(BucketException.Kind.OTHER, Ranges.reason(e), e);
        }
    }
}
