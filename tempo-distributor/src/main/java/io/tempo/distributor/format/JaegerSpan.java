package io.tempo.distributor.format;

import com.google.protobuf.ByteString;

import io.opentelemetry.proto.common.v1.InstrumentationScope;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.Status;
import io.tempo.core.server.RequestException;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * A span of Jaeger in any of its encodings, and its mapping to OTLP, which {@code
 * docs/internals/span-mapping.md} lists. A decoder sets the fields, then calls {@link #addTo} once.
 */
final class JaegerSpan {

    private static final String STATUS_CODE = "otel.status_code";
    private static final String STATUS_DESCRIPTION = "otel.status_description";
    private static final String HTTP_STATUS_MESSAGE = "http.status_message";

    /** A reference to another span: {@code CHILD_OF} or {@code FOLLOWS_FROM}. */
    record Reference(ByteString traceId, ByteString spanId, boolean childOf) {}

    /** The span's IDs, name and times. The parent ID is optional. */
    final Span.Builder span = Span.newBuilder();

    final Tags tags = new Tags();
    final List<Reference> references = new ArrayList<>();

    /** The attributes of the resource of a process. */
    static Tags resource(String serviceName, Tags tags) {
        if (!tags.has("service.name")) {
            tags.putText("service.name", serviceName);
        }
        if (tags.has("hostname") && !tags.has("host.name")) {
            tags.put("host.name", tags.remove("hostname"));
        }
        if (tags.get("jaeger.version").hasStringValue()
                && !tags.has("opencensus.exporterversion")) {
            tags.putText(
                    "opencensus.exporterversion", "Jaeger-" + tags.removeText("jaeger.version"));
        }
        return tags;
    }

    void times(long startNanos, long durationNanos) {
        span.setStartTimeUnixNano(startNanos).setEndTimeUnixNano(startNanos + durationNanos);
    }

    void log(long timeNanos, Tags fields) {
        span.addEvents(
                Span.Event.newBuilder()
                        .setTimeUnixNano(timeNanos)
                        .setName(fields.removeText("event"))
                        .addAllAttributes(fields.toOtlp()));
    }

    void addTo(OtlpAssembler.Group process) throws RequestException {
        parentAndLinks();
        span.setKind(kind(tags.remove("span.kind").getStringValue()));
        span.setStatus(status()).setTraceState(tags.removeText("w3c.tracestate"));
        InstrumentationScope.Builder scope = InstrumentationScope.newBuilder();
        if (tags.has("otel.scope.name")) {
            scope.setName(tags.removeText("otel.scope.name"));
            scope.setVersion(tags.removeText("otel.scope.version"));
        }
        process.add(scope.build(), span.addAllAttributes(tags.toOtlp()).build());
    }

    private void parentAndLinks() {
        ByteString parent = span.getParentSpanId();
        if (OtlpIds.isAbsent(parent)) {
            parent = firstInTrace(true);
        }
        if (OtlpIds.isAbsent(parent)) {
            parent = firstInTrace(false);
        }
        span.setParentSpanId(OtlpIds.isAbsent(parent) ? ByteString.EMPTY : parent);
        Reference toParent = new Reference(span.getTraceId(), parent, true);
        for (Reference reference : references) {
            if (!reference.equals(toParent)) {
                Tags type = new Tags();
                type.putText(
                        "opentracing.ref_type", reference.childOf ? "child_of" : "follows_from");
                span.addLinks(
                        Span.Link.newBuilder()
                                .setTraceId(reference.traceId)
                                .setSpanId(reference.spanId)
                                .addAllAttributes(type.toOtlp()));
            }
        }
    }

    private ByteString firstInTrace(boolean childOf) {
        for (Reference reference : references) {
            if (reference.childOf == childOf && reference.traceId.equals(span.getTraceId())) {
                return reference.spanId;
            }
        }
        return ByteString.EMPTY;
    }

    private static Span.SpanKind kind(String name) {
        return switch (name) {
            case "client" -> Span.SpanKind.SPAN_KIND_CLIENT;
            case "server" -> Span.SpanKind.SPAN_KIND_SERVER;
            case "producer" -> Span.SpanKind.SPAN_KIND_PRODUCER;
            case "consumer" -> Span.SpanKind.SPAN_KIND_CONSUMER;
            case "internal" -> Span.SpanKind.SPAN_KIND_INTERNAL;
            default -> Span.SpanKind.SPAN_KIND_UNSPECIFIED;
        };
    }

    private Status.Builder status() {
        Status.Builder status = Status.newBuilder();
        boolean hasCode = tags.has(STATUS_CODE);
        String code = tags.remove(STATUS_CODE).getStringValue().toUpperCase(Locale.ROOT);
        if (tags.get("error").getBoolValue()) {
            tags.remove("error");
            return status.setCode(Status.StatusCode.STATUS_CODE_ERROR)
                    .setMessage(
                            tags.has(STATUS_DESCRIPTION)
                                    ? tags.removeText(STATUS_DESCRIPTION)
                                    : tags.get(HTTP_STATUS_MESSAGE).getStringValue());
        }
        if (hasCode) {
            return status.setMessage(tags.removeText(STATUS_DESCRIPTION))
                    .setCode(
                            switch (code) {
                                case "OK" -> Status.StatusCode.STATUS_CODE_OK;
                                case "ERROR" -> Status.StatusCode.STATUS_CODE_ERROR;
                                default -> Status.StatusCode.STATUS_CODE_UNSET;
                            });
        }
        Long http = tags.integer("http.status_code");
        if (http != null && isError(http)) {
            status.setCode(Status.StatusCode.STATUS_CODE_ERROR)
                    .setMessage(tags.get(HTTP_STATUS_MESSAGE).getStringValue());
        }
        return status;
    }

    /** Tempo's rule, in which 399 is an error too. */
    private boolean isError(long httpStatus) {
        if (httpStatus >= 400 && httpStatus < 500) {
            return span.getKind() != Span.SpanKind.SPAN_KIND_SERVER;
        }
        return httpStatus < 100 || httpStatus >= 399;
    }
}
