package io.tempo.app;

import static org.assertj.core.api.Assertions.assertThat;

import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.Status;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.Traces;
import io.tempo.integration.RootSpans;
import io.tempo.integration.TempoClient;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Rules of {@code trace_retention} that match more traces than in 0.13, and traces that only the
 * new version drops. For one thread.
 */
final class ChangedRules {

    /** Items of {@code trace_retention}. */
    static final String YAML =
            "{query: '{ name = \"ping\" && (span.vip || status = error) }', retention: 1m},"
                    + " {query: '{ name = \"get\" && span:outcome = \"refused\" }', retention: 1m}";

    private enum Call {
        /** Without {@code vip}, the condition had no value. */
        FAILED_PING("ping", "timeout", true),
        /** Its outcome was {@code failed}. */
        CACHE_MISS("get", "redis: nil", true),
        FAILED_READ("get", "connection reset", false);

        final String spanName;
        final String error;
        final boolean expires;

        Call(String spanName, String error, boolean expires) {
            this.spanName = spanName;
            this.error = error;
            this.expires = expires;
        }

        String traceId(int batch) {
            return RootSpans.traceId("cache", name(), batch);
        }
    }

    private final TempoClient frontend;
    private final Consumer<byte[]> sender;
    private final Duration delay;
    private final List<String> expired = new ArrayList<>();
    private Instant endOfDelay = Instant.MAX;
    private int batches;

    /** {@code delay} is the servers' {@code bulk_delete_delay}. */
    ChangedRules(TempoClient frontend, Consumer<byte[]> sender, Duration delay) {
        this.frontend = frontend;
        this.sender = sender;
        this.delay = delay;
    }

    /** Sends more traces, which are already older than the rules' retention. */
    void sendNext() {
        long nanos = TimeUnit.SECONDS.toNanos(Instant.now().getEpochSecond() - 120);
        ScopeSpans.Builder spans = ScopeSpans.newBuilder();
        for (Call call : Call.values()) {
            spans.addSpansBuilder()
                    .setTraceId(Traces.hex(call.traceId(batches)))
                    .setSpanId(Traces.spanId(1))
                    .setName(call.spanName)
                    .setKind(Span.SpanKind.SPAN_KIND_CLIENT)
                    .addAttributes(Traces.attribute("db.system", "redis"))
                    .setStartTimeUnixNano(nanos)
                    .setEndTimeUnixNano(nanos + 1_000_000)
                    .getStatusBuilder()
                    .setCode(Status.StatusCode.STATUS_CODE_ERROR)
                    .setMessage(call.error);
        }
        ResourceSpans.Builder resource = ResourceSpans.newBuilder().addScopeSpans(spans);
        resource.getResourceBuilder().addAttributes(Traces.attribute("service.name", "cache"));
        sender.accept(
                ExportTraceServiceRequest.newBuilder()
                        .addResourceSpans(resource)
                        .build()
                        .toByteArray());
        for (Call call : Call.values()) {
            Eventually.until("the trace has arrived", () -> isFound(call.traceId(batches)));
        }
        batches++;
    }

    /** Notes that a backend-scheduler of the new version is about to start. */
    void startDelay() {
        if (endOfDelay.equals(Instant.MAX)) {
            endOfDelay = Instant.now().plus(delay);
        }
    }

    /**
     * Checks that no trace is dropped before the delay has run, that no other one is lost, and that
     * none is back. Returns how many are still to be dropped.
     */
    int check() throws IOException, InterruptedException {
        int left = 0;
        for (int batch = 0; batch < batches; batch++) {
            for (Call call : Call.values()) {
                String id = call.traceId(batch);
                if (isFound(id)) {
                    assertThat(expired).as("%s %d is back", call, batch).doesNotContain(id);
                    left += call.expires ? 1 : 0;
                } else {
                    assertThat(call.expires).as("%s %d may expire", call, batch).isTrue();
                    assertThat(Instant.now()).as("%s %d is gone", call, batch).isAfter(endOfDelay);
                    expired.add(id);
                }
            }
        }
        return left;
    }

    /** Waits until all matching traces are dropped. The test's timeout ends a wait in vain. */
    void awaitExpired() throws IOException, InterruptedException {
        while (check() > 0) {
            Thread.sleep(2_000);
        }
    }

    private boolean isFound(String traceId) throws IOException, InterruptedException {
        int status = frontend.get("/api/traces/" + traceId).statusCode();
        assertThat(status).as("lookup of %s", traceId).isIn(200, 404);
        return status == 200;
    }
}
