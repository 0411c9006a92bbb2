package io.tempo.lifecycle;

import static io.tempo.core.testing.Traces.attribute;
import static io.tempo.core.testing.Traces.hex;
import static io.tempo.core.testing.Traces.spanId;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toList;

import io.opentelemetry.proto.logs.v1.LogRecord;
import io.opentelemetry.proto.logs.v1.LogsData;
import io.opentelemetry.proto.logs.v1.SeverityNumber;
import io.opentelemetry.proto.resource.v1.Resource;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.Status;
import io.opentelemetry.proto.trace.v1.TracesData;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.TreeMap;

/** Encodes the spans of the model as OTLP export requests. */
final class Otlp {

    private static final long DURATION_NANOS = 5_000_000;

    private Otlp() {}

    static byte[] traces(List<ModelSpan> spans) {
        TracesData.Builder request = TracesData.newBuilder();
        spans.stream()
                .collect(groupingBy(span -> span.service, TreeMap::new, toList()))
                .forEach((service, own) -> {
                    ScopeSpans.Builder scope =
                            request.addResourceSpansBuilder()
                                    .setResource(resource(service))
                                    .addScopeSpansBuilder();
                    own.forEach(span -> scope.addSpans(span(span)));
                });
        return request.build().toByteArray();
    }

    static byte[] logs(List<ModelSpan> records) {
        LogsData.Builder request = LogsData.newBuilder();
        for (ModelSpan record : records) {
            request.addResourceLogsBuilder()
                    .setResource(resource(record.service))
                    .addScopeLogsBuilder()
                    .addLogRecords(
                            LogRecord.newBuilder()
                                    .setTraceId(hex(record.trace.id))
                                    .setSpanId(spanId(record.parent.id))
                                    .setTimeUnixNano(nanos(record.start))
                                    .setSeverityNumber(SeverityNumber.SEVERITY_NUMBER_ERROR)
                                    .addAttributes(attribute("exception.type", "NoAccount"))
                                    .addAttributes(attribute("exception.message", record.value)));
        }
        return request.build().toByteArray();
    }

    private static Resource resource(String service) {
        return Resource.newBuilder().addAttributes(attribute("service.name", service)).build();
    }

    private static Span span(ModelSpan span) {
        Span.Builder encoded =
                Span.newBuilder()
                        .setTraceId(hex(span.trace.id))
                        .setSpanId(spanId(span.id))
                        .setName(span.name)
                        .setKind(Span.SpanKind.SPAN_KIND_SERVER)
                        .setStartTimeUnixNano(nanos(span.start))
                        .setEndTimeUnixNano(nanos(span.start) + DURATION_NANOS)
                        .addAttributes(attribute("value", span.value));
        if (span.parent != null) {
            encoded.setParentSpanId(spanId(span.parent.id));
        }
        if (span.isError) {
            // The message takes the value into the rows of the diagnosis.
            encoded.setStatus(
                    Status.newBuilder()
                            .setCode(Status.StatusCode.STATUS_CODE_ERROR)
                            .setMessage("no item " + span.value));
        }
        span.attributes.forEach((key, text) -> encoded.addAttributes(attribute(key, text)));
        return encoded.build();
    }

    private static long nanos(Instant time) {
        return Instant.EPOCH.until(time, ChronoUnit.NANOS);
    }
}
