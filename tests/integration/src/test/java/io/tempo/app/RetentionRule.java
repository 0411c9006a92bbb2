package io.tempo.app;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;

import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.opentelemetry.proto.common.v1.AnyValue;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.Traces;
import io.tempo.integration.PinnedTraces;
import io.tempo.integration.RootSpans;
import io.tempo.integration.TempoClient;

import java.io.IOException;
import java.time.Instant;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * A {@code trace_retention} rule with {@code sum}, and traces on both sides of its threshold. For
 * one thread.
 */
final class RetentionRule {

    /** An item of {@code trace_retention}. */
    static final String YAML =
            "{query: '{ name = \"charge\" } | sum(span.amount) > 100', retention: 1m}";

    private static final Set<Payment> KEPT =
            EnumSet.of(Payment.SMALL_INTS, Payment.SMALL_MIXED, Payment.PINNED);

    /** A trace with a span for each amount. */
    private enum Payment {
        SMALL_INTS(50, 50),
        SMALL_MIXED(50, 49.5),
        LARGE_INTS(60, 60),
        /** It leaves its block together with {@link #LARGE_INTS}. */
        PINNED(70, 70),
        /** Up to 0.11, the rule did not match this one. */
        LARGE_MIXED(60, 60.5);

        @SuppressWarnings("ImmutableEnumChecker") // List.of is unmodifiable
        final List<Number> amounts;

        Payment(Number... amounts) {
            this.amounts = List.of(amounts);
        }

        String traceId() {
            return RootSpans.traceId("payments", name(), 0);
        }
    }

    private final TempoClient frontend;
    private final Set<Payment> expired = EnumSet.noneOf(Payment.class);

    /** Sends the traces, which are already older than the rule's retention. */
    RetentionRule(TempoClient frontend, Consumer<byte[]> sender) {
        this.frontend = frontend;
        long nanos = TimeUnit.SECONDS.toNanos(Instant.now().getEpochSecond() - 120);
        ScopeSpans.Builder spans = ScopeSpans.newBuilder();
        for (Payment payment : Payment.values()) {
            ByteString traceId = Traces.hex(payment.traceId());
            for (Number amount : payment.amounts) {
                spans.addSpansBuilder()
                        .setTraceId(traceId)
                        .setSpanId(Traces.spanId(spans.getSpansCount()))
                        .setName("charge")
                        .setStartTimeUnixNano(nanos)
                        .setEndTimeUnixNano(nanos + 1_000_000)
                        .addAttributesBuilder()
                        .setKey("amount")
                        .setValue(valueOf(amount));
            }
        }
        ResourceSpans.Builder resource = ResourceSpans.newBuilder().addScopeSpans(spans);
        resource.getResourceBuilder().addAttributes(Traces.attribute("service.name", "payments"));
        sender.accept(
                ExportTraceServiceRequest.newBuilder()
                        .addResourceSpans(resource)
                        .build()
                        .toByteArray());
    }

    private static AnyValue.Builder valueOf(Number amount) {
        return amount instanceof Double fraction
                ? AnyValue.newBuilder().setDoubleValue(fraction)
                : AnyValue.newBuilder().setIntValue(amount.longValue());
    }

    /** Pins one trace once all are found, as they are until the rule is first applied. */
    void pinAfterArrival() throws IOException, InterruptedException {
        Eventually.until("the rule's traces have arrived", () -> missing().isEmpty());
        assertThat(PinnedTraces.pin(frontend, Payment.PINNED.traceId(), "").statusCode())
                .isEqualTo(200);
    }

    /** Checks that no other trace is lost, and that no expired one is back; returns their names. */
    String check() throws IOException, InterruptedException {
        Set<Payment> missing = missing();
        assertThat(missing).as("expired traces").doesNotContainAnyElementsOf(KEPT);
        assertThat(missing).as("expired traces").containsAll(expired);
        expired.addAll(missing);
        return expired.toString();
    }

    /** Waits for the trace that every version drops. The test's timeout ends a wait in vain. */
    void awaitFirstExpired() throws IOException, InterruptedException {
        await(Payment.LARGE_INTS);
    }

    /** Waits for the trace that a block may still have after an earlier version rewrote it. */
    void awaitAllExpired() throws IOException, InterruptedException {
        await(Payment.LARGE_MIXED);
    }

    private void await(Payment payment) throws IOException, InterruptedException {
        for (check(); !expired.contains(payment); check()) {
            Thread.sleep(2_000);
        }
    }

    private Set<Payment> missing() throws IOException, InterruptedException {
        Set<Payment> missing = EnumSet.noneOf(Payment.class);
        for (Payment payment : Payment.values()) {
            int status = frontend.get("/api/traces/" + payment.traceId()).statusCode();
            assertThat(status).as("lookup of %s", payment).isIn(200, 404);
            if (status == 404) {
                missing.add(payment);
            }
        }
        return missing;
    }
}
