package io.tempo.distributor.format;

import com.google.protobuf.InvalidProtocolBufferException;

import io.opentelemetry.proto.common.v1.AnyValue;
import io.opentelemetry.proto.common.v1.InstrumentationScope;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.otlp.SpanBatch;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;

/** A span with its resource and scope, and attributes as Java values. */
public record FlatSpan(Map<String, Object> resource, InstrumentationScope scope, Span span) {

    /** The valid spans of a batch. */
    public static List<FlatSpan> of(SpanBatch batch) {
        return of(batch.encode(0, batch.spanCount()));
    }

    /** The spans of an encoded request. */
    public static List<FlatSpan> of(byte[] request) {
        List<FlatSpan> spans = new ArrayList<>();
        try {
            for (ResourceSpans resource : TracesData.parseFrom(request).getResourceSpansList()) {
                Map<String, Object> attributes = values(resource.getResource().getAttributesList());
                for (ScopeSpans scope : resource.getScopeSpansList()) {
                    scope.getSpansList()
                            .forEach(span ->
                                    spans.add(new FlatSpan(attributes, scope.getScope(), span)));
                }
            }
        } catch (InvalidProtocolBufferException e) {
            throw new AssertionError(e);
        }
        return spans;
    }

    /** Scalars as Java values; lists as lists of them. */
    public static Map<String, Object> values(List<KeyValue> attributes) {
        Map<String, Object> values = new HashMap<>();
        attributes.forEach(
                attribute -> values.put(attribute.getKey(), value(attribute.getValue())));
        return values;
    }

    private static Object value(AnyValue value) {
        return value.hasArrayValue()
                ? value.getArrayValue().getValuesList().stream().map(FlatSpan::value).toList()
                : value.getAllFields().values().iterator().next();
    }

    /** The attributes of the span. */
    public Map<String, Object> attributes() {
        return values(span.getAttributesList());
    }

    /** The name of the span. */
    public String name() {
        return span.getName();
    }

    /** In hex. */
    public String traceId() {
        return HexFormat.of().formatHex(span.getTraceId().toByteArray());
    }
}
