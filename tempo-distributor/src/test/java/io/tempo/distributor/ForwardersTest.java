package io.tempo.distributor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.tempo.core.config.ForwarderConfig;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.ingest.IngestBackpressureException;
import io.tempo.core.ingest.PushResult;
import io.tempo.core.model.TenantId;
import io.tempo.core.otlp.OtlpScanner;
import io.tempo.core.otlp.SpanBatch;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.TestCertificates;
import io.tempo.distributor.format.FlatSpan;
import io.tempo.distributor.forward.Forwarders;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.List;

/** Forwarders, with this project's own OTLP receiver as the destination. */
class ForwardersTest {

    private static final TenantId TENANT = new TenantId("team-a");

    private final RecordingSink stored = new RecordingSink();
    private final SimpleMeterRegistry registry = new SimpleMeterRegistry();

    private static List<ForwarderConfig> config(String options) {
        return ConfigLoader.fromYaml(
                        "distributor: {forwarders: [{name: copy, backend: otlpgrpc, "
                                + options
                                + "}]}")
                .distributor()
                .forwarders();
    }

    private Forwarders forwarders(String options, long memoryBytes) throws IOException {
        return new Forwarders(
                config(options),
                tenant -> tenant.equals(TENANT) ? List.of("copy", "undefined") : List.of(),
                stored,
                memoryBytes,
                registry);
    }

    private static SpanBatch batch() throws IOException {
        Span.Builder work = Requests.span(16, 1).toBuilder();
        work.addEventsBuilder().setName("debug");
        work.addEventsBuilder().setName("exception");
        Span.Builder health = Requests.span(16, 2).toBuilder().setName("GET /health");
        return OtlpScanner.scan(
                Requests.of(ScopeSpans.newBuilder().addSpans(work).addSpans(health)).toByteArray());
    }

    private double count(String name) {
        return registry.get(name).counter().count();
    }

    @Test
    void storedSpansOfTheTenantAreFilteredAndSentOverTls(@TempDir Path folder) throws Exception {
        TestCertificates.Pair pair = TestCertificates.make(folder, "collector", "ip:127.0.0.1");
        try (TestReceivers destination =
                        new TestReceivers(
                                """
                                multitenancy_enabled: true
                                distributor: {receivers: {otlp: {protocols: {grpc:
                                  {endpoint: "127.0.0.1:0", tls: {cert_file: '%s', key_file: '%s'}}}}}}
                                """
                                        .formatted(pair.certificate(), pair.key()));
                Forwarders forwarders =
                        forwarders(
                                """
                                otlpgrpc: {endpoints: ["127.0.0.1:%d"], tls: {cert_file: '%s'}},
                                  filter: {traces: {span: ['IsMatch(name, "health")'], spanevent: ['name == "debug"']}}\
                                """
                                        .formatted(
                                                destination.port("otlp.protocols.grpc"),
                                                pair.certificate()),
                                1 << 20)) {
            forwarders.push(new TenantId("other"), batch());
            stored.full = true;
            assertThatThrownBy(() -> forwarders.push(TENANT, batch()))
                    .isInstanceOf(IngestBackpressureException.class);
            stored.full = false;
            forwarders.push(TENANT, batch());
            assertThat(count("tempo_distributor_queue_pushes_total")).isEqualTo(1);
            Eventually.until(
                    "it is sent", () -> count("tempo_distributor_forwarder_sends_total") == 1);
            assertThat(destination.sink.pushes)
                    .extracting(RecordingSink.Push::tenant)
                    .containsExactly(TENANT);
            assertThat(destination.spans()).extracting(FlatSpan::name).containsExactly("work");
            assertThat(destination.spans().getFirst().span().getEventsList())
                    .extracting(Span.Event::getName)
                    .containsExactly("exception");
            assertThat(stored.spans()).isEqualTo(4);
        }
    }

    private static TestReceivers destination() throws IOException {
        return new TestReceivers(
                "distributor: {receivers: {otlp: {protocols: {grpc: {endpoint: '127.0.0.1:0'}}}}}");
    }

