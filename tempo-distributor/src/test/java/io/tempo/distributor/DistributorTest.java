package io.tempo.distributor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.Status;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.ingest.PushResult;
import io.tempo.core.model.TenantId;
import io.tempo.core.otlp.TruncationMarks;
import io.tempo.core.server.RequestException;
import io.tempo.core.testing.Traces;
import io.tempo.distributor.format.FlatSpan;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.io.ByteArrayOutputStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;

/** The distributor's counts and log lines for spans that it truncates or refuses. */
class DistributorTest {

    private static final TenantId TENANT = new TenantId("distributor-test");

    private final RecordingSink sink = new RecordingSink();
    private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
    private final Logger logger = Logger.getLogger("io.tempo.distributor");
    private final List<String> log = new ArrayList<>();
    private final Handler handler =
            new Handler() {
                @Override
                public void publish(LogRecord line) {
                    if (line.getMessage().contains(TENANT.value())) {
                        log.add(line.getMessage());
                    }
                }

                @Override
                public void flush() {}

                @Override
                public void close() {}
            };
    private final Logger debugging = Logger.getLogger(SpanDebugging.class.getName());
    private final Logger warnings = Logger.getLogger(Distributor.class.getName());

    private Distributor distributor = distributor("{}");

    @BeforeEach
    void listen() {
        debugging.setLevel(Level.INFO);
        warnings.setLevel(Level.INFO);
        logger.addHandler(handler);
    }

    @AfterEach
    void stopListening() {
        logger.removeHandler(handler);
    }

    private Distributor distributor(String options) {
        return new Distributor(
                sink,
                tenant -> new IngestionLimits(1 << 30, 1 << 30, true, 100, 1),
                ConfigLoader.fromYaml("distributor: " + options).distributor(),
                registry);
    }

    private static byte[] request(String service, Span... spans) {
        ExportTraceServiceRequest.Builder request =
                Requests.of(ScopeSpans.newBuilder().addAllSpans(List.of(spans))).toBuilder();
        request.getResourceSpansBuilder(0)
                .getResourceBuilder()
                .setAttributes(0, Traces.attribute("service.name", service));
        return request.build().toByteArray();
    }

    private Receipt ingest(byte[]... requests) throws RequestException {
        ByteArrayOutputStream joined = new ByteArrayOutputStream();
        List.of(requests).forEach(joined::writeBytes);
        return distributor.ingest(
                TENANT,
                new WireFormat.OtlpRequest(joined.toByteArray(), joined.size()),
                distributor.transport("otlp", "http"));
    }

    private List<String> counts() {
        List<String> counts = new ArrayList<>();
        for (JsonNode service : distributor.status().path("services")) {
            counts.add(
                    "%s %s %s %s"
                            .formatted(
                                    service.path("service").asText(),
                                    service.path("receivedSpans"),
                                    service.path("refusedSpans"),
                                    service.path("truncatedAttributes")));
        }
        return counts;
    }

    @Test
    void aTruncatedAttributeIsMarkedCountedAndLoggedOnce() throws Exception {
        Span prompt =
                Requests.span(16, 1).toBuilder()
                        .addAttributes(Traces.attribute("prompt", "x".repeat(101)))
                        .build();
        for (int i = 0; i < 3; i++) {
            assertThat(ingest(request("a", Requests.span(16, 2)), request("b", prompt)))
                    .isEqualTo(Receipt.TRUNCATED);
        }
        assertThat(FlatSpan.of(sink.pushes.getFirst().batch()).getLast().attributes())
                .containsEntry("prompt", "x".repeat(100))
                .containsEntry(TruncationMarks.ATTRIBUTES, List.of("prompt"));
        assertThat(
                        registry.get("tempo_distributor_attributes_truncated_total")
                                .tag("scope", "span")
                                .counter()
                                .count())
                .isEqualTo(3);
        assertThat(counts()).containsExactly("a 3 0 0", "b 3 0 3");
        assertThat(log)
                .singleElement()
                .asString()
                .contains(
                        "prompt of service b",
                        "from 101 to 100 bytes",
                        "distributor.max_attribute_bytes");
    }

