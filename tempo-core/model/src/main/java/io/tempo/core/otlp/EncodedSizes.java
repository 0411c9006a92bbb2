package io.tempo.core.otlp;

import com.google.protobuf.CodedOutputStream;

import io.tempo.core.columns.AttributeColumns;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.model.TraceId;
import io.tempo.core.model.ValueType;

/**
 * Computes how many bytes spans, resources and their parts take in OTLP protobuf, as {@link
 * TraceEncoder} writes them, without encoding them. Each size includes its field's tag and length.
 * Invalid UTF-8 counts as it is stored, although the encoder repairs it. Thread-safe.
 */
public final class EncodedSizes {

    /** The size of a fixed64 field. All field numbers are below 16, so tags take one byte. */
    private static final int FIXED_64 = 1 + Long.BYTES;

    private final SpanColumns c;

    /** The sizes in some columns. */
    public EncodedSizes(SpanColumns columns) {
        c = columns;
    }

    /** Returns the encoded size of a span with its attributes, events and links. */
    public long span(int span) {
        long start = c.spanStartNanos[span];
        long bytes =
                field(TraceId.BYTES)
                        + optional(Math.min(Long.BYTES, c.spanIdLength[span]))
                        + text(c.spanTraceState[span])
                        + optional(Math.min(Long.BYTES, c.spanParentIdLength[span]))
                        + text(c.spanName[span])
                        + number(c.spanKind[span])
                        + nanos(start)
                        + nanos(start + c.spanDurationNanos[span])
                        + attributes(c.spanAttributes, span, c.spanDroppedAttributes)
                        + count(c.spanDroppedEvents[span])
                        + count(c.spanDroppedLinks[span])
                        + field(text(c.spanStatusMessage[span]) + number(c.spanStatusCode[span]));
        for (int e = c.spanEventStart[span]; e < c.spanEventStart[span + 1]; e++) {
            bytes +=
                    field(
                            nanos(start + c.eventTimeSinceStartNanos[e])
                                    + text(c.eventName[e])
                                    + attributes(c.eventAttributes, e, c.eventDroppedAttributes));
        }
        for (int l = c.spanLinkStart[span]; l < c.spanLinkStart[span + 1]; l++) {
            bytes +=
                    field(
                            text(c.linkTraceId[l])
                                    + text(c.linkSpanId[l])
                                    + text(c.linkTraceState[l])
                                    + attributes(c.linkAttributes, l, c.linkDroppedAttributes));
        }
        return field(bytes);
    }

    /** Returns the encoded size of a resource with its attributes, without its spans. */
    public long resource(int resource) {
        return field(attributes(c.resourceAttributes, resource, c.resourceDroppedAttributes));
    }

    /**
     * Returns the encoded size of an instrumentation scope with its attributes, without its spans.
     */
    public long scope(int scope) {
        return field(
                text(c.scopeName[scope])
                        + text(c.scopeVersion[scope])
                        + attributes(c.scopeAttributes, scope, c.scopeDroppedAttributes));
    }

    /** The key and the value of an entry of some attributes of the columns. */
    public long attribute(AttributeColumns of, int entry) {
        return field(text(of.key()[entry]) + field(value(of.type()[entry], of.value()[entry])));
    }

    private long attributes(AttributeColumns of, int owner, int[] dropped) {
        long bytes = count(dropped[owner]);
        for (int entry = of.start()[owner]; entry < of.start()[owner + 1]; entry++) {
            bytes += attribute(of, entry);
        }
        return bytes;
    }

    private long value(byte type, long value) {
        if (ValueType.isArray(type)) {
            int start = ValueType.arrayStart(value);
            long bytes = 0;
            for (int i = 0; i < ValueType.arrayCount(value); i++) {
                bytes += field(value(ValueType.elementType(type), c.elements[start + i]));
            }
            return field(bytes);
        }
        return switch (type) {
            case ValueType.STRING -> field(c.strings.length((int) value));
            case ValueType.BOOL, ValueType.INT -> varint(value);
            case ValueType.DOUBLE -> FIXED_64;
            case ValueType.EMPTY_ARRAY -> field(0);
            case ValueType.OTHER -> c.strings.length((int) value);
            default -> 0;
        };
    }

    private long text(int string) {
        return optional(c.strings.length(string));
    }

    private static long optional(int length) {
        return length == 0 ? 0 : field(length);
    }

    private static long field(long length) {
        return varint(length) + length;
    }

    private static long count(int unsigned) {
        return number(Integer.toUnsignedLong(unsigned));
    }

    private static long number(long value) {
        return value == 0 ? 0 : varint(value);
    }

    private static long varint(long value) {
        return 1L + CodedOutputStream.computeUInt64SizeNoTag(value);
    }

    private static long nanos(long value) {
        return value == 0 ? 0 : FIXED_64;
    }
}
