package io.tempo.integration.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.google.protobuf.ByteString;

import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.tempo.app.config.ServerConfigLoader;
import io.tempo.app.process.TempoProcess;
import io.tempo.core.testing.FixedPorts;
import io.tempo.core.testing.PrometheusServer;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

/**
 * Go's gRPC client, here in grpcurl, gets the status of each refusal. It is stricter than Java's:
 * headers with a status must end the stream, or it reports Internal, and the OpenTelemetry
 * Collector drops the spans.
 */
@Timeout(300)
final class GoClientTest {

    private static final String OTLP = "opentelemetry.proto.collector.trace.v1.TraceService/Export";
    private static final String LOGS = "opentelemetry.proto.collector.logs.v1.LogsService/Export";
    private static final String JAEGER = "jaeger.api_v2.CollectorService/PostSpans";
    private static final String VALUES = "tempopb.StreamingQuerier/SearchTagValuesV2";
    private static final String HEALTH = "grpc.health.v1.Health/Check";
    private static final byte[] MALFORMED = {10, 100};

    @TempDir private static Path folder;
    @AutoClose private static TempoProcess tempo;
    private static int jaegerPort;

    @BeforeAll
    static void start() throws Exception {
        assumeTrue(PrometheusServer.isInstalled("grpcurl"), "needs .ci/install-grpcurl");
        jaegerPort = FixedPorts.next();
        String yaml =
                """
                multitenancy_enabled: true
                stream_over_http_enabled: true
                server: {http_listen_address: 127.0.0.1, http_listen_port: 0,
                  grpc_listen_address: 127.0.0.1, grpc_listen_port: 0}
                distributor:
                  receivers:
                    otlp: {protocols: {grpc: {endpoint: "127.0.0.1:0", max_recv_msg_size_mib: 1}}}
                    jaeger: {protocols: {grpc: {endpoint: "127.0.0.1:%2$d", max_recv_msg_size_mib: 1}}}
                overrides: {defaults: {ingestion: {rate_limit_bytes: 1, burst_size_bytes: 1500}}}
                live_store: {wal: {path: "%1$s/live"}, shutdown_marker_dir: "%1$s/markers"}
                storage: {trace: {backend: local, local: {path: "%1$s/blocks"}}}
                """
                        .formatted(folder, jaegerPort);
        tempo = TempoProcess.start(ServerConfigLoader.loadYaml("test.yaml", yaml));
    }

    @Test
    void aSenderOverItsRateIsAskedToRetry() throws Exception {
        assertThat(call(tempo.otlpGrpcPort(), OTLP, "fast", span(1000))).doesNotContain("ERROR");
        assertThat(call(tempo.otlpGrpcPort(), OTLP, "fast", span(1000)))
                .contains("Code: ResourceExhausted", "RATE_LIMITED", "google.rpc.RetryInfo");
        assertThat(call(tempo.otlpGrpcPort(), OTLP, "fast", span(2000)))
                .contains("Code: InvalidArgument", "can never pass");
    }

    @Test
    void receiversRefuseBadRequests() throws Exception {
        refusesBadRequests(tempo.otlpGrpcPort(), OTLP);
        refusesBadRequests(jaegerPort, JAEGER);
        assertThat(call(tempo.otlpGrpcPort(), LOGS, "shop", new byte[0]))
                .contains("Code: Unimplemented", "OTEL_LOGS_EXPORTER");
    }

    private static void refusesBadRequests(int port, String method) throws Exception {
        assertThat(call(port, method, "shop", MALFORMED)).contains("Code: InvalidArgument");
        assertThat(call(port, method, "shop", span(1 << 20))).contains("Code: ResourceExhausted");
        assertThat(call(port, method, "", span(1))).contains("Message: no org id");
    }

    @Test
    void queryPortsRefuseBadRequests() throws Exception {
        for (int port : List.of(tempo.grpcPort(), tempo.httpPort())) {
            assertThat(call(port, VALUES, "shop", new byte[0])).contains("Code: InvalidArgument");
            assertThat(call(port, VALUES, "", new byte[0])).contains("Message: no org id");
        }
        assertThat(call(tempo.grpcPort(), HEALTH, "", new byte[5000]))
                .contains("Code: ResourceExhausted");
    }

    @Test
    void everyPortRefusesUnknownMethods() throws Exception {
        for (int port :
                List.of(tempo.otlpGrpcPort(), jaegerPort, tempo.grpcPort(), tempo.httpPort())) {
            assertThat(call(port, "some.Service/Method", "shop", new byte[0]))
                    .contains("Code: Unimplemented", "unknown method on this port");
        }
    }

    private static byte[] span(int nameLength) {
        long now = Instant.now().getEpochSecond() * 1_000_000_000;
        Span.Builder span =
                Span.newBuilder()
                        .setTraceId(ByteString.copyFromUtf8("t".repeat(16)))
                        .setSpanId(ByteString.copyFromUtf8("s".repeat(8)))
                        .setName("n".repeat(nameLength))
                        .setStartTimeUnixNano(now)
                        .setEndTimeUnixNano(now);
        return ResourceSpans.newBuilder()
                .addScopeSpans(ScopeSpans.newBuilder().addSpans(span))
                .build()
                .toByteArray();
    }

    /** What grpcurl prints for a request with this first field; the tenant may be "". */
    private static String call(int port, String method, String tenant, byte[] first)
            throws Exception {
        Path proto = Files.createTempFile(folder, "service", ".proto");
        Object[] names = method.replaceAll("\\.(\\w+/)", "/$1").split("/", -1);
        // Every request is taken for a message with one field, and every answer for a stream.
        Files.writeString(
                proto,
                """
                syntax = "proto3";
                package %s;
                message Request { bytes first = 1; }
                message Answer {}
                service %s { rpc %s(Request) returns (stream Answer); }
                """
                        .formatted(names));
        List<String> command = new ArrayList<>(List.of("grpcurl", "-plaintext", "-d", "@"));
        command.addAll(List.of("-import-path", folder.toString()));
        command.addAll(List.of("-proto", proto.getFileName().toString()));
        if (!tenant.isEmpty()) {
            command.addAll(List.of("-H", "X-Scope-OrgID: " + tenant));
        }
        command.addAll(List.of("127.0.0.1:" + port, method));
        Process grpcurl = new ProcessBuilder(command).redirectErrorStream(true).start();
        try (OutputStream input = grpcurl.getOutputStream()) {
            String json = "{\"first\": \"" + Base64.getEncoder().encodeToString(first) + "\"}";
            input.write(json.getBytes(StandardCharsets.UTF_8));
        }
        return new String(grpcurl.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }
}
