package io.tempo.benchmarks;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.opentelemetry.proto.common.v1.AnyValue;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.Status;
import io.tempo.core.otlp.ProtoWriter;

import java.nio.ByteBuffer;

/** Encodes a resource or a span as OTLP, field by field. Not thread-safe. */
final class SpanWriter {

    private static final byte[] FAILED =
            Status.newBuilder().setCode(Status.StatusCode.STATUS_CODE_ERROR).build().toByteArray();

    private final ProtoWriter out;
    private final int attributeField;

    /** Writes attributes as a field of the message that is open in {@code out}. */
    SpanWriter(ProtoWriter out, int attributeField) {
        this.out = out;
        this.attributeField = attributeField;
    }

    /** The parent of a root is 0. */
    SpanWriter ids(byte[] traceId, long id, long parent) {
        out.bytes(Span.TRACE_ID_FIELD_NUMBER, traceId);
        out.bytes(Span.SPAN_ID_FIELD_NUMBER, ByteBuffer.allocate(8).putLong(id).array());
        if (parent != 0) {
            out.bytes(
                    Span.PARENT_SPAN_ID_FIELD_NUMBER,
                    ByteBuffer.allocate(8).putLong(parent).array());
        }
        return this;
    }

    SpanWriter times(long startNanos, long endNanos) {
        out.fixed64(Span.START_TIME_UNIX_NANO_FIELD_NUMBER, startNanos);
        out.fixed64(Span.END_TIME_UNIX_NANO_FIELD_NUMBER, endNanos);
        return this;
    }

    SpanWriter operation(String name, Span.SpanKind kind, boolean failed) {
        out.bytes(Span.NAME_FIELD_NUMBER, name.getBytes(UTF_8));
        out.varint(Span.KIND_FIELD_NUMBER, kind.getNumber());
        if (failed) {
            out.bytes(Span.STATUS_FIELD_NUMBER, FAILED);
        }
        return this;
    }

    void exception(long timeNanos, String type, String message) {
        int event = out.begin(Span.EVENTS_FIELD_NUMBER);
        out.fixed64(Span.Event.TIME_UNIX_NANO_FIELD_NUMBER, timeNanos);
        out.bytes(Span.Event.NAME_FIELD_NUMBER, "exception".getBytes(UTF_8));
        new SpanWriter(out, Span.Event.ATTRIBUTES_FIELD_NUMBER)
                .text("exception.type", type)
                .text("exception.message", message);
        out.end(event);
    }

    SpanWriter text(String key, String value) {
        return attribute(
                key, () -> out.bytes(AnyValue.STRING_VALUE_FIELD_NUMBER, value.getBytes(UTF_8)));
    }

    SpanWriter integer(String key, int value) {
        return attribute(key, () -> out.varint(AnyValue.INT_VALUE_FIELD_NUMBER, value));
    }

    SpanWriter decimal(String key, double value) {
        return attribute(
                key,
                () ->
                        out.fixed64(
                                AnyValue.DOUBLE_VALUE_FIELD_NUMBER,
                                Double.doubleToLongBits(value)));
    }

    SpanWriter flag(String key, boolean value) {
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
