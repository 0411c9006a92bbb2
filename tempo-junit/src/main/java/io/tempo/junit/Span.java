package io.tempo.junit;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;

/**
 * A span as Tempo stored it. Attribute values are {@code String}, {@code Long}, {@code Double},
 * {@code Boolean}, or a {@code List} or {@code Map} of these; bytes are a Base64 string, and an
 * empty value is the empty string. Immutable.
 *
 * @param id 16 hex digits
 * @param parentId 16 hex digits; empty for a root span
 * @param name the operation
 * @param kind as in TraceQL: {@code server}, {@code client}, {@code producer}, {@code consumer},
 *     {@code internal} or {@code unspecified}
 * @param status as in TraceQL: {@code ok}, {@code error} or {@code unset}
 * @param statusMessage empty if there is none
 * @param start when it began
 * @param duration from its start to its end
 * @param attributes the span's own attributes
 * @param resource the attributes of its resource
 * @param events in the order in which they were sent
 */
public record Span(
        String id,
        String parentId,
        String name,
        String kind,
        String status,
        String statusMessage,
        Instant start,
        Duration duration,
        Map<String, Object> attributes,
        Map<String, Object> resource,
        List<Event> events) {

    /**
     * An event within a span, such as an exception.
     *
     * @param name {@code exception}, for example
     * @param time when it happened
     * @param attributes with values like those of a span
     */
    public record Event(String name, Instant time, Map<String, Object> attributes) {}

    /** The resource's {@code service.name}; empty if it has none. */
    public String serviceName() {
        return resource.getOrDefault("service.name", "").toString();
    }
}
