package io.tempo.distributor.format;

import io.opentelemetry.proto.common.v1.InstrumentationScope;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.Status;
import io.tempo.core.otlp.SpanFieldReader;
import io.tempo.core.server.RequestException;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * A span of Zipkin's version 2 in any of its encodings, and its mapping to OTLP, which {@code
 * docs/internals/span-mapping.md} lists. A decoder sets the fields, then calls {@link #addTo} once.
 *
 * <p>Zipkin's own {@code zipkin2.Span} cannot serve here: it changes span and service names to
 * lower case, and refuses ids in upper case.
 */
final class ZipkinV2Span {

    /** Ids, name, kind and events. */
    final Span.Builder span = Span.newBuilder();

    final Map<String, String> tags = new LinkedHashMap<>();
    long startNanos;
    long durationNanos;
    boolean isShared;
    ZipkinEndpoint local = ZipkinEndpoint.NONE;
    ZipkinEndpoint remote = ZipkinEndpoint.NONE;

    void addTo(OtlpAssembler out, boolean parseStringTags) throws RequestException {
        if (OtlpIds.isAbsent(span.getParentSpanId())
                || span.getParentSpanId().equals(span.getSpanId())) {
            span.clearParentSpanId();
        }
        if (span.getKind() == Span.SpanKind.SPAN_KIND_UNSPECIFIED
                && take("span.kind").equals("internal")) {
            span.setKind(Span.SpanKind.SPAN_KIND_INTERNAL);
        }
        if (isShared && span.getKind() == Span.SpanKind.SPAN_KIND_SERVER) {
            span.setFlags(SpanFieldReader.SHARED_ID_FLAG);
        }
        span.setStartTimeUnixNano(startNanos).setEndTimeUnixNano(startNanos + durationNanos);
        span.setStatus(status()).setTraceState(take("w3c.tracestate"));
        links();
        InstrumentationScope scope =
                InstrumentationScope.newBuilder()
                        .setName(take("otel.library.name"))
                        .setVersion(take("otel.library.version"))
                        .build();
        Tags resource = new Tags();
        resource.putText("service.name", local.serviceName());
        Tags attributes = new Tags();
        tags.forEach((key, text) -> {
            if (ZipkinTags.RESOURCE_KEYS.contains(key)) {
                resource.put(key, Tags.value(text));
            } else {
                attributes.put(key, ZipkinTags.value(text, parseStringTags));
            }
        });
        local.putAsLocal(attributes);
        remote.putAsRemote(attributes);
        if (startNanos == 0) {
            attributes.put(ZipkinTags.ABSENT_START, Tags.value(true));
        }
        out.group(resource).add(scope, span.addAllAttributes(attributes.toOtlp()).build());
    }

    private String take(String key) {
        String text = tags.remove(key);
        return text == null ? "" : text;
    }

    private Status.Builder status() {
        Status.Builder status = Status.newBuilder();
        if (tags.containsKey("otel.status_code")) {
            status.setCode(ZipkinTags.statusCode(take("otel.status_code")))
                    .setMessage(take("otel.status_description"));
        }
        if (tags.containsKey("error")) {
            status.setCode(Status.StatusCode.STATUS_CODE_ERROR);
            tags.remove("error", "true");
        }
        return status;
    }

    private void links() {
        for (int i = 0; ; i++) {
            String key = "otlp.link." + i;
            Optional<Span.Link.Builder> link =
                    Optional.ofNullable(tags.get(key)).flatMap(ZipkinTags::link);
            if (link.isEmpty()) {
                return;
            }
            span.addLinks(link.get());
            tags.remove(key);
        }
    }
}