    /** Forwards one request, and waits for its outcome. */
    private void forward(TestReceivers destination, SpanBatch batch) throws Exception {
        String options =
                "otlpgrpc: {endpoints: ['127.0.0.1:%d'], tls: {insecure: true}}"
                        .formatted(destination.port("otlp.protocols.grpc"));
        try (Forwarders forwarders = forwarders(options, 16 << 20)) {
            forwarders.push(TENANT, batch);
            Eventually.until(
                    "it is sent", () -> count("tempo_distributor_forwarder_sends_total") == 1);
        }
    }

    @ParameterizedTest
    @CsvSource({"true, 2", "false, 1"})
    void onlyATemporaryRefusalIsRetriedOnce(boolean temporary, int attempts) throws Exception {
        try (TestReceivers destination = destination()) {
            destination.sink.full = true;
            int bytes = temporary ? 1 << 20 : 1;
            destination.limits = new IngestionLimits(bytes, bytes, true, 2048, 1);
            forward(destination, batch());
            assertThat(destination.count("tempo_receiver_refused_spans")).isEqualTo(2 * attempts);
            assertThat(count("tempo_distributor_forwarder_send_failures_total")).isOne();
        }
    }

    @Test
    void spansThatTheDestinationRejectsAreCounted() throws Exception {
        try (TestReceivers destination = destination()) {
            destination.sink.answer =
                    new PushResult(List.of(new PushResult.Refusal("trace_too_large", 1, "")));
            forward(destination, batch());
            assertThat(count("tempo_distributor_forwarder_rejected_spans_total")).isOne();
            assertThat(count("tempo_distributor_forwarder_send_failures_total")).isZero();
        }
    }

    @Test
    void aRequestAboveTheDefaultLimitOfGrpcIsSplit() throws Exception {
        ScopeSpans.Builder spans = ScopeSpans.newBuilder();
        for (int id = 1; id <= 5; id++) {
            spans.addSpans(Requests.span(16, id).toBuilder().setName("x".repeat(1 << 20)));
        }
        try (TestReceivers destination = destination()) {
            forward(destination, OtlpScanner.scan(Requests.of(spans).toByteArray()));
            assertThat(destination.sink.pushes)
                    .extracting(push -> push.batch().spanCount())
                    .containsExactlyInAnyOrder(2, 3);
        }
    }

    @ParameterizedTest
    @CsvSource({"1000000, 102", "1000, 10"})
    void aSilentDestinationFillsOnlyItsQueue(long memoryBytes, int mostHeld) throws Exception {
        ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        String options =
                "otlpgrpc: {endpoints: ['127.0.0.1:%d'], tls: {insecure: true}}"
                        .formatted(silent.getLocalPort());
        try (Forwarders forwarders = forwarders(options, memoryBytes);
                silent) {
            SpanBatch batch = batch();
            for (int i = 0; i < 300; i++) {
                forwarders.push(TENANT, batch);
            }
            assertThat(stored.pushes).hasSize(300);
            assertThat(registry.get("tempo_distributor_queue_length").gauge().value())
                    .isLessThanOrEqualTo(mostHeld);
            assertThat(count("tempo_distributor_queue_pushes_failures_total")).isGreaterThan(150);
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "otlpgrpc: {} | needs backend otlpgrpc, and otlpgrpc.endpoints",
                "otlpgrpc: {endpoints: [collector]} | expected host:port, found 'collector'",
                "otlpgrpc: {endpoints: ['localhost:1'], tls: {cert_file: no.pem}} | cert_file:"
                        + " no.pem: there is no such file",
                "otlpgrpc: {endpoints: ['localhost:1']}, filter: {traces: {span: [name]}} |"
                        + " filter.traces.span: expected a comparison"
            })
    void mistakesNameTheirKey(String options, String message) {
        assertThatThrownBy(() -> Forwarders.check(config(options)))
                .hasMessageStartingWith("distributor.forwarders[0]")
                .hasMessageContaining(message);
    }
}
