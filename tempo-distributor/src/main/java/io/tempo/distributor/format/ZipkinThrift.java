package io.tempo.distributor.format;

import com.google.common.primitives.Ints;
import com.google.protobuf.ByteString;

import io.opentelemetry.proto.common.v1.AnyValue;
import io.tempo.core.server.RequestException;

import java.nio.ByteBuffer;
import java.util.Base64;

/**
 * Decodes a list of Zipkin v1 spans in Thrift's binary protocol ({@code zipkinCore.thrift} of
 * zipkin-api).
 */
public final class ZipkinThrift implements SpanDecoder {

    @Override
    public void decode(byte[] body, int length, OtlpAssembler out) throws RequestException {
        ThriftFieldReader in = new ThriftFieldReader("Zipkin Thrift", body, length, false);
        for (int n = in.list(); n > 0; n--) {
            ZipkinV1Span span = span(in);
            if (in.endSpan(out)) {
                span.addTo(out);
            }
        }
        in.end();
    }

    private static ZipkinV1Span span(ThriftFieldReader in) throws RequestException {
        ZipkinV1Span zipkin = new ZipkinV1Span();
        long low = 0;
        long high = 0;
        in.beginSpan();
        in.enter("Span");
        while (in.next()) {
            switch (in.field()) {
                case 1 -> low = in.i64();
                case 3 -> zipkin.span.setName(in.text());
                case 4 -> zipkin.span.setSpanId(OtlpIds.span(in.i64()));
                case 5 -> zipkin.span.setParentSpanId(OtlpIds.span(in.i64()));
                case 6 -> {
                    for (int n = in.list(); n > 0; n--) {
                        zipkin.annotations.add(annotation(in));
                    }
                }
                case 8 -> {
                    for (int n = in.list(); n > 0; n--) {
                        zipkin.binaryAnnotations.add(binaryAnnotation(in));
                    }
                }
                case 10 -> zipkin.startNanos = in.nanos(in.i64());
                case 11 -> zipkin.durationNanos = in.nanos(in.i64());
                case 12 -> high = in.i64();
                default -> in.skip();
            }
        }
        zipkin.span.setTraceId(OtlpIds.trace(high, low));
        return zipkin;
    }

    private static ZipkinV1Span.Annotation annotation(ThriftFieldReader in)
            throws RequestException {
        long time = 0;
        String value = "";
        ZipkinEndpoint host = ZipkinEndpoint.NONE;
        in.enter("Annotation");
        while (in.next()) {
            switch (in.field()) {
                case 1 -> time = in.nanos(in.i64());
                case 2 -> value = in.text();
                case 3 -> host = endpoint(in.struct());
                default -> in.skip();
            }
        }
        return new ZipkinV1Span.Annotation(time, value, host);
    }

    private static ZipkinV1Span.BinaryAnnotation binaryAnnotation(ThriftFieldReader in)
            throws RequestException {
        String key = "";
        ByteString value = ByteString.EMPTY;
        int type = 0;
        ZipkinEndpoint host = ZipkinEndpoint.NONE;
        in.enter("BinaryAnnotation");
        while (in.next()) {
            switch (in.field()) {
                case 1 -> key = in.text();
                case 2 -> value = in.bytes();
                case 3 -> type = in.i32();
                case 4 -> host = endpoint(in.struct());
                default -> in.skip();
            }
        }
        return new ZipkinV1Span.BinaryAnnotation(key, value(type, value), host);
    }

    /** Bytes, and numbers of the wrong size, become Base64. */
    private static AnyValue value(int type, ByteString value) {
        ByteBuffer bytes = value.asReadOnlyByteBuffer();
        int size = value.size();
        if (type == 6) {
            return Tags.value(value.toStringUtf8());
        } else if (type == 0 && size == 1) {
            return Tags.value(bytes.get() != 0);
        } else if (type == 2 && size == Short.BYTES) {
            return Tags.value(bytes.getShort());
        } else if (type == 3 && size == Integer.BYTES) {
            return Tags.value(bytes.getInt());
        } else if (type == 4 && size == Long.BYTES) {
            return Tags.value(bytes.getLong());
        } else if (type == 5 && size == Double.BYTES) {
            return Tags.value(bytes.getDouble());
        }
        return Tags.value(Base64.getEncoder().encodeToString(value.toByteArray()));
    }

    private static ZipkinEndpoint endpoint(ThriftFieldReader in) throws RequestException {
        int ipv4 = 0;
        int port = 0;
        String service = "";
        String ipv6 = "";
        in.enter("Endpoint");
        while (in.next()) {
            switch (in.field()) {
                case 1 -> ipv4 = in.i32();
                case 2 -> port = Short.toUnsignedInt(in.i16());
                case 3 -> service = in.text();
                case 4 -> ipv6 = ZipkinEndpoint.address(in.bytes(), in);
                default -> in.skip();
            }
        }
        ByteString address =
                ipv4 == 0 ? ByteString.EMPTY : ByteString.copyFrom(Ints.toByteArray(ipv4));
        return new ZipkinEndpoint(service, ZipkinEndpoint.address(address, in), ipv6, port);
    }
}
