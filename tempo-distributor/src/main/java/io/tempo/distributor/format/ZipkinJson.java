package io.tempo.distributor.format;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JsonNode;

import io.opentelemetry.proto.trace.v1.Span;
import io.tempo.core.server.RequestException;

import java.io.ByteArrayInputStream;
import java.io.CharConversionException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Locale;
import java.util.Map;

/**
 * Decodes a list of Zipkin spans in JSON (zipkin-api). A span that has fields of only one version
 * is read as that version, so a client that posts to the other version's path loses nothing.
 *
 * @param version1 whether other spans are of version 1, or of version 2
 * @param parseStringTags whether tags that look like numbers and booleans become such
 */
public record ZipkinJson(boolean version1, boolean parseStringTags) implements SpanDecoder {

    @Override
    public void decode(byte[] body, int length, OtlpAssembler out) throws RequestException {
        try {
            JsonFieldReader in =
                    new JsonFieldReader("Zipkin JSON", new ByteArrayInputStream(body, 0, length));
            try {
                in.next();
                in.expect(JsonToken.START_ARRAY, "a list of spans");
                while (in.next() != JsonToken.END_ARRAY) {
                    if (in.parser().currentToken() == JsonToken.START_OBJECT) {
                        span(in, in.tree("a span"), out);
                    } else {
                        out.discard(in.malformed("expected a span").getMessage());
                        in.parser().skipChildren();
                    }
                }
                in.next();
                in.expect(null, "the end of the request");
            } catch (JsonProcessingException e) {
                throw in.malformed(e);
            }
        } catch (CharConversionException e) {
            throw JsonFieldReader.notText("Zipkin JSON");
        } catch (IOException e) {
            throw new UncheckedIOException("reading from an array failed", e);
        }
    }

    void span(JsonFieldReader in, JsonNode json, OtlpAssembler out) throws RequestException {
        boolean onlyInV1 =
                json.has("binaryAnnotations") || json.path("annotations").path(0).has("endpoint");
        boolean onlyInV2 = json.has("localEndpoint") || json.has("tags") || json.has("kind");
        if (onlyInV1 == onlyInV2 ? version1 : onlyInV1) {
            ZipkinV1Span span = v1(in, json);
            if (in.endSpan(out)) {
                span.addTo(out);
            }
        } else {
            ZipkinV2Span span = v2(in, json);
            if (in.endSpan(out)) {
                span.addTo(out, parseStringTags);
            }
        }
    }

    private static void idsAndName(JsonFieldReader in, JsonNode json, Span.Builder span) {
        span.setTraceId(in.id(json, "traceId", OtlpIds.TRACE_BYTES))
                .setSpanId(in.id(json, "id", OtlpIds.SPAN_BYTES))
                .setParentSpanId(in.id(json, "parentId", OtlpIds.SPAN_BYTES))
                .setName(in.text(json, "name"));
    }

    private static ZipkinV2Span v2(JsonFieldReader in, JsonNode json) {
        ZipkinV2Span zipkin = new ZipkinV2Span();
        idsAndName(in, json, zipkin.span);
        zipkin.span.setKind(
                switch (in.text(json, "kind").toUpperCase(Locale.ROOT)) {
                    case "CLIENT" -> Span.SpanKind.SPAN_KIND_CLIENT;
                    case "SERVER" -> Span.SpanKind.SPAN_KIND_SERVER;
                    case "PRODUCER" -> Span.SpanKind.SPAN_KIND_PRODUCER;
                    case "CONSUMER" -> Span.SpanKind.SPAN_KIND_CONSUMER;
                    default -> Span.SpanKind.SPAN_KIND_UNSPECIFIED;
                });
        zipkin.startNanos = in.nanos(in.number(json, "timestamp"));
        zipkin.durationNanos = in.nanos(in.number(json, "duration"));
        zipkin.isShared = json.path("shared").asBoolean();
        zipkin.local = endpoint(in, json, "localEndpoint");
        zipkin.remote = endpoint(in, json, "remoteEndpoint");
        for (JsonNode annotation : in.objects(json, "annotations")) {
            zipkin.span.addEvents(
                    ZipkinTags.event(
                            in.nanos(in.number(annotation, "timestamp")),
                            in.text(annotation, "value")));
        }
        for (Map.Entry<String, JsonNode> tag : in.object(json, "tags").properties()) {
            zipkin.tags.put(tag.getKey(), JsonFieldReader.asText(tag.getValue()));
        }
        return zipkin;
    }

    private ZipkinV1Span v1(JsonFieldReader in, JsonNode json) {
        ZipkinV1Span zipkin = new ZipkinV1Span();
        idsAndName(in, json, zipkin.span);
        zipkin.startNanos = in.nanos(in.number(json, "timestamp"));
        zipkin.durationNanos = in.nanos(in.number(json, "duration"));
        for (JsonNode annotation : in.objects(json, "annotations")) {
            zipkin.annotations.add(
                    new ZipkinV1Span.Annotation(
                            in.nanos(in.number(annotation, "timestamp")),
                            in.text(annotation, "value"),
                            endpoint(in, annotation, "endpoint")));
        }
        for (JsonNode annotation : in.objects(json, "binaryAnnotations")) {
            zipkin.binaryAnnotations.add(
                    new ZipkinV1Span.BinaryAnnotation(
                            in.text(annotation, "key"),
                            ZipkinTags.value(
                                    JsonFieldReader.asText(annotation.path("value")),
                                    parseStringTags),
                            endpoint(in, annotation, "endpoint")));
        }
        return zipkin;
    }

    private static ZipkinEndpoint endpoint(JsonFieldReader in, JsonNode owner, String name) {
        JsonNode json = in.object(owner, name);
        return new ZipkinEndpoint(
                in.text(json, "serviceName"),
                in.text(json, "ipv4"),
                ZipkinEndpoint.address(in.text(json, "ipv6")),
                in.number(json, "port"));
    }
}
