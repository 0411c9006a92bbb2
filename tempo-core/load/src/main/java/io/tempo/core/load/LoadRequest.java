package io.tempo.core.load;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.zip.GZIPOutputStream;

/** One encoded export request of the load generator, ready to send. */
public final class LoadRequest {

    private final String tenant;
    private final byte[] body;
    private final boolean compressed;
    private final int encodedBytes;
    private final int spans;

    /**
     * Creates a source's request with this number, at the current time.
     *
     * @param tenant value of X-Scope-OrgID; null for none
     * @param compressed whether the body is compressed with gzip
     */
    public LoadRequest(RequestSource source, long number, String tenant, boolean compressed) {
        byte[] encoded = source.request(number, System.currentTimeMillis() * 1_000_000L);
        this.tenant = tenant;
        this.body = compressed ? gzip(encoded) : encoded;
        this.compressed = compressed;
        this.encodedBytes = encoded.length;
        this.spans = source.spanCount();
    }

    private static byte[] gzip(byte[] bytes) {
        ByteArrayOutputStream compressed = new ByteArrayOutputStream(bytes.length / 4);
        try (GZIPOutputStream out = new GZIPOutputStream(compressed, 8192)) {
            out.write(bytes);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return compressed.toByteArray();
    }

    /** Returns the request's tenant; null for none. */
    public String tenant() {
        return tenant;
    }

    /** Shared; callers must not change it. */
    public byte[] body() {
        return body;
    }

    public boolean isCompressed() {
        return compressed;
    }

    /** Bytes before compression. */
    public int encodedBytes() {
        return encodedBytes;
    }

    public int spans() {
        return spans;
    }
}
