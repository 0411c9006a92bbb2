package io.tempo.app.demo;

import com.google.protobuf.ByteString;

import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.opentelemetry.proto.common.v1.AnyValue;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.Span.SpanKind;
import io.opentelemetry.proto.trace.v1.Status;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Consumer;

/** Records spans on a simulated clock, as an SDK would. Not thread-safe. */
final class DemoSpanRecorder {

    private final Random random;
    private final Map<String, String> versions = new HashMap<>();
    private final Map<Pod, List<Span>> finished = new LinkedHashMap<>();

    /** Each version of a service runs in one pod. */
    private record Pod(String service, String version) {

        String name() {
            return "%s-%08x-x2kqp".formatted(service, (service + version).hashCode() * 0x9e3779b1);
        }
    }

    DemoSpanRecorder(Random random) {
        this.random = random;
    }

    /** Sets the version of a service for the spans that are recorded from now on. */
    void useVersion(String service, String version) {
        versions.put(service, version);
    }

    /** Records a trace. */
    void trace(String service, String name, long startNanos, Consumer<Operation> body) {
        new Operation(
                        service,
                        SpanKind.SPAN_KIND_SERVER,
                        name,
                        id(16),
                        ByteString.EMPTY,
                        startNanos)
                .run(body);
    }

    /** Removes and returns the spans that were recorded since the last call. */
    ExportTraceServiceRequest export() {
        ExportTraceServiceRequest.Builder request = ExportTraceServiceRequest.newBuilder();
        finished.forEach((pod, spans) -> {
            ResourceSpans.Builder resource = request.addResourceSpansBuilder();
            resource.getResourceBuilder()
                    .addAttributes(attribute("service.name", pod.service()))
                    .addAttributes(attribute("service.version", pod.version()))
                    .addAttributes(attribute("deployment.environment.name", "demo"))
                    .addAttributes(attribute("k8s.pod.name", pod.name()));
            resource.addScopeSpansBuilder()
                    .addAllSpans(spans)
                    .getScopeBuilder()
                    .setName("demo-shop");
        });
        finished.clear();
        return request.build();
    }

    /** A span in progress. Its children run one after the other and advance its clock. */
    final class Operation {

        private final String service;
        private final Span.Builder span = Span.newBuilder();
        private long nowNanos;

        private Operation(
                String service,
                SpanKind kind,
                String name,
                ByteString traceId,
                ByteString parent,
                long startNanos) {
            this.service = service;
            nowNanos = startNanos;
            span.setTraceId(traceId)
                    .setSpanId(id(8))
                    .setParentSpanId(parent)
                    .setKind(kind)
                    .setName(name)
                    .setStartTimeUnixNano(startNanos);
        }

        private Operation run(Consumer<Operation> body) {
            body.accept(this);
            Pod pod = new Pod(service, versions.getOrDefault(service, "2.4." + service.length()));
            finished.computeIfAbsent(pod, _ -> new ArrayList<>())
                    .add(span.setEndTimeUnixNano(nowNanos).build());
            return this;
        }

        /** Runs a child span of the same service; false if it failed. */
        boolean child(SpanKind kind, String name, Consumer<Operation> body) {
            return child(service, kind, name, body);
        }

        /** Runs a child span and waits for it; false if it failed. */
        boolean child(String other, SpanKind kind, String name, Consumer<Operation> body) {
            work(0.3);
            Operation child = fork(other, kind, name, body);
            nowNanos = child.nowNanos;
            work(0.3);
            return !child.span.hasStatus();
        }

        /** Runs a child span without waiting for it. */
        Operation fork(String other, SpanKind kind, String name, Consumer<Operation> body) {
            return new Operation(other, kind, name, span.getTraceId(), span.getSpanId(), nowNanos)
                    .run(body);
        }

        /** Waits for a child from {@link #fork}. */
        void join(Operation child) {
            nowNanos = Math.max(nowNanos, child.nowNanos);
        }

        /** Advances the span's clock by a log-normally distributed time with this median. */
        Operation work(double millis) {
            return exactly(millis * Math.exp(0.35 * random.nextGaussian()));
        }

        Operation exactly(double millis) {
            nowNanos += (long) (millis * 1e6);
            return this;
        }

        /** Adds an attribute: a number if the value is an {@link Integer}, else text. */
        Operation with(String key, Object value) {
            span.addAttributes(attribute(key, value));
            return this;
        }

        Operation event(String name) {
            span.addEventsBuilder().setName(name).setTimeUnixNano(nowNanos);
            return this;
        }

        void fail(String message) {
            span.getStatusBuilder()
                    .setCode(Status.StatusCode.STATUS_CODE_ERROR)
                    .setMessage(message);
        }

        void exception(String type, String message, String frames) {
            fail(message);
            span.addEventsBuilder()
                    .setName("exception")
                    .setTimeUnixNano(nowNanos)
                    .addAttributes(attribute("exception.type", type))
                    .addAttributes(attribute("exception.message", message))
                    .addAttributes(
                            attribute(
                                    "exception.stacktrace", type + ": " + message + "\n" + frames));
            with("error.type", type);
        }
    }

    private static KeyValue attribute(String key, Object value) {
        AnyValue.Builder any = AnyValue.newBuilder();
        return KeyValue.newBuilder()
                .setKey(key)
                .setValue(
                        value instanceof Integer number
                                ? any.setIntValue(number)
                                : any.setStringValue(value.toString()))
                .build();
    }

    private ByteString id(int length) {
        byte[] id = new byte[length];
        random.nextBytes(id);
        return ByteString.copyFrom(id);
    }
}
