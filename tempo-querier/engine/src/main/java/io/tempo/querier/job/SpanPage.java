package io.tempo.querier.job;

import com.google.protobuf.ByteString;

import io.opentelemetry.proto.trace.v1.Span;
import io.tempo.core.columns.AttributeColumns;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.model.ValueType;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * Selects the spans of a trace that may fit in one page of the response. It works on the columns,
 * so that the rest of a large trace is never turned into objects. {@link
 * io.tempo.core.otlp.TraceCombiner} later cuts the page to its exact size.
 *
 * @param spans the selected spans, in their original order
 * @param next the position of the first span that was left out for lack of room
 */
// The array is passed on and never compared.
@SuppressWarnings("ArrayRecordComponent")
public record SpanPage(int[] spans, Optional<Span> next) {

    /** Encoded sizes without texts; the true ones are larger. */
    private static final int SPAN_BYTES = 30;

    private static final int FIELD_BYTES = 2;

    /**
     * The oldest spans from a position on, until they exceed a size.
     *
     * @param begin only its start and id count
     * @param end where other fragments of the trace have filled the answer; later spans are left
     *     out
     * @param maxBytes encoded
     */
    public static SpanPage of(
            SpanColumns columns, int[] spans, Span begin, Optional<Span> end, long maxBytes) {
        long beginStart = begin.getStartTimeUnixNano();
        long beginId = id(begin);
        // Unsigned, -1 is the largest number.
        long endStart = end.map(Span::getStartTimeUnixNano).orElse(-1L);
        long endId = end.map(SpanPage::id).orElse(-1L);
        int[] rest =
                Arrays.stream(spans)
                        .filter(s -> compare(columns, s, beginStart, beginId) >= 0)
                        .filter(s -> compare(columns, s, endStart, endId) <= 0)
                        .toArray();
        if (Arrays.stream(rest).mapToLong(s -> bytes(columns, s)).sum() <= maxBytes) {
            return new SpanPage(rest, Optional.empty());
        }
        Comparator<Integer> oldestFirst =
                (a, b) -> compare(columns, a, columns.spanStartNanos[b], columns.spanId[b]);
        BitSet chosen = new BitSet();
        long bytes = 0;
        int last = -1;
        for (int span : Arrays.stream(rest).boxed().sorted(oldestFirst).toList()) {
            if (bytes > maxBytes && oldestFirst.compare(last, span) < 0) {
                return new SpanPage(
                        Arrays.stream(rest).filter(chosen::get).toArray(),
                        Optional.of(position(columns, span)));
            }
            chosen.set(span);
            // Spans at the very beginning may have been in the answer before.
            bytes += compare(columns, span, beginStart, beginId) == 0 ? 0 : bytes(columns, span);
            last = span;
        }
        return new SpanPage(rest, Optional.empty());
    }

    /** Whether all spans of the columns are more than one answer of this encoded size holds. */
    public static boolean exceeds(SpanColumns columns, long maxBytes) {
        return IntStream.range(0, columns.spanCount).mapToLong(s -> bytes(columns, s)).sum()
                > maxBytes;
    }

    private static long id(Span span) {
        return ByteBuffer.wrap(Arrays.copyOf(span.getSpanId().toByteArray(), Long.BYTES)).getLong();
    }

    private static int compare(SpanColumns columns, int span, long startNanos, long id) {
        int order = Long.compareUnsigned(columns.spanStartNanos[span], startNanos);
        return order != 0 ? order : Long.compareUnsigned(columns.spanId[span], id);
    }

    /** Returns a lower bound for the positions of all spans with this start time and id. */
    private static Span position(SpanColumns columns, int span) {
        long id = columns.spanId[span];
        int length = Long.BYTES - Long.numberOfTrailingZeros(id) / Byte.SIZE;
        return Span.newBuilder()
                .setStartTimeUnixNano(columns.spanStartNanos[span])
                .setSpanId(ByteString.copyFrom(ByteBuffer.allocate(8).putLong(id).flip(), length))
                .build();
    }

    private static long bytes(SpanColumns c, int span) {
        long bytes =
                SPAN_BYTES
                        + (long) c.strings.length(c.spanName[span])
                        + c.strings.length(c.spanStatusMessage[span])
                        + bytes(c, c.spanAttributes, span);
        for (int e = c.spanEventStart[span]; e < c.spanEventStart[span + 1]; e++) {
            bytes +=
                    FIELD_BYTES + c.strings.length(c.eventName[e]) + bytes(c, c.eventAttributes, e);
        }
        for (int l = c.spanLinkStart[span]; l < c.spanLinkStart[span + 1]; l++) {
            bytes +=
                    FIELD_BYTES
                            + c.strings.length(c.linkTraceId[l])
                            + bytes(c, c.linkAttributes, l);
        }
        return bytes;
    }

    private static long bytes(SpanColumns c, AttributeColumns attributes, int owner) {
        long bytes = 0;
        for (int a = attributes.start()[owner]; a < attributes.start()[owner + 1]; a++) {
            byte type = attributes.type()[a];
            long value = attributes.value()[a];
            bytes += 3 * FIELD_BYTES + c.strings.length(attributes.key()[a]);
            if (type == ValueType.STRING || type == ValueType.OTHER) {
                bytes += c.strings.length((int) value);
            }
            for (int i = 0; ValueType.isArray(type) && i < ValueType.arrayCount(value); i++) {
                int element = (int) c.elements[ValueType.arrayStart(value) + i];
                bytes += FIELD_BYTES;
                bytes += type == ValueType.STRING_ARRAY ? c.strings.length(element) : 0;
            }
        }
        return bytes;
    }
}
