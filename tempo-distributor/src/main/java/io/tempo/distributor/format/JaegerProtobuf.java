package io.tempo.distributor.format;

import com.google.protobuf.ByteString;

import io.opentelemetry.proto.common.v1.AnyValue;
import io.tempo.core.server.RequestException;

import java.util.concurrent.TimeUnit;

/**
 * Decodes Jaeger's protobuf messages ({@code model.proto} and {@code collector.proto} of
 * jaeger-idl).
 */
public enum JaegerProtobuf implements SpanDecoder {

    /** A {@code PostSpansRequest}, as gRPC carries it. */
    REQUEST,

    /** A single {@code Span} with its process, as Jaeger's collector writes it to Kafka. */
    SPAN;

    private static final String FORMAT = "Jaeger protobuf";

    @Override
    public void decode(byte[] body, int length, OtlpAssembler out) throws RequestException {
        if (this == SPAN) {
            span(new ProtobufFieldReader(FORMAT, "Span", body, length), out.group(), out);
            return;
        }
        ProtobufFieldReader in = new ProtobufFieldReader(FORMAT, "PostSpansRequest", body, length);
        while (in.next()) {
            if (in.field() == 1) {
                batch(in, out);
            } else {
                in.skip();
            }
        }
    }

    private static void batch(ProtobufFieldReader in, OtlpAssembler out) throws RequestException {
        OtlpAssembler.Group process = out.group();
        in.enter("Batch");
        while (in.next()) {
            switch (in.field()) {
                case 1 -> {
                    in.enter("Span");
                    span(in, process, out);
                }
                case 2 -> process.resource(process(in));
                default -> in.skip();
            }
        }
    }

    private static Tags process(ProtobufFieldReader in) throws RequestException {
        String service = "";
        Tags tags = new Tags();
        in.enter("Process");
        while (in.next()) {
            switch (in.field()) {
                case 1 -> service = in.text();
                case 2 -> tag(in, tags);
                default -> in.skip();
            }
        }
        return JaegerSpan.resource(service, tags);
    }

    private static void span(ProtobufFieldReader in, OtlpAssembler.Group ofBatch, OtlpAssembler out)
            throws RequestException {
        JaegerSpan jaeger = new JaegerSpan();
        OtlpAssembler.Group process = ofBatch;
        long start = 0;
        long duration = 0;
        in.beginSpan();
        while (in.next()) {
            switch (in.field()) {
                case 1 -> jaeger.span.setTraceId(OtlpIds.padded(in.bytes()));
                case 2 -> jaeger.span.setSpanId(in.bytes());
                case 3 -> jaeger.span.setName(in.text());
                case 4 -> jaeger.references.add(reference(in));
                case 6 -> start = Math.max(0, nanos(in, "Timestamp"));
                case 7 -> duration = nanos(in, "Duration");
                case 8 -> tag(in, jaeger.tags);
                case 9 -> log(in, jaeger);
                case 10 -> process = out.group(process(in));
                default -> in.skip();
            }
        }
        jaeger.times(start, duration);
        jaeger.addTo(process);
    }

    /** Go clients send an unset time as the year 1, which callers clamp to 0. */
    private static long nanos(ProtobufFieldReader in, String type) throws RequestException {
        long seconds = 0;
        int nanos = 0;
        in.enter(type);
        while (in.next()) {
            switch (in.field()) {
                case 1 -> seconds = in.varint();
                case 2 -> nanos = (int) in.varint();
                default -> in.skip();
            }
        }
        return TimeUnit.SECONDS.toNanos(seconds) + nanos;
    }

    private static JaegerSpan.Reference reference(ProtobufFieldReader in) throws RequestException {
        ByteString trace = ByteString.EMPTY;
        ByteString span = ByteString.EMPTY;
        long type = 0;
        in.enter("SpanRef");
        while (in.next()) {
            switch (in.field()) {
                case 1 -> trace = OtlpIds.padded(in.bytes());
                case 2 -> span = in.bytes();
                case 3 -> type = in.varint();
                default -> in.skip();
            }
        }
        return new JaegerSpan.Reference(trace, span, type == 0);
    }

    private static void log(ProtobufFieldReader in, JaegerSpan span) throws RequestException {
        long time = 0;
        Tags fields = new Tags();
        in.enter("Log");
        while (in.next()) {
            switch (in.field()) {
                case 1 -> time = Math.max(0, nanos(in, "Timestamp"));
                case 2 -> tag(in, fields);
                default -> in.skip();
            }
        }
        span.log(time, fields);
    }

    private static void tag(ProtobufFieldReader in, Tags tags) throws RequestException {
        String key = "";
        int type = 0;
        String text = "";
        boolean truth = false;
        long integer = 0;
        double decimal = 0;
        ByteString bytes = ByteString.EMPTY;
        in.enter("KeyValue");
        while (in.next()) {
            switch (in.field()) {
                case 1 -> key = in.text();
                case 2 -> type = (int) in.varint();
                case 3 -> text = in.text();
                case 4 -> truth = in.varint() != 0;
                case 5 -> integer = in.varint();
                case 6 -> decimal = Double.longBitsToDouble(in.fixed64());
                case 7 -> bytes = in.bytes();
                default -> in.skip();
            }
        }
        // The types are not numbered as in Thrift.
        AnyValue value =
                switch (type) {
                    case 0 -> Tags.value(text);
                    case 1 -> Tags.value(truth);
                    case 2 -> Tags.value(integer);
                    case 3 -> Tags.value(decimal);
                    case 4 -> Tags.value(bytes);
                    default -> throw in.malformed("expected tag type 0 to 4, got " + type);
                };
        tags.put(key, value);
    }
}
