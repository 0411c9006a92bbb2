package io.tempo.distributor.format;

import io.grpc.Status;
import io.tempo.core.server.RequestException;

import java.util.concurrent.TimeUnit;

/** The common part of the readers of Thrift, protobuf and JSON: errors, and the size of a span. */
abstract sealed class FieldReader permits ThriftFieldReader, ProtobufFieldReader, JsonFieldReader {

    /**
     * A span is held as objects until it is complete, and an empty field of two bytes becomes an
     * object of a hundred. This bounds that memory, far above the limits of any SDK.
     */
    static final int MAX_SPAN_FIELDS = 500_000;

    private static final long MAX_MICROS = Long.MAX_VALUE / 1000;

    private final String format;
    private int spanFields;

    /** The first value of the current span that cannot be used; null if there is none. */
    private RequestException invalidValue;

    /**
     * @param format the format's name in errors
     */
    FieldReader(String format) {
        this.format = format;
    }

    /** The reader's position, for errors: {@code byte 12 (Span, field 3)}. */
    abstract String place();

    /** The refusal of the message, because of the field that is being read. */
    final RequestException malformed(String reason) {
        return malformed(place(), reason);
    }

    final RequestException malformed(String place, String reason) {
        return new RequestException(
                Status.Code.INVALID_ARGUMENT,
                "malformed " + format + " at " + place + ": " + reason);
    }

    /** Resets the count of fields. */
    final void beginSpan() {
        spanFields = 0;
    }

    /** Notes a value that makes its span invalid. The rest of the message can still be read. */
    final void invalid(String reason) {
        if (invalidValue == null) {
            invalidValue = malformed(reason);
        }
    }

    /** Whether the span that was just read is valid. An invalid one is counted in the output. */
    final boolean endSpan(OtlpAssembler out) {
        if (invalidValue == null) {
            return true;
        }
        out.discard(invalidValue.getMessage());
        invalidValue = null;
        return false;
    }

    /** Refuses the message if a value outside of a span, which many spans share, was invalid. */
    final void requireValid() throws RequestException {
        if (invalidValue != null) {
            throw invalidValue;
        }
    }

    /** Counts a field; false if the span now has too many. */
    final boolean countField() {
        return ++spanFields <= MAX_SPAN_FIELDS;
    }

    final RequestException tooManyFields() {
        return malformed("a span has more than " + MAX_SPAN_FIELDS + " fields");
    }

    /** Converts a time or duration from microseconds. */
    final long nanos(long micros) {
        if (micros > MAX_MICROS || micros < -MAX_MICROS) {
            invalid("expected microseconds, got " + micros + ", which is out of range");
            return 0;
        }
        return TimeUnit.MICROSECONDS.toNanos(micros);
    }
}
