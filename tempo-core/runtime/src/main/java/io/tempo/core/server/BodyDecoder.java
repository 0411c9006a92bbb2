package io.tempo.core.server;

import com.github.luben.zstd.ZstdInputStream;

import io.airlift.compress.v3.snappy.SnappyFramedInputStream;
import io.airlift.compress.v3.snappy.SnappyJavaDecompressor;
import io.grpc.Status;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.Locale;
import java.util.zip.GZIPInputStream;
import java.util.zip.InflaterInputStream;

/**
 * Undoes the compression of a request body, bounded: what comes out is counted as it comes, so a
 * small body that would unpack into a huge one is refused at the limit, with nothing more than the
 * limit held.
 */
public final class BodyDecoder {

    private static final byte[] SNAPPY_STREAM = {(byte) 0xFF, 6, 0, 0};

    /** Refuses zstd frames that want a window of more than 128 MiB. */
    private static final int ZSTD_MAX_WINDOW_LOG = 27;

    private BodyDecoder() {}

    /** Whether {@link #decode} knows an encoding. */
    public static boolean supports(String encoding) {
        return switch (encoding.toLowerCase(Locale.ROOT)) {
            case "", "identity", "gzip", "zstd", "zlib", "deflate", "snappy", "x-snappy-framed" ->
                    true;
            default -> false;
        };
    }

    /**
     * Replaces the body's content by what it unpacks to.
     *
     * @throws RequestException INVALID_ARGUMENT if it is not what the encoding says;
     *     RESOURCE_EXHAUSTED if it unpacks to more than {@code maxLength} bytes
     */
    public static void decode(RequestBody body, String encoding, int maxLength)
            throws RequestException {
        String name = encoding.toLowerCase(Locale.ROOT);
        if (name.isEmpty() || name.equals("identity") || body.length() == 0) {
            return;
        }
        try {
            if (name.equals("snappy") && !isSnappyStream(body)) {
                decodeSnappyBlock(body, maxLength);
                return;
            }
            try (InputStream in =
                    open(name, new ByteArrayInputStream(body.bytes(), 0, body.length()))) {
                readAll(body, in, expectedLength(body, name), maxLength);
            }
        } catch (IOException | RuntimeException e) {
            throw new RequestException(
                    Status.Code.INVALID_ARGUMENT,
                    "the request body is not valid " + name + ": " + e.getMessage());
        }
    }

    /** Decompresses zstd frames with a bounded window, whose native memory closing frees. */
    public static InputStream zstd(InputStream frames) throws IOException {
        return new ZstdInputStream(frames).setLongMax(ZSTD_MAX_WINDOW_LOG);
    }

    private static InputStream open(String encoding, InputStream in)
            throws IOException, RequestException {
        return switch (encoding) {
            case "gzip" -> new GZIPInputStream(in, 8192);
            case "zstd" -> zstd(in);
            case "zlib", "deflate" -> new InflaterInputStream(in);
            case "snappy", "x-snappy-framed" ->
                    new SnappyFramedInputStream(new SnappyJavaDecompressor(), in);
            default ->
                    throw new RequestException(
                            Status.Code.INVALID_ARGUMENT,
                            "unsupported Content-Encoding: " + encoding);
        };
    }

    /** A guess of the room that the unpacked body needs, with a byte to spare to see its end. */
    private static long expectedLength(RequestBody body, String encoding) {
        if (encoding.equals("gzip") && body.length() >= Integer.BYTES) {
            // ISIZE, the last field of a member (RFC 1952, 2.3.1).
            long promised =
                    Integer.toUnsignedLong(
                            ByteBuffer.wrap(body.bytes())
                                    .order(ByteOrder.LITTLE_ENDIAN)
                                    .getInt(body.length() - Integer.BYTES));
            if (body.canBelieve(promised)) {
                return promised + 1;
            }
        }
        return body.length() * 4L;
    }

    private static void readAll(RequestBody body, InputStream in, long expected, int maxLength)
            throws IOException, RequestException {
        // A guess, or room to grow, must not be the reason why a body can never pass.
        long most = Math.min(maxLength, body.largestReplacement());
        int first = (int) Math.min(most, Math.max(1024L, expected));
        body.acquireReplacement(first);
        byte[] out = new byte[first];
        int length = 0;
        while (true) {
            if (length == out.length) {
                if (length == most) {
                    if (in.read() < 0) {
                        break;
                    }
                    if (length < maxLength) {
                        body.acquireReplacement(length + 1L);
                    }
                    throw tooLarge(maxLength);
                }
                int grown = (int) Math.min(most, length * 2L);
                body.acquireReplacement(grown);
                out = Arrays.copyOf(out, grown);
            }
            int n = in.read(out, length, out.length - length);
            if (n < 0) {
                break;
            }
            length += n;
        }
        body.replace(out, length);
    }

    private static boolean isSnappyStream(RequestBody body) {
        return body.length() >= 4 && Arrays.equals(body.bytes(), 0, 4, SNAPPY_STREAM, 0, 4);
    }

    private static void decodeSnappyBlock(RequestBody body, int maxLength) throws RequestException {
        SnappyJavaDecompressor snappy = new SnappyJavaDecompressor();
        int length = snappy.getUncompressedLength(body.bytes(), 0);
        if (length > maxLength || length < 0) {
            throw tooLarge(maxLength);
        }
        body.acquireReplacement(length);
        byte[] out = new byte[length];
        snappy.decompress(body.bytes(), 0, body.length(), out, 0, length);
        body.replace(out, length);
    }

    private static RequestException tooLarge(int maxLength) {
        return RequestException.tooLarge(
                "the request body unpacks to more than the limit of " + maxLength + " bytes");
    }
}
