package io.tempo.distributor.format;

import com.google.protobuf.ByteString;

import java.nio.ByteBuffer;
import java.util.HexFormat;

/** Converts trace and span IDs to OTLP's form: 16 and 8 bytes, big-endian. */
final class OtlpIds {

    static final int TRACE_BYTES = 16;
    static final int SPAN_BYTES = 8;

    private static final ByteString ZERO = span(0);

    private OtlpIds() {}

    static ByteString trace(long high, long low) {
        return ByteString.copyFrom(
                ByteBuffer.allocate(TRACE_BYTES).putLong(high).putLong(low).array());
    }

    static ByteString span(long id) {
        return ByteString.copyFrom(ByteBuffer.allocate(SPAN_BYTES).putLong(id).array());
    }

    /** Whether a span id is empty or zero. */
    static boolean isAbsent(ByteString spanId) {
        return spanId.isEmpty() || spanId.equals(ZERO);
    }

    /** Pads a 64-bit trace id on the left; returns others as they are. */
    static ByteString padded(ByteString traceId) {
        return traceId.size() == SPAN_BYTES ? ZERO.concat(traceId) : traceId;
    }

    /**
     * Parses hex digits in either case, padded on the left.
     *
     * @return empty for an empty text; null if it is too long or not hex
     */
    static ByteString fromHex(String hex, int bytes) {
        if (hex.length() > 2 * bytes || !hex.chars().allMatch(HexFormat::isHexDigit)) {
            return null;
        }
        return hex.isEmpty()
                ? ByteString.EMPTY
                : ByteString.copyFrom(
                        HexFormat.of().parseHex("0".repeat(2 * bytes - hex.length()) + hex));
    }
}
