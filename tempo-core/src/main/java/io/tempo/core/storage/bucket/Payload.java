package io.tempo.core.storage.bucket;

import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.util.function.Supplier;

/**
 * The body of a request, which can be read again for a retry.
 *
 * @param length in bytes
 * @param streams gives a new stream of the body on each call; streams need not be closed
 */
public record Payload(long length, Supplier<InputStream> streams) {

    /** The media type of all objects. */
    public static final String CONTENT_TYPE = "application/octet-stream";

    /** These bytes, without a copy. */
    public static Payload of(byte[] bytes) {
        return of(bytes, bytes.length);
    }

    static Payload of(byte[] bytes, int length) {
        return new Payload(length, () -> new ByteArrayInputStream(bytes, 0, length));
    }

    /** A new stream of the body. */
    public InputStream open() {
        return streams.get();
    }
}
