package io.tempo.core.load;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.opentelemetry.proto.common.v1.AnyValue;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.Status;
import io.tempo.core.otlp.ProtoWriter;

import java.nio.ByteBuffer;

/**
 * Encodes a resource or a span as OTLP, field by field. Times are unix nanoseconds. Not
 * thread-safe.
 */
public final class SpanWriter {

    private final ProtoWriter out;
    private final int attributeField;

    /** Writes attributes as a field of the message that is open in {@code out}. */
    public SpanWriter(ProtoWriter out, int attributeField) {
        this.out = out;
        this.attributeField = attributeField;
    }

    /** The parent of a root is 0. */
    public SpanWriter ids(byte[] traceId, long id, long parent) {
        out.bytes(Span.TRACE_ID_FIELD_NUMBER, traceId);
        out.bytes(Span.SPAN_ID_FIELD_NUMBER, ByteBuffer.allocate(8).putLong(id).array());
        if (parent != 0) {
            out.bytes(
                    Span.PARENT_SPAN_ID_FIELD_NUMBER,
                    ByteBuffer.allocate(8).putLong(parent).array());
        }
        return this;
    }

    public SpanWriter times(long startNanos, long endNanos) {
        out.fixed64(Span.START_TIME_UNIX_NANO_FIELD_NUMBER, startNanos);
        out.fixed64(Span.END_TIME_UNIX_NANO_FIELD_NUMBER, endNanos);
        return this;
    }

    public SpanWriter operation(String name, Span.SpanKind kind) {
        out.bytes(Span.NAME_FIELD_NUMBER, name.getBytes(UTF_8));
        out.varint(Span.KIND_FIELD_NUMBER, kind.getNumber());
        return this;
    }

    /** Sets the status to error; the message may be empty. */
    public void fail(String message) {
        Status.Builder status = Status.newBuilder().setCode(Status.StatusCode.STATUS_CODE_ERROR);
        out.bytes(Span.STATUS_FIELD_NUMBER, status.setMessage(message).build().toByteArray());
    }

    /** Adds an exception event; {@code detail} is its {@code message} or its {@code stacktrace}. */
    public void exception(long timeNanos, String type, String detail, String text) {
        int event = out.begin(Span.EVENTS_FIELD_NUMBER);
        out.fixed64(Span.Event.TIME_UNIX_NANO_FIELD_NUMBER, timeNanos);
        out.bytes(Span.Event.NAME_FIELD_NUMBER, "exception".getBytes(UTF_8));
        new SpanWriter(out, Span.Event.ATTRIBUTES_FIELD_NUMBER)
                .text("exception.type", type)
                .text("exception." + detail, text);
        out.end(event);
    }

    public SpanWriter text(String key, String value) {
        return attribute(
                key, () -> out.bytes(AnyValue.STRING_VALUE_FIELD_NUMBER, value.getBytes(UTF_8)));
    }

    public SpanWriter integer(String key, int value) {
        return attribute(key, () -> out.varint(AnyValue.INT_VALUE_FIELD_NUMBER, value));
    }

    public SpanWriter decimal(String key, double value) {
        return attribute(
                key,
                () ->
                        out.fixed64(
                                AnyValue.DOUBLE_VALUE_FIELD_NUMBER,
                                Double.doubleToLongBits(value)));
    }

    public SpanWriter flag(String key, boolean value) {
        return attribute(key, () -> out.varint(AnyValue.BOOL_VALUE_FIELD_NUMBER, value ? 1 : 0));
    }

    private SpanWriter attribute(String key, Runnable writeValue) {
        int attribute = out.begin(attributeField);
        out.bytes(KeyValue.KEY_FIELD_NUMBER, key.getBytes(UTF_8));
        int value = out.begin(KeyValue.VALUE_FIELD_NUMBER);
        writeValue.run();
        out.end(value);
        out.end(attribute);
        return this;
    }
}
