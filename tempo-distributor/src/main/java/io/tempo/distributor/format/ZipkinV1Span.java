package io.tempo.distributor.format;

import io.opentelemetry.proto.common.v1.AnyValue;
import io.opentelemetry.proto.common.v1.InstrumentationScope;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.Span.SpanKind;
import io.opentelemetry.proto.trace.v1.Status;
import io.tempo.core.otlp.SpanFieldReader;
import io.tempo.core.server.RequestException;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * A span of Zipkin's version 1 in any of its encodings, and its mapping to OTLP, which {@code
 * docs/internals/span-mapping.md} lists. A decoder sets the fields, then calls {@link #addTo} once.
 * A span with the annotations of both a client and a server becomes two.
 */
final class ZipkinV1Span {

    /** Maps Zipkin's core annotations to span kinds. */
    private static final Map<String, SpanKind> KINDS =
            Map.of(
                    "cs", SpanKind.SPAN_KIND_CLIENT,
                    "cr", SpanKind.SPAN_KIND_CLIENT,
                    "sr", SpanKind.SPAN_KIND_SERVER,
                    "ss", SpanKind.SPAN_KIND_SERVER,
                    "ms", SpanKind.SPAN_KIND_PRODUCER,
                    "mr", SpanKind.SPAN_KIND_CONSUMER);

    /** Binary annotations whose endpoint is the server, the client, or the message broker. */
    private static final Set<String> ADDRESSES = Set.of("sa", "ca", "ma");

    record Annotation(long timeNanos, String value, ZipkinEndpoint endpoint) {}

    record BinaryAnnotation(String key, AnyValue value, ZipkinEndpoint endpoint) {

        boolean isAddress() {
            return ADDRESSES.contains(key) && !endpoint.equals(ZipkinEndpoint.NONE);
        }
    }

    /** The span's IDs and name. */
    final Span.Builder span = Span.newBuilder();

    final List<Annotation> annotations = new ArrayList<>();
    final List<BinaryAnnotation> binaryAnnotations = new ArrayList<>();
    long startNanos;
    long durationNanos;

    void addTo(OtlpAssembler out) throws RequestException {
        if (OtlpIds.isAbsent(span.getParentSpanId())
                || span.getParentSpanId().equals(span.getSpanId())) {
            span.clearParentSpanId();
        }
        Map<SpanKind, Side> sides = new LinkedHashMap<>();
        for (Annotation annotation : annotations) {
            SpanKind kind = KINDS.get(annotation.value);
            if (kind != null) {
                sides.computeIfAbsent(kind, Side::new).addCore(annotation);
            }
        }
        if (sides.isEmpty()) {
            sides.put(SpanKind.SPAN_KIND_UNSPECIFIED, new Side(SpanKind.SPAN_KIND_UNSPECIFIED));
        }
        // The span's own times are those of the side that started it.
        Side first =
                sides.getOrDefault(SpanKind.SPAN_KIND_CLIENT, sides.values().iterator().next());
        for (Annotation annotation : annotations) {
            if (!KINDS.containsKey(annotation.value)) {
                sideOf(annotation.endpoint, first, sides.values()).addEvent(annotation);
            }
        }
        for (BinaryAnnotation annotation : binaryAnnotations) {
            if (annotation.isAddress()) {
                sides.values().forEach(side -> side.addAddress(annotation));
            } else {
                sideOf(annotation.endpoint, first, sides.values()).addTag(annotation);
            }
        }
        if (startNanos != 0) {
            first.earliest = startNanos;
            first.latest = startNanos + durationNanos;
        }
        // A server leaves the span's own times to the client whose id it shares.
        Side server = sides.get(SpanKind.SPAN_KIND_SERVER);
        if (server != null
                && (sides.containsKey(SpanKind.SPAN_KIND_CLIENT)
                        || (startNanos == 0 && !span.getParentSpanId().isEmpty()))) {
            server.otlp.setFlags(SpanFieldReader.SHARED_ID_FLAG);
        }
        for (Side side : sides.values()) {
            side.addTo(out);
        }
    }

    private static Side sideOf(ZipkinEndpoint endpoint, Side first, Iterable<Side> sides) {
        if (!endpoint.serviceName().equals(first.endpoint.serviceName())) {
            for (Side side : sides) {
                if (endpoint.serviceName().equals(side.endpoint.serviceName())) {
                    return side;
                }
            }
        }
        return first;
    }

    /** The part of the span that one service reported. */
    private final class Side {

        private final Span.Builder otlp = span.clone();
        private final Tags tags = new Tags();
        private ZipkinEndpoint endpoint = ZipkinEndpoint.NONE;
        private String serviceOfTags = "";
        private long earliest = Long.MAX_VALUE;
        private long latest;

        Side(SpanKind kind) {
            otlp.setKind(kind);
        }

        void addCore(Annotation annotation) {
            cover(annotation.timeNanos);
            if (endpoint.serviceName().isEmpty()) {
                endpoint = annotation.endpoint;
            }
        }

        void addEvent(Annotation annotation) {
            cover(annotation.timeNanos);
            otlp.addEventsBuilder().setTimeUnixNano(annotation.timeNanos).setName(annotation.value);
        }

        private void cover(long timeNanos) {
            if (timeNanos != 0) {
                earliest = Math.min(earliest, timeNanos);
                latest = Math.max(latest, timeNanos);
            }
        }

        void addTag(BinaryAnnotation annotation) {
            boolean component = annotation.key.equals("lc");
            tags.put(component ? "component" : annotation.key, annotation.value);
            if (!annotation.endpoint.serviceName().isEmpty()) {
                serviceOfTags = annotation.endpoint.serviceName();
            } else if (component && serviceOfTags.isEmpty()) {
                serviceOfTags = annotation.value.getStringValue();
            }
        }

        void addAddress(BinaryAnnotation address) {
            String own = otlp.getKind() == SpanKind.SPAN_KIND_SERVER ? "sa" : "ca";
            if (address.key.equals(own)) {
                address.endpoint.putAsLocal(tags);
            } else {
                address.endpoint.putAsRemote(tags);
            }
        }

        void addTo(OtlpAssembler out) throws RequestException {
            if (earliest == Long.MAX_VALUE) {
                earliest = TimeUnit.MILLISECONDS.toNanos(System.currentTimeMillis());
                latest = earliest + durationNanos;
                tags.put(ZipkinTags.ABSENT_START, Tags.value(true));
            }
            otlp.setStartTimeUnixNano(earliest).setEndTimeUnixNano(latest).setStatus(status(tags));
            out.group(resource())
                    .add(
                            InstrumentationScope.getDefaultInstance(),
                            otlp.addAllAttributes(tags.toOtlp()).build());
        }

        private Tags resource() {
            Tags resource = new Tags();
            if (endpoint.serviceName().isEmpty()) {
                resource.putText(
                        "service.name",
                        serviceOfTags.isEmpty() ? "unknown-service" : serviceOfTags);
                return resource;
            }
            resource.putText("service.name", endpoint.serviceName());
            resource.putText("ipv4", endpoint.ipv4());
            resource.putText("ipv6", endpoint.ipv6());
            resource.putText("port", endpoint.port() == 0 ? "" : Long.toString(endpoint.port()));
            return resource;
        }
    }

    /** The status by the first convention that the tags follow; removes the tags that it uses. */
    private static Status.Builder status(Tags tags) {
        Status.Builder status = Status.newBuilder();
        boolean error = tags.has("error");
        if (tags.get("error").getBoolValue() || tags.get("error").getStringValue().equals("true")) {
            tags.remove("error");
        }
        Long censusCode = tags.integer("census.status_code");
        Long http = tags.integer("http.status_code");
        if (censusCode != null) {
            tags.remove("census.status_code");
            status.setCode(
                    censusCode == 0
                            ? Status.StatusCode.STATUS_CODE_OK
                            : Status.StatusCode.STATUS_CODE_ERROR);
        } else if (tags.has("otel.status_code")) {
            Long number = tags.integer("otel.status_code");
            String name = tags.remove("otel.status_code").getStringValue();
            status.setCodeValue(
                    number == null ? ZipkinTags.statusCode(name).getNumber() : number.intValue());
        } else if (error) {
            status.setCode(Status.StatusCode.STATUS_CODE_ERROR);
        } else if (http != null && (http < 100 || http > 399)) {
            return status.setCode(Status.StatusCode.STATUS_CODE_ERROR)
                    .setMessage(tags.get("http.status_message").getStringValue());
        } else {
            return status;
        }
        for (String prefix : List.of("census", "opencensus", "otel")) {
            if (status.getMessage().isEmpty()) {
                status.setMessage(tags.removeText(prefix + ".status_description"));
            }
        }
        return status;
    }
}
