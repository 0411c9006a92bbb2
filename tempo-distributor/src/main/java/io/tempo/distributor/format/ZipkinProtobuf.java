package io.tempo.distributor.format;

import io.opentelemetry.proto.trace.v1.Span;
import io.tempo.core.server.RequestException;

/**
 * Decodes a Zipkin v2 {@code ListOfSpans} in protobuf ({@code zipkin.proto} of zipkin-api).
 *
 * @param parseStringTags whether tags that look like numbers and booleans become such
 */
public record ZipkinProtobuf(boolean parseStringTags) implements SpanDecoder {

    @Override
    public void decode(byte[] body, int length, OtlpAssembler out) throws RequestException {
        ProtobufFieldReader in =
                new ProtobufFieldReader("Zipkin protobuf", "ListOfSpans", body, length);
        while (in.next()) {
            if (in.field() == 1) {
                ZipkinV2Span span = span(in);
                if (in.endSpan(out)) {
                    span.addTo(out, parseStringTags);
                }
            } else {
                in.skip();
            }
        }
    }

    private static ZipkinV2Span span(ProtobufFieldReader in) throws RequestException {
        ZipkinV2Span zipkin = new ZipkinV2Span();
        in.beginSpan();
        in.enter("Span");
        while (in.next()) {
            switch (in.field()) {
                case 1 -> zipkin.span.setTraceId(OtlpIds.padded(in.bytes()));
                case 2 -> zipkin.span.setParentSpanId(in.bytes());
                case 3 -> zipkin.span.setSpanId(in.bytes());
                case 4 -> zipkin.span.setKind(kind((int) in.varint()));
                case 5 -> zipkin.span.setName(in.text());
                case 6 -> zipkin.startNanos = in.nanos(in.fixed64());
                case 7 -> zipkin.durationNanos = in.nanos(in.varint());
                case 8 -> zipkin.local = endpoint(in);
                case 9 -> zipkin.remote = endpoint(in);
                case 10 -> zipkin.span.addEvents(annotation(in));
                case 11 -> tag(in, zipkin);
                case 13 -> zipkin.isShared = in.varint() != 0;
                default -> in.skip();
            }
        }
        return zipkin;
    }

    private static Span.SpanKind kind(int number) {
        return switch (number) {
            case 1 -> Span.SpanKind.SPAN_KIND_CLIENT;
            case 2 -> Span.SpanKind.SPAN_KIND_SERVER;
            case 3 -> Span.SpanKind.SPAN_KIND_PRODUCER;
            case 4 -> Span.SpanKind.SPAN_KIND_CONSUMER;
            default -> Span.SpanKind.SPAN_KIND_UNSPECIFIED;
        };
    }

    private static ZipkinEndpoint endpoint(ProtobufFieldReader in) throws RequestException {
        String service = "";
        String ipv4 = "";
        String ipv6 = "";
        long port = 0;
        in.enter("Endpoint");
        while (in.next()) {
            switch (in.field()) {
                case 1 -> service = in.text();
                case 2 -> ipv4 = ZipkinEndpoint.address(in.bytes(), in);
                case 3 -> ipv6 = ZipkinEndpoint.address(in.bytes(), in);
                case 4 -> port = in.varint();
                default -> in.skip();
            }
        }
        return new ZipkinEndpoint(service, ipv4, ipv6, port);
    }

    private static Span.Event.Builder annotation(ProtobufFieldReader in) throws RequestException {
        long time = 0;
        String value = "";
        in.enter("Annotation");
        while (in.next()) {
            switch (in.field()) {
                case 1 -> time = in.nanos(in.fixed64());
                case 2 -> value = in.text();
                default -> in.skip();
            }
        }
        return ZipkinTags.event(time, value);
    }

    private static void tag(ProtobufFieldReader in, ZipkinV2Span zipkin) throws RequestException {
        String key = "";
        String value = "";
        in.enter("TagsEntry");
        while (in.next()) {
            switch (in.field()) {
                case 1 -> key = in.text();
                case 2 -> value = in.text();
                default -> in.skip();
            }
        }
        zipkin.tags.put(key, value);
    }
}
