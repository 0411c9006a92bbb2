package io.tempo.core.otlp;

import com.google.common.base.Ascii;
import com.google.protobuf.ByteString;

import io.opentelemetry.proto.common.v1.AnyValue;
import io.opentelemetry.proto.common.v1.InstrumentationScope;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.model.BigEndian;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Defines the marks that record in a trace that limits truncated it at ingest. The marks are
 * ordinary OTLP data, so they reach blocks, exports and every viewer, and TraceQL finds them. An
 * instance collects the marks of a trace that is read, and is not thread-safe.
 */
public final class TruncationMarks {

    /**
     * The attribute that lists which attributes of its span, resource or other owner were
     * truncated.
     */
    public static final String ATTRIBUTES = "tempo.truncated_attributes";

    /** The name of the span that stands for the discarded spans of a trace. */
    public static final String SPAN_NAME = "spans discarded: trace exceeds max_bytes_per_trace";

    /** The message for the reader of a trace that has a span named {@link #SPAN_NAME}. */
    public static final String SPANS_DISCARDED =
            "the trace exceeded max_bytes_per_trace when it was received, and its later spans were"
                    + " discarded";

    /** The beginning of the message of {@link #truncatedAttributes}. */
    public static final String ATTRIBUTES_TRUNCATED = "attributes were truncated";

    /** The id of the marker span is constant, so that marking a trace twice gives one span. */
    private static final ByteString SPAN_ID = ByteString.copyFromUtf8("TOOLARGE");

    private static final byte[] SCOPE =
            InstrumentationScope.newBuilder().setName("tempo").build().toByteArray();

    private static final AttributeKeys NO_KEYS = new AttributeKeys(List.of());
    private static final int KEYS_NAMED = 5;

    private final Set<String> keys = new TreeSet<>();
    private boolean hasMarkerSpan;

    /** Creates a collector that has found no marks yet. */
    public TruncationMarks() {}

    /**
     * Returns a batch with the spans of another at their indexes, followed by one marker span for
     * each of some spans that are discarded. A marker has the trace, resource and start of its
     * span, no duration, and that span's parent; for a root, the root itself.
     *
     * @param spans indexes, of which the first {@code count} are used
     */
    public static SpanBatch withMarkerSpans(SpanBatch batch, int[] spans, int count) {
        ProtoWriter out = new ProtoWriter(batch.wireBytes() + 512);
        out.raw(batch.body, batch.requestOffset(), batch.wireBytes());
        SpanFieldReader span = new SpanFieldReader(NO_KEYS);
        span.begin(batch);
        for (int i = 0; i < count; i++) {
            span.read(spans[i]);
            int resource = batch.spanResource(spans[i]);
            int resourceSpans = out.begin(1);
            out.bytes(
                    1, batch.body, batch.resourceOffset(resource), batch.resourceLength(resource));
            int scopeSpans = out.begin(2);
            out.bytes(1, SCOPE);
            out.bytes(2, marker(span).toByteArray());
            out.end(scopeSpans);
            out.end(resourceSpans);
        }
        return OtlpScanner.scanOwn(out.array(), out.size());
    }

    private static Span marker(SpanFieldReader discarded) {
        byte[] ids = new byte[24];
        BigEndian.putLong(ids, 0, discarded.traceIdHigh);
        BigEndian.putLong(ids, 8, discarded.traceIdLow);
        BigEndian.putLong(ids, 16, discarded.parentId == 0 ? discarded.id : discarded.parentId);
        return Span.newBuilder()
                .setTraceId(ByteString.copyFrom(ids, 0, 16))
                .setSpanId(SPAN_ID)
                .setParentSpanId(ByteString.copyFrom(ids, 16, 8))
                .setName(SPAN_NAME)
                .setKind(Span.SpanKind.SPAN_KIND_INTERNAL)
                .setStartTimeUnixNano(discarded.startNanos)
                .setEndTimeUnixNano(discarded.startNanos)
                .build();
    }

    /** Whether a span id, as a big-endian number, is that of a marker span. */
    public static boolean isMarkerSpan(long spanId) {
        return spanId == SpanKey.id(SPAN_ID);
    }

    /** Looks for marks in a trace, or in the next page of one. */
    public TruncationMarks find(TracesData trace) {
        for (ResourceSpans resource : trace.getResourceSpansList()) {
            collect(resource.getResource().getAttributesList());
            for (ScopeSpans scope : resource.getScopeSpansList()) {
                collect(scope.getScope().getAttributesList());
                for (Span span : scope.getSpansList()) {
                    hasMarkerSpan |= span.getSpanId().equals(SPAN_ID);
                    collect(span.getAttributesList());
                    span.getEventsList().forEach(event -> collect(event.getAttributesList()));
                    span.getLinksList().forEach(link -> collect(link.getAttributesList()));
                }
            }
        }
        return this;
    }

    /** Whether a marker span was found. */
    public boolean hasMarkerSpan() {
        return hasMarkerSpan;
    }

    /** A message that names the truncated attributes that were found; empty if there are none. */
    public Optional<String> truncatedAttributes() {
        if (keys.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(
                ATTRIBUTES_TRUNCATED
                        + " at max_attribute_bytes or, in microservices mode, to fit"
                        + " into a Kafka record: "
                        + keys.stream()
                                .limit(KEYS_NAMED)
                                .map(key -> Ascii.truncate(key, 100, "…"))
                                .collect(Collectors.joining(", "))
                        + (keys.size() > KEYS_NAMED ? " and others" : ""));
    }

    private void collect(List<KeyValue> attributes) {
        for (KeyValue attribute : attributes) {
            if (attribute.getKey().equals(ATTRIBUTES)) {
                for (AnyValue key : attribute.getValue().getArrayValue().getValuesList()) {
                    if (keys.size() <= KEYS_NAMED) {
                        keys.add(key.getStringValue());
                    }
                }
            }
        }
    }
}
