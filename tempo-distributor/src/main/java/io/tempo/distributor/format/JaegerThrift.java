package io.tempo.distributor.format;

import com.google.common.base.Ascii;
import com.google.protobuf.ByteString;

import io.opentelemetry.proto.common.v1.AnyValue;
import io.tempo.core.server.RequestException;

/**
 * Decodes Jaeger's Thrift messages ({@code jaeger.thrift} and {@code agent.thrift} of jaeger-idl).
 */
public enum JaegerThrift implements SpanDecoder {

    /** A bare {@code Batch} in the binary protocol, as it is posted over HTTP. */
    BATCH,

    /** A call of {@code emitBatch} in the compact protocol, as a datagram has it. */
    COMPACT_DATAGRAM,

    /** A call of {@code emitBatch} in the binary protocol. */
    BINARY_DATAGRAM;

    @Override
    public void decode(byte[] body, int length, OtlpAssembler out) throws RequestException {
        ThriftFieldReader in =
                new ThriftFieldReader("Jaeger Thrift", body, length, this == COMPACT_DATAGRAM);
        if (this == BATCH) {
            batch(in, out);
        } else {
            emitBatch(in, out);
        }
        in.end();
    }

    private static void emitBatch(ThriftFieldReader in, OtlpAssembler out) throws RequestException {
        String method = in.call();
        if (!method.equals("emitBatch")) {
            throw in.malformed(
                    "expected a call of emitBatch, got " + Ascii.truncate(method, 40, "…"));
        }
        in.enter("emitBatch", 1);
        while (in.next()) {
            if (in.field() == 1) {
                batch(in.struct(), out);
            } else {
                in.skip();
            }
        }
    }

    private static void batch(ThriftFieldReader in, OtlpAssembler out) throws RequestException {
        OtlpAssembler.Group process = out.group();
        in.enter("Batch", 1, 2);
        while (in.next()) {
            switch (in.field()) {
                case 1 -> process.resource(process(in.struct()));
                case 2 -> {
                    for (int n = in.list(); n > 0; n--) {
                        JaegerSpan span = span(in);
                        if (in.endSpan(out)) {
                            span.addTo(process);
                        }
                    }
                }
                default -> in.skip();
            }
        }
    }

    private static Tags process(ThriftFieldReader in) throws RequestException {
        String service = "";
        Tags tags = new Tags();
        in.enter("Process", 1);
        while (in.next()) {
            switch (in.field()) {
                case 1 -> service = in.text();
                case 2 -> tags(in, tags);
                default -> in.skip();
            }
        }
        return JaegerSpan.resource(service, tags);
    }

    private static JaegerSpan span(ThriftFieldReader in) throws RequestException {
        JaegerSpan jaeger = new JaegerSpan();
        long low = 0;
        long high = 0;
        long start = 0;
        long duration = 0;
        in.beginSpan();
        in.enter("Span", 1, 2, 3, 4, 5, 7, 8, 9);
        while (in.next()) {
            switch (in.field()) {
                case 1 -> low = in.i64();
                case 2 -> high = in.i64();
                case 3 -> jaeger.span.setSpanId(OtlpIds.span(in.i64()));
                case 4 -> jaeger.span.setParentSpanId(OtlpIds.span(in.i64()));
                case 5 -> jaeger.span.setName(in.text());
                case 6 -> {
                    for (int n = in.list(); n > 0; n--) {
                        jaeger.references.add(reference(in));
                    }
                }
                case 8 -> start = in.nanos(in.i64());
                case 9 -> duration = in.nanos(in.i64());
                case 10 -> tags(in, jaeger.tags);
                case 11 -> {
                    for (int n = in.list(); n > 0; n--) {
                        log(in, jaeger);
                    }
                }
                default -> in.skip();
            }
        }
        jaeger.span.setTraceId(OtlpIds.trace(high, low));
        jaeger.times(start, duration);
        return jaeger;
    }

    private static JaegerSpan.Reference reference(ThriftFieldReader in) throws RequestException {
        int type = 0;
        long low = 0;
        long high = 0;
        long span = 0;
        in.enter("SpanRef", 1, 2, 3, 4);
        while (in.next()) {
            switch (in.field()) {
                case 1 -> type = in.i32();
                case 2 -> low = in.i64();
                case 3 -> high = in.i64();
                case 4 -> span = in.i64();
                default -> in.skip();
            }
        }
        return new JaegerSpan.Reference(OtlpIds.trace(high, low), OtlpIds.span(span), type == 0);
    }

    private static void log(ThriftFieldReader in, JaegerSpan span) throws RequestException {
        long time = 0;
        Tags fields = new Tags();
        in.enter("Log", 1, 2);
        while (in.next()) {
            switch (in.field()) {
                case 1 -> time = in.nanos(in.i64());
                case 2 -> tags(in, fields);
                default -> in.skip();
            }
        }
        span.log(time, fields);
    }

    private static void tags(ThriftFieldReader in, Tags tags) throws RequestException {
        for (int n = in.list(); n > 0; n--) {
            String key = "";
            int type = 0;
            String text = "";
            double decimal = 0;
            boolean truth = false;
            long integer = 0;
            ByteString bytes = ByteString.EMPTY;
            in.enter("Tag", 1, 2);
            while (in.next()) {
                switch (in.field()) {
                    case 1 -> key = in.text();
                    case 2 -> type = in.i32();
                    case 3 -> text = in.text();
                    case 4 -> decimal = in.float64();
                    case 5 -> truth = in.bool();
                    case 6 -> integer = in.i64();
                    case 7 -> bytes = in.bytes();
                    default -> in.skip();
                }
            }
            AnyValue value =
                    switch (type) {
                        case 0 -> Tags.value(text);
                        case 1 -> Tags.value(decimal);
                        case 2 -> Tags.value(truth);
                        case 3 -> Tags.value(integer);
                        case 4 -> Tags.value(bytes);
                        default -> throw in.malformed("expected tag type 0 to 4, got " + type);
                    };
            tags.put(key, value);
        }
    }
}