    @Test
    void aGracePeriodDiscardsSpansOfTheFutureAndWithANegativeDuration() throws Exception {
        distributor =
                new Distributor(
                        sink,
                        _ ->
                                new IngestionLimits(
                                        1 << 30, 1 << 30, true, 100, 1, Duration.ofHours(1)),
                        ConfigLoader.fromYaml("").distributor(),
                        registry);
        Span inTime = spanBetween(1, 30, 31);
        Span endsLate = spanBetween(2, 0, 120);
        Span reversed = spanBetween(3, 0, -1);

        assertThat(ingest(request("a", inTime, endsLate, reversed)).rejectedSpans()).isEqualTo(2);
        assertThat(ingest(request("a", endsLate)).rejectedSpans()).isOne();

        assertThat(sink.pushes).singleElement().matches(push -> push.batch().spanCount() == 1);
        Map.of("too_far_in_future", 2.0, "invalid_duration", 1.0)
                .forEach((reason, spans) ->
                        assertThat(
                                        registry.get("tempo_discarded_spans_total")
                                                .tag("reason", reason)
                                                .counter()
                                                .count())
                                .isEqualTo(spans));
        assertThat(
                        registry.get("tempo_distributor_push_duration_seconds")
                                .tag("tenant", TENANT.value())
                                .timer()
                                .count())
                .isEqualTo(2);
    }

    /** A span whose times are so many minutes from now. */
    private static Span spanBetween(int id, long start, long end) {
        long now = System.currentTimeMillis() * 1_000_000;
        return Requests.span(16, id).toBuilder()
                .setStartTimeUnixNano(now + Duration.ofMinutes(start).toNanos())
                .setEndTimeUnixNano(now + Duration.ofMinutes(end).toNanos())
                .build();
    }

    @Test
    void refusedSpansCountForTheirServices() throws Exception {
        distributor = distributor("{log_discarded_spans: {enabled: true}}");
        BitSet second = new BitSet();
        second.set(1);
        sink.answer =
                new PushResult(
                        List.of(
                                new PushResult.Refusal(
                                        "trace_too_large", 1, "see max_bytes_per_trace", second)));
        ingest(
                request("a", Requests.span(16, 1)),
                request("b", Requests.span(16, 2)),
                request("c", Requests.span(16, 0)));
        assertThat(counts()).containsExactly("a 1 0 0", "b 1 1 0", "c 1 1 0");
        assertThat(log)
                .anyMatch(line -> line.matches("discarded 1 spans .* see max_bytes_per_trace.*"));
        assertThat(log)
                .filteredOn(line -> line.startsWith("discarded span"))
                .singleElement()
                .asString()
                .contains("trace_too_large", "spanid=0000000000000002");

        sink.full = true;
        assertThatThrownBy(() -> ingest(request("a", Requests.span(16, 1))))
                .isInstanceOf(RequestException.class);
        assertThat(distributor.status().path("refusedSpans").asInt()).isEqualTo(3);
        assertThat(distributor.status().at("/services/0/lastRefusal").asText())
                .isEqualTo("nothing fits");
    }

    @Test
    void theNumberOfServicesIsBounded() throws Exception {
        int services = 2 * ServiceSpanCounts.MAX_SERVICES;
        for (int i = 0; i < services; i++) {
            ingest(request("service " + i, Requests.span(16, 1)));
        }
        assertThat(counts()).hasSize(ServiceSpanCounts.MAX_SERVICES);
        assertThat(distributor.status().path("receivedSpans").asInt()).isEqualTo(services);
    }

    @Test
    void receivedSpansAreLoggedAndCountedOnRequest() throws Exception {
        distributor =
                distributor(
                        """
                        {log_received_spans: {enabled: true, include_all_attributes: true, filter_by_status_error: true},
                          metric_received_spans: {enabled: true, root_only: true}}
                        """);
        Span.Builder failed = Requests.span(16, 2).toBuilder().setParentSpanId(Traces.spanId(1));
        failed.addAttributes(Traces.attribute("card", "expired"))
                .getStatusBuilder()
                .setCode(Status.StatusCode.STATUS_CODE_ERROR);
        ingest(request("shop", Requests.span(16, 1), failed.build()));
        assertThat(log)
                .singleElement()
                .asString()
                .contains("received span", "spanid=0000000000000002", "expired", "shop");
        assertThat(
                        registry.get("tempo_distributor_debug_spans_received_total")
                                .tags("service", "shop", "name", "work")
                                .counter()
                                .count())
                .isEqualTo(1);
    }
}
