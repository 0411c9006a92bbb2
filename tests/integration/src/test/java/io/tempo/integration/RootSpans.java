package io.tempo.integration;

import com.google.protobuf.ByteString;

import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.Status;
import io.tempo.core.testing.Traces;

import java.nio.charset.StandardCharsets;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/** Builds traces that have only a server span. Thread-safe. */
public final class RootSpans {

    private RootSpans() {}

    /**
     * Returns an OTLP request with a trace for each Unix second from {@code start} to before {@code
     * end}.
     */
    public static byte[] request(
            String service, String route, long start, long end, Status.StatusCode status) {
        ExportTraceServiceRequest.Builder request = ExportTraceServiceRequest.newBuilder();
        ResourceSpans.Builder resource = request.addResourceSpansBuilder();
        resource.getResourceBuilder().addAttributes(Traces.attribute("service.name", service));
        resource.addScopeSpansBuilder();
        for (long second = start; second < end; second++) {
            ByteString traceId = Traces.hex(traceId(service, route, second));
            long nanos = TimeUnit.SECONDS.toNanos(second);
            resource.getScopeSpansBuilder(0)
                    .addSpansBuilder()
                    .setTraceId(traceId)
                    .setSpanId(traceId.substring(8))
                    .setName(route)
                    .setKind(Span.SpanKind.SPAN_KIND_SERVER)
                    .setStatus(Status.newBuilder().setCode(status))
                    .setStartTimeUnixNano(nanos)
                    .setEndTimeUnixNano(nanos + 5_000_000);
        }
        return request.build().toByteArray();
    }

    /** Returns the id of one of these traces, in hex. */
    public static String traceId(String service, String route, long second) {
        byte[] name = (service + route + second).getBytes(StandardCharsets.UTF_8);
        return UUID.nameUUIDFromBytes(name).toString().replace("-", "");
    }
}
