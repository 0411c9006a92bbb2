package io.tempo.distributor.forward;

import com.google.protobuf.ByteString;

import io.opentelemetry.proto.common.v1.AnyValue;
import io.opentelemetry.proto.common.v1.InstrumentationScope;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.resource.v1.Resource;
import io.opentelemetry.proto.trace.v1.Span;

import java.util.HexFormat;
import java.util.List;
import java.util.function.Function;

/**
 * A span or span event that a condition looks at, and OTTL's paths into it. Values are String,
 * Long, Double or Boolean; null for nil; an {@link AnyValue} for lists, maps and bytes.
 *
 * @param event null if the item is a span
 */
record OttlContext(Resource resource, InstrumentationScope scope, Span span, Span.Event event) {

    OttlContext with(Span.Event ofSpan) {
        return new OttlContext(resource, scope, span, ofSpan);
    }

    /**
     * The value at a path.
     *
     * @param path with its context, as {@code span.status.code}
     * @param key the key in brackets after the path; null if there is none
     * @return null if there is no such path
     */
    static Function<OttlContext, Object> path(String path, String key) {
        if (key != null) {
            return switch (path) {
                case "resource.attributes" -> i -> value(i.resource.getAttributesList(), key);
                case "scope.attributes" -> i -> value(i.scope.getAttributesList(), key);
                case "span.attributes" -> i -> value(i.span.getAttributesList(), key);
                case "spanevent.attributes" -> i -> value(i.event.getAttributesList(), key);
                default -> null;
            };
        }
        return switch (path) {
            case "scope.name" -> i -> i.scope.getName();
            case "scope.version" -> i -> i.scope.getVersion();
            case "span.name" -> i -> i.span.getName();
            case "span.kind" -> i -> (long) i.span.getKindValue();
            case "span.kind.string" -> i -> kindName(i.span.getKind());
            case "span.status.code" -> i -> (long) i.span.getStatus().getCodeValue();
            case "span.status.message" -> i -> i.span.getStatus().getMessage();
            case "span.trace_state" -> i -> i.span.getTraceState();
            case "span.trace_id.string" -> i -> hex(i.span.getTraceId());
            case "span.span_id.string" -> i -> hex(i.span.getSpanId());
            case "span.parent_span_id.string" -> i -> hex(i.span.getParentSpanId());
            case "span.start_time", "span.start_time_unix_nano" ->
                    i -> i.span.getStartTimeUnixNano();
            case "span.end_time", "span.end_time_unix_nano" -> i -> i.span.getEndTimeUnixNano();
            case "spanevent.name" -> i -> i.event.getName();
            case "spanevent.time", "spanevent.time_unix_nano" -> i -> i.event.getTimeUnixNano();
            default -> null;
        };
    }

    boolean isRoot() {
        return hex(span.getParentSpanId()).isEmpty();
    }

    private static String kindName(Span.SpanKind kind) {
        return switch (kind) {
            case SPAN_KIND_INTERNAL -> "Internal";
            case SPAN_KIND_SERVER -> "Server";
            case SPAN_KIND_CLIENT -> "Client";
            case SPAN_KIND_PRODUCER -> "Producer";
            case SPAN_KIND_CONSUMER -> "Consumer";
            case SPAN_KIND_UNSPECIFIED, UNRECOGNIZED -> "Unspecified";
        };
    }

    /** Formats an ID in hex; "" if it is all zeros. */
    private static String hex(ByteString id) {
        String hex = HexFormat.of().formatHex(id.toByteArray());
        return hex.chars().allMatch(digit -> digit == '0') ? "" : hex;
    }

    private static Object value(List<KeyValue> attributes, String key) {
        for (KeyValue attribute : attributes) {
            if (attribute.getKey().equals(key)) {
                AnyValue value = attribute.getValue();
                return switch (value.getValueCase()) {
                    case STRING_VALUE -> value.getStringValue();
                    case INT_VALUE -> value.getIntValue();
                    case DOUBLE_VALUE -> value.getDoubleValue();
                    case BOOL_VALUE -> value.getBoolValue();
                    case VALUE_NOT_SET -> null;
                    default -> value;
                };
            }
        }
        return null;
    }
}
