package io.tempo.junit;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Collections;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** Reads the spans of a trace in protobuf's JSON form of OTLP, where ids are Base64. */
final class OtlpSpans {

    private OtlpSpans() {}

    /** The spans, ordered by their start. */
    static List<Span> of(JsonValue trace) {
        List<Span> spans = new ArrayList<>();
        for (JsonValue batch : trace.get("resourceSpans").items()) {
            Map<String, Object> resource = attributes(batch.get("resource").get("attributes"));
            for (JsonValue scope : batch.get("scopeSpans").items()) {
                scope.get("spans").items().forEach(span -> spans.add(span(span, resource)));
            }
        }
        spans.sort(Comparator.comparing(Span::start));
        return List.copyOf(spans);
    }

    private static Span span(JsonValue span, Map<String, Object> resource) {
        Instant start = time(span.get("startTimeUnixNano"));
        return new Span(
                id(span.get("spanId")),
                id(span.get("parentSpanId")),
                span.get("name").text(),
                constant(span.get("kind"), "unspecified"),
                constant(span.get("status").get("code"), "unset"),
                span.get("status").get("message").text(),
                start,
                Duration.between(start, time(span.get("endTimeUnixNano"))),
                attributes(span.get("attributes")),
                resource,
                span.get("events").items().stream().map(OtlpSpans::event).toList());
    }

    private static Span.Event event(JsonValue event) {
        return new Span.Event(
                event.get("name").text(),
                time(event.get("timeUnixNano")),
                attributes(event.get("attributes")));
    }

    private static String id(JsonValue base64) {
        return HexFormat.of().formatHex(Base64.getDecoder().decode(base64.text()));
    }

    private static Instant time(JsonValue unixNanos) {
        return Instant.ofEpochSecond(0, unixNanos.number());
    }

    /** {@code server} for {@code SPAN_KIND_SERVER}. */
    private static String constant(JsonValue name, String absent) {
        return name.exists()
                ? name.text().replaceFirst(".*_", "").toLowerCase(Locale.ROOT)
                : absent;
    }

    private static Map<String, Object> attributes(JsonValue pairs) {
        Map<String, Object> attributes = new LinkedHashMap<>();
        for (JsonValue pair : pairs.items()) {
            attributes.put(pair.get("key").text(), value(pair.get("value")));
        }
        return Collections.unmodifiableMap(attributes);
    }

    private static Object value(JsonValue any) {
        if (any.get("intValue").exists()) {
            return any.get("intValue").number();
        }
        if (any.get("doubleValue").exists()) {
            return Double.valueOf(any.get("doubleValue").text());
        }
        if (any.get("boolValue").exists()) {
            return Boolean.valueOf(any.get("boolValue").text());
        }
        if (any.get("arrayValue").exists()) {
            return any.get("arrayValue").get("values").items().stream()
                    .map(OtlpSpans::value)
                    .toList();
        }
        if (any.get("kvlistValue").exists()) {
            return attributes(any.get("kvlistValue").get("values"));
        }
        return any.get(any.get("bytesValue").exists() ? "bytesValue" : "stringValue").text();
    }
}
