package io.tempo.browser;

import com.google.protobuf.ByteString;

import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.Status;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/** The spans that a test has sent, used to compute the expected page content. */
final class SentSpans {

    private final List<Sent> spans = new ArrayList<>();
    private final Map<ByteString, Sent> byId = new HashMap<>();

    record Sent(String service, Span span) {

        boolean failed() {
            return span.getStatus().getCode() == Status.StatusCode.STATUS_CODE_ERROR;
        }

        long nanos() {
            return span.getEndTimeUnixNano() - span.getStartTimeUnixNano();
        }

        /** The value of an attribute as text; "" if there is none. */
        String value(String key) {
            return valueIn(span.getAttributesList(), key);
        }
    }

    void add(ExportTraceServiceRequest request) {
        for (ResourceSpans resource : request.getResourceSpansList()) {
            String service = valueIn(resource.getResource().getAttributesList(), "service.name");
            for (Span span : resource.getScopeSpans(0).getSpansList()) {
                spans.add(new Sent(service, span));
                byId.put(span.getSpanId(), spans.getLast());
            }
        }
    }

    List<Sent> where(Predicate<Sent> wanted) {
        return spans.stream().filter(wanted).toList();
    }

    /** The number of traces with such a span. */
    long traces(Predicate<Sent> wanted) {
        return where(wanted).stream().map(sent -> sent.span().getTraceId()).distinct().count();
    }

    /** The service of a span's parent; "" if it has none. */
    String caller(Sent sent) {
        Sent parent = byId.get(sent.span().getParentSpanId());
        return parent == null ? "" : parent.service();
    }

    private static String valueIn(List<KeyValue> attributes, String key) {
        return attributes.stream()
                .filter(attribute -> attribute.getKey().equals(key))
                .map(KeyValue::getValue)
                .map(v -> v.hasIntValue() ? Long.toString(v.getIntValue()) : v.getStringValue())
                .findFirst()
                .orElse("");
    }
}
