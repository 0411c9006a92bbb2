package io.tempo.metricsgen.processor;

import com.google.protobuf.ByteString;

import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.opentelemetry.proto.common.v1.AnyValue;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.Status;
import io.tempo.core.otlp.OtlpException;
import io.tempo.core.otlp.OtlpScanner;
import io.tempo.core.otlp.SpanBatch;
import io.tempo.core.testing.Traces;

import java.nio.ByteBuffer;
import java.util.function.UnaryOperator;

/** A request as applications send it: resources, and the spans of each. */
public final class SentSpans {

    /** When all spans end, unless they say otherwise; unix milliseconds. */
    public static final long NOW = 1_700_000_000_000L;

    private final ExportTraceServiceRequest.Builder request =
            ExportTraceServiceRequest.newBuilder();
    private ScopeSpans.Builder scope;
    private long trace = 1;
    private long now = NOW;

    /** Begins a resource, whose attributes are names and values in turn. */
    public SentSpans resource(Object... attributes) {
        ResourceSpans.Builder resource = request.addResourceSpansBuilder();
        for (int i = 0; i < attributes.length; i += 2) {
            resource.getResourceBuilder()
                    .addAttributes(attribute((String) attributes[i], attributes[i + 1]));
        }
        scope = resource.addScopeSpansBuilder();
        return this;
    }

    /** Begins the resource of a service. */
    public SentSpans service(String name) {
        return resource("service.name", name);
    }

    /** Spans end then from now on; unix milliseconds. */
    public SentSpans at(long millis) {
        now = millis;
        return this;
    }

    /** Spans are of this trace from now on. */
    public SentSpans trace(long id) {
        trace = id;
        return this;
    }

    /**
     * Adds a span.
     *
     * @param parent 0 for none
     * @param more sets its other fields
     */
    public SentSpans span(
            Span.SpanKind kind,
            long id,
            long parent,
            String name,
            double seconds,
            UnaryOperator<Span.Builder> more) {
        long end = now * 1_000_000;
        Span.Builder span =
                Span.newBuilder()
                        .setTraceId(traceId(trace))
                        .setSpanId(Traces.spanId(id))
                        .setParentSpanId(parent == 0 ? ByteString.EMPTY : Traces.spanId(parent))
                        .setKind(kind)
                        .setName(name)
                        .setStartTimeUnixNano(end - Math.round(seconds * 1e9))
                        .setEndTimeUnixNano(end);
        scope.addSpans(more.apply(span));
        return this;
    }

    public SentSpans span(Span.SpanKind kind, long id, long parent, String name, double seconds) {
        return span(kind, id, parent, name, seconds, span -> span);
    }

    public static ByteString traceId(long low) {
        return ByteString.copyFrom(new byte[8])
                .concat(ByteString.copyFrom(ByteBuffer.allocate(8).putLong(low).array()));
    }

    public static Span.Builder failed(Span.Builder span) {
        return span.setStatus(Status.newBuilder().setCode(Status.StatusCode.STATUS_CODE_ERROR));
    }

    public static UnaryOperator<Span.Builder> with(String attribute, Object value) {
        return span -> span.addAttributes(attribute(attribute, value));
    }

    public static KeyValue attribute(String key, Object value) {
        AnyValue.Builder any = AnyValue.newBuilder();
        switch (value) {
            case Double number -> any.setDoubleValue(number);
            case Boolean yes -> any.setBoolValue(yes);
            case Number number -> any.setIntValue(number.longValue());
            default -> any.setStringValue((String) value);
        }
        return KeyValue.newBuilder().setKey(key).setValue(any).build();
    }

    public ExportTraceServiceRequest request() {
        return request.build();
    }

    public SpanBatch batch() {
        return scan(request());
    }

    public static SpanBatch scan(ExportTraceServiceRequest request) {
        try {
            return OtlpScanner.scan(request.toByteArray());
        } catch (OtlpException e) {
            throw new AssertionError(e);
        }
    }
}
