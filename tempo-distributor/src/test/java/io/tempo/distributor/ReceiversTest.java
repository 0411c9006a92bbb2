package io.tempo.distributor;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.github.luben.zstd.Zstd;
import com.linecorp.armeria.client.WebClient;
import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.ResponseHeaders;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.opentelemetry.api.trace.Span;
import io.opentelemetry.exporter.otlp.http.trace.OtlpHttpSpanExporter;
import io.opentelemetry.exporter.otlp.trace.OtlpGrpcSpanExporter;
import io.opentelemetry.exporter.otlp.trace.OtlpGrpcSpanExporterBuilder;
import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceResponse;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.opentelemetry.sdk.trace.SdkTracerProvider;
import io.opentelemetry.sdk.trace.export.SimpleSpanProcessor;
import io.opentelemetry.sdk.trace.export.SpanExporter;
import io.tempo.core.config.DistributorConfig;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.ingest.PushResult;
import io.tempo.core.memory.MemoryAccount;
import io.tempo.core.model.TenantId;
import io.tempo.core.server.AuthGate;
import io.tempo.core.tasks.OutcomeCounter;
import io.tempo.core.testing.Eventually;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.zip.GZIPOutputStream;

@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ReceiversTest {

    private static final int MAX_BODY = 1 << 20;
    private static final String PROTOBUF = "application/x-protobuf";
    private static final String JSON = "application/json";
    private static final String OTLP_GRPC_PATH =
            "/opentelemetry.proto.collector.trace.v1.TraceService/Export";

    private static final DistributorConfig CONFIG =
            ConfigLoader.fromYaml(
                            """
                            distributor:
                              receivers:
                                otlp:
                                  protocols:
                                    grpc: {endpoint: "localhost:0", max_recv_msg_size_mib: 1}
                                    http:
                                      endpoint: localhost:0
                                      max_request_body_size: 1048576
                                      cors:
                                        allowed_origins: ["https://*.example.com", "http://localhost:8080"]
                                        allowed_headers: [X-Scope-OrgID]
                                        max_age: 600
                            """)
                    .distributor();
    private static final String HTTP = "otlp.protocols.http";

    /** Far more than anything here takes. */
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    private final RecordingSink sink = new RecordingSink();
    private final MemoryAccount budget = new MemoryAccount(64 << 20);
    private final HttpClient client = HttpClient.newHttpClient();
    private volatile IngestionLimits limits;
    private final Distributor distributor =
            new Distributor(sink, t -> limits, CONFIG, new SimpleMeterRegistry());
    private Receivers receivers;
    private int httpPort;
    private int grpcPort;

    @BeforeAll
    void start() throws IOException {
        receivers = receivers(false);
        httpPort = receivers.port(HTTP);
        grpcPort = receivers.port("otlp.protocols.grpc");
    }

    private Receivers receivers(boolean multitenancy) throws IOException {
        return receivers(multitenancy, budget);
    }

    private Receivers receivers(boolean multitenancy, MemoryAccount memory) throws IOException {
        Receivers started = new Receivers(distributor, AuthGate.open(multitenancy), memory);
        started.start(CONFIG.receivers(), multitenancy);
        return started;
    }

    @BeforeEach
    void reset() {
        limits = new IngestionLimits(30_000_000, 30_000_000, true, 0, 1);
        sink.reset();
    }

    @AfterAll
    void stop() {
        receivers.close();
        // The end of a connection may be dealt with after the server's.
        Eventually.value("no bytes of bodies are held", budget::used, used -> used == 0);
    }

    private HttpResponse<byte[]> post(String type, byte[] body, String... headers)
            throws IOException, InterruptedException {
        HttpRequest.Builder request =
                HttpRequest.newBuilder(URI.create("http://localhost:" + httpPort + "/v1/traces"))
                        .header("Content-Type", type)
                        .POST(HttpRequest.BodyPublishers.ofByteArray(body));
        if (headers.length > 0) {
            request.headers(headers);
        }
        return client.send(request.build(), HttpResponse.BodyHandlers.ofByteArray());
    }

    private static String text(HttpResponse<byte[]> response) {
        return new String(response.body(), StandardCharsets.UTF_8);
    }

    @Test
    void storesProtobufAndAnswersAnEmptyPartialSuccess() throws Exception {
        var response = post(PROTOBUF, Requests.of(3).toByteArray());
        assertThat(response.statusCode()).isEqualTo(200);
        assertThat(response.headers().firstValue("content-type")).hasValue(PROTOBUF);
        assertThat(response.body()).containsExactly(0x0A, 0x00);
        assertThat(sink.spans()).isEqualTo(3);
        assertThat(sink.pushes.getFirst().tenant()).isEqualTo(TenantId.SINGLE_TENANT);
    }

    @Test
    void storesJson() throws Exception {
        String body =
                """
                {"resourceSpans":[{"scopeSpans":[{"spans":[{"traceId":"5b8efff798038103d269b633813fc60c",
                 "spanId":"EEE19B7EC3C1B174","name":"from curl","kind":"SPAN_KIND_SERVER",
                 "startTimeUnixNano":"1544712660000000000","endTimeUnixNano":1544712661000000000}]}]}]}
                """;
        var response = post(JSON + "; charset=utf-8", body.getBytes(StandardCharsets.UTF_8));
        assertThat(response.statusCode()).as(text(response)).isEqualTo(200);
        assertThat(text(response)).isEqualTo("{\"partialSuccess\":{}}");
        assertThat(sink.spans()).isEqualTo(1);
    }

    @Test
    void unpacksGzipAndZstd() throws Exception {
        byte[] body = Requests.of(5).toByteArray();
        assertThat(post(PROTOBUF, gzip(body), "Content-Encoding", "gzip").statusCode())
                .isEqualTo(200);
        assertThat(post(PROTOBUF, Zstd.compress(body), "Content-Encoding", "zstd").statusCode())
                .isEqualTo(200);
        assertThat(sink.spans()).isEqualTo(10);
    }

    @Test
    void refusesWhatIsNotPackedAsItSays() throws Exception {
        byte[] body = Requests.of(1).toByteArray();
        for (String encoding : List.of("gzip", "zstd", "deflate", "snappy", "br")) {
            var response = post(JSON, body, "Content-Encoding", encoding);
            assertThat(response.statusCode()).as(encoding).isEqualTo(400);
            assertThat(text(response)).contains("\"code\":3").contains(encoding);
        }
        assertThat(sink.pushes).isEmpty();
    }

    @Test
    void refusesBodiesOverTheLimitPackedOrNot() throws Exception {
        byte[] zeros = new byte[MAX_BODY + 1];
        assertThat(post(PROTOBUF, zeros).statusCode()).isEqualTo(413);
        byte[] bomb = gzip(new byte[200 << 20]);
        assertThat(bomb.length).isLessThan(MAX_BODY);
        assertThat(post(PROTOBUF, bomb, "Content-Encoding", "gzip").statusCode()).isEqualTo(413);
        byte[] zstdBomb = Zstd.compress(new byte[200 << 20]);
        assertThat(post(PROTOBUF, zstdBomb, "Content-Encoding", "zstd").statusCode())
                .isEqualTo(413);
    }

    @Test
    void refusesGarbageWithTheReason() throws Exception {
        byte[] garbage = new byte[1000];
        new Random(1).nextBytes(garbage);
        var response = post(PROTOBUF, garbage);
        assertThat(response.statusCode()).isEqualTo(400);
        assertThat(com.google.rpc.Status.parseFrom(response.body()).getMessage())
                .contains("not a valid OTLP message");
        assertThat(text(post(JSON, "{\"resourceSpans\":[{".getBytes(StandardCharsets.UTF_8))))
                .contains("\"code\":3");
    }

    @Test
    void aRequestWithContentButNoSpansIsNoPlainSuccess() throws Exception {
        var jaeger = post(JSON, "{\"data\": [{\"spans\": []}]}".getBytes(StandardCharsets.UTF_8));
        assertThat(jaeger.statusCode()).isEqualTo(400);
        assertThat(text(jaeger)).contains("no OTLP spans found", "/data", "tempo import");
        var empty = post(PROTOBUF, Requests.of(0).toByteArray());
        assertThat(empty.statusCode()).isEqualTo(200);
        assertThat(text(empty)).contains("the request contains no spans");
    }

    @Test
    void refusesOtherMethodsTypesAndPaths() throws Exception {
        assertThat(post("text/plain", new byte[0]).statusCode()).isEqualTo(415);
        URI base = URI.create("http://localhost:" + httpPort);
        var get = HttpRequest.newBuilder(base.resolve("/v1/traces")).GET().build();
        assertThat(client.send(get, HttpResponse.BodyHandlers.discarding()).statusCode())
                .isEqualTo(405);
        var other = HttpRequest.newBuilder(base.resolve("/v1/metrics")).GET().build();
        assertThat(client.send(other, HttpResponse.BodyHandlers.discarding()).statusCode())
                .isEqualTo(404);
    }

    @Test
    void pagesOfAllowedOriginsMaySendSpans() {
        for (String origin : List.of("https://shop.example.com", "http://localhost:8080")) {
            ResponseHeaders preflight = fromPage(HttpMethod.OPTIONS, origin);
            assertThat(preflight.status().isSuccess()).isTrue();
            assertThat(preflight.get("access-control-allow-origin")).isEqualTo(origin);
            assertThat(preflight.get("access-control-allow-credentials")).isEqualTo("true");
            assertThat(preflight.get("access-control-allow-methods")).isEqualTo("POST");
            assertThat(preflight.get("access-control-max-age")).isEqualTo("600");
            assertThat(preflight.get("access-control-allow-headers"))
                    .containsIgnoringCase("content-type")
                    .containsIgnoringCase("x-scope-orgid");
            ResponseHeaders answer = fromPage(HttpMethod.POST, origin);
            assertThat(answer.status().code()).isEqualTo(200);
            assertThat(answer.get("access-control-allow-origin")).isEqualTo(origin);
        }
    }

    @Test
    void pagesOfOtherOriginsMayNot() {
        for (String origin :
                List.of("https://example.org", "https://shop.example.com.evil.org", "null")) {
            for (HttpMethod method : List.of(HttpMethod.OPTIONS, HttpMethod.POST)) {
                assertThat(fromPage(method, origin).contains("access-control-allow-origin"))
                        .as(method + " from " + origin)
                        .isFalse();
            }
        }
    }

    @Test
    void theLastRefusedOriginsAreInTheStatus() {
        for (int i = 0; i <= CorsRefusalLog.MAX_ORIGINS; i++) {
            fromPage(HttpMethod.OPTIONS, "http://localhost:" + (5000 + i));
        }
        fromPage(HttpMethod.OPTIONS, "http://localhost:5173");
        fromPage(HttpMethod.POST, "http://localhost:5173");
        fromPage(HttpMethod.POST, "http://localhost:8080");

        JsonNode refused = distributor.status().path("refusedOrigins");
        assertThat(refused).hasSize(CorsRefusalLog.MAX_ORIGINS);
        assertThat(refused.get(0).path("origin").asText()).isEqualTo("http://localhost:5173");
        assertThat(refused.get(0).path("requests").asInt()).isEqualTo(2);
        assertThat(refused.get(0).path("setting").asText())
                .isEqualTo("distributor.receivers.otlp.protocols.http.cors.allowed_origins");
    }

    private ResponseHeaders fromPage(HttpMethod method, String origin) {
        return WebClient.of("http://localhost:" + httpPort)
                .execute(
                        RequestHeaders.builder(method, "/v1/traces")
                                .contentType(MediaType.JSON)
                                .add("origin", origin)
                                .add("access-control-request-method", "POST")
                                .add("access-control-request-headers", "content-type")
                                .build(),
                        method == HttpMethod.POST ? "{}" : "")
                .aggregate()
                .join()
                .headers();
    }

    @Test
    void anUnknownGrpcServiceIsUnimplemented() {
        String path = "/opentelemetry.proto.collector.metrics.v1.MetricsService/Export";
        ResponseHeaders answer = call(grpcPort, path, new byte[0]);
        assertThat(answer.status().code()).isEqualTo(200);
        assertThat(answer.get("grpc-status")).isEqualTo("12");
        assertThat(answer.isEndOfStream()).isTrue();
        assertThat(answer.get("grpc-message")).contains(path);
    }

    @Test
    void leavesOutWrongSpansAndSaysHowManyAndWhy() throws Exception {
        ScopeSpans.Builder scope =
                ScopeSpans.newBuilder()
                        .addSpans(Requests.span(16, 1))
                        .addSpans(Requests.span(5, 2))
                        .addSpans(Requests.span(16, 0));
        var response = post(PROTOBUF, Requests.of(scope).toByteArray());
        assertThat(response.statusCode()).isEqualTo(200);
        var partial = ExportTraceServiceResponse.parseFrom(response.body()).getPartialSuccess();
        assertThat(partial.getRejectedSpans()).isEqualTo(2);
        assertThat(partial.getErrorMessage())
                .contains("invalid_trace_id")
                .contains("40 bits")
                .contains("invalid_span_id");
        assertThat(sink.spans()).isEqualTo(1);
    }

    @Test
    void refusesARequestWithoutAnyRightSpan() throws Exception {
        ScopeSpans.Builder scope = ScopeSpans.newBuilder().addSpans(Requests.span(0, 1));
        var response = post(PROTOBUF, Requests.of(scope).toByteArray());
        assertThat(response.statusCode()).isEqualTo(400);
        assertThat(com.google.rpc.Status.parseFrom(response.body()).getMessage())
                .contains("received 0 bits");
    }

    @Test
    void tellsWhatALimitOfTheStoreKeptOut() throws Exception {
        sink.answer =
                new PushResult(List.of(new PushResult.Refusal("trace_too_large", 2, "over 5 MB")));
        var response = post(JSON, "{}".getBytes(StandardCharsets.UTF_8));
        assertThat(response.statusCode()).isEqualTo(200);
        var partial =
                ExportTraceServiceResponse.parseFrom(
                                post(PROTOBUF, Requests.of(3).toByteArray()).body())
                        .getPartialSuccess();
        assertThat(partial.getRejectedSpans()).isEqualTo(2);
        assertThat(partial.getErrorMessage()).contains("trace_too_large").contains("over 5 MB");
    }

    @Test
    void overTheRateAsksForAnotherTryLater() throws Exception {
        byte[] body = Requests.of(10).toByteArray();
        limits = new IngestionLimits(1, body.length + 10, true, 0, 1);
        assertThat(post(PROTOBUF, body).statusCode()).isEqualTo(200);
        var response = post(PROTOBUF, body);
        assertThat(response.statusCode()).isEqualTo(429);
        assertThat(response.headers().firstValue("retry-after")).hasValue("5");
        var status = com.google.rpc.Status.parseFrom(response.body());
        assertThat(status.getMessage())
                .startsWith("RATE_LIMITED: ")
                .contains("single-tenant", "its 1 bytes a second", "ingestion.rate_limit_bytes");
        assertThat(status.getDetailsCount()).isEqualTo(1);
        assertThat(sink.spans()).isEqualTo(10);
    }

    @Test
    void whatCanNeverPassAsksForNoOtherTry() throws Exception {
        byte[] body = Requests.of(10).toByteArray();
        limits = new IngestionLimits(10, 1, true, 0, 1);
        var response = post(PROTOBUF, body);
        assertThat(response.statusCode()).isEqualTo(413);
        assertThat(response.headers().firstValue("retry-after")).isEmpty();
        var status = com.google.rpc.Status.parseFrom(response.body());
        assertThat(status.getMessage())
                .startsWith("RATE_LIMITED: a request of " + body.length + " bytes can never pass")
                .contains("single-tenant", "may send 301 at once", "ingestion.burst_size_bytes");
        assertThat(status.getDetailsCount()).isZero();

        ResponseHeaders answer = call(grpcPort, OTLP_GRPC_PATH, body);
        assertThat(answer.get("grpc-status")).isEqualTo("3");
        assertThat(answer.isEndOfStream()).isTrue();
        assertThat(answer.get("grpc-message")).startsWith("RATE_LIMITED: a request of ");
        assertThat(answer.contains("grpc-status-details-bin")).isFalse();
        assertThat(sink.pushes).isEmpty();
    }

    @Test
    void aBodyThatMemoryIsTooSmallForAsksForNoOtherTry() throws Exception {
        byte[] body = Requests.of(100).toByteArray();
        int ampleMemoryPort = httpPort;
        try (Receivers small = receivers(false, new MemoryAccount(body.length - 1))) {
            httpPort = small.port(HTTP);
            var response = post(PROTOBUF, body);
            assertThat(response.statusCode()).isEqualTo(413);
            assertThat(response.headers().firstValue("retry-after")).isEmpty();
            assertThat(text(response))
                    .contains("more than the limit of " + (body.length - 1));
            assertThat(post(PROTOBUF, Requests.of(1).toByteArray()).statusCode()).isEqualTo(200);
        } finally {
            httpPort = ampleMemoryPort;
        }
    }

    /** Calls a gRPC method; gives the headers of an answer that is a refusal. */
    private static ResponseHeaders call(int port, String path, byte[] message) {
        ByteBuffer frame = ByteBuffer.allocate(5 + message.length);
        frame.put((byte) 0).putInt(message.length).put(message);
        return WebClient.of("h2c://localhost:" + port)
                .prepare()
                .post(path)
                .content(MediaType.parse("application/grpc"), frame.array())
                .execute()
                .aggregate()
                .join()
                .headers();
    }

    @Test
    void aFullStoreIsARetryableRefusal() throws Exception {
        sink.full = true;
        var response = post(PROTOBUF, Requests.of(1).toByteArray());
        assertThat(response.statusCode()).isEqualTo(503);
        assertThat(response.headers().firstValue("retry-after")).hasValue("2");
    }

    @Test
    void withMultitenancyTheHeaderNamesTheTenant() throws Exception {
        int singleTenantPort = httpPort;
        try (Receivers multi = receivers(true)) {
            httpPort = multi.port(HTTP);
            byte[] body = Requests.of(1).toByteArray();
            assertThat(post(PROTOBUF, body, "X-Scope-OrgID", "team-a").statusCode()).isEqualTo(200);
            assertThat(sink.pushes.getFirst().tenant()).isEqualTo(new TenantId("team-a"));
            assertThat(post(PROTOBUF, body).statusCode()).isEqualTo(503);
            assertThat(post(PROTOBUF, body, "X-Scope-OrgID", "a|b").statusCode()).isEqualTo(400);
            assertThat(post(PROTOBUF, body, "X-Scope-OrgID", "bad/one").statusCode())
                    .isEqualTo(400);
        } finally {
            httpPort = singleTenantPort;
        }
    }

    @Test
    void eachRefusedPushCountsOnceForTheStatus() throws Exception {
        OutcomeCounter.Counts before = distributor.pushes().counts();
        post(PROTOBUF, Requests.of(1).toByteArray());
        post(PROTOBUF, new byte[] {1, 2, 3});
        post(JSON, new byte[] {1, 2, 3});
        post("text/plain", new byte[1]);
        post("text/plain", new byte[0]); // a health check
        post(PROTOBUF, new byte[0], "Content-Encoding", "unknown");
        post(PROTOBUF, new byte[MAX_BODY + 1]);

        OutcomeCounter.Counts after = distributor.pushes().counts();
        assertThat(after.succeeded() - before.succeeded()).isOne();
        assertThat(after.failed() - before.failed()).isEqualTo(4);
        assertThat(after.reason()).contains("max_request_body_size");
    }

    @Test
    void aClientThatStopsMidBodyLeavesNothingBehind() throws Exception {
        for (int i = 0; i < 20; i++) {
            try (Socket socket = new Socket("localhost", httpPort)) {
                OutputStream out = socket.getOutputStream();
                out.write(
                        ("POST /v1/traces HTTP/1.1\r\nHost: x\r\nContent-Type: "
                                        + PROTOBUF
                                        + "\r\nContent-Length: 100000\r\n\r\n")
                                .getBytes(StandardCharsets.US_ASCII));
                out.write(new byte[1000]);
                out.flush();
            }
        }
        assertThat(post(PROTOBUF, Requests.of(1).toByteArray()).statusCode()).isEqualTo(200);
        assertThat(sink.spans()).isEqualTo(1);
    }

    @Test
    void garbageOnThePortsDoesNotStopThem() throws Exception {
        byte[] garbage = new byte[4096];
        new Random(2).nextBytes(garbage);
        for (int port : new int[] {httpPort, grpcPort}) {
            try (Socket socket = new Socket("localhost", port)) {
                socket.getOutputStream().write(garbage);
                socket.getOutputStream().flush();
            } catch (IOException closedByServer) {
                // The server may hang up at the first wrong byte.
            }
        }
        assertThat(post(PROTOBUF, Requests.of(1).toByteArray()).statusCode()).isEqualTo(200);
    }

    @Test
    void theSdkHttpExporterIsUnderstood() {
        export(
                OtlpHttpSpanExporter.builder()
                        .setEndpoint("http://localhost:" + httpPort + "/v1/traces")
                        .setTimeout(PATIENCE)
                        .setCompression("gzip")
                        .build());
    }

    @Test
    void theSdkGrpcExporterIsUnderstood() {
        export(grpcExporter().setCompression("gzip").build());
        export(grpcExporter().build());
    }

    @Test
    void theSdkGrpcExporterSeesARefusal() {
        limits = new IngestionLimits(1, 1, false, 0, 1);
        OtlpGrpcSpanExporter exporter = grpcExporter().setRetryPolicy(null).build();
        try (SdkTracerProvider provider =
                SdkTracerProvider.builder()
                        .addSpanProcessor(SimpleSpanProcessor.create(exporter))
                        .build()) {
            provider.get("test").spanBuilder("refused").startSpan().end();
            provider.forceFlush().join(PATIENCE.toSeconds(), TimeUnit.SECONDS);
        }
        assertThat(sink.pushes).isEmpty();
    }

    private OtlpGrpcSpanExporterBuilder grpcExporter() {
        return OtlpGrpcSpanExporter.builder()
                .setEndpoint("http://localhost:" + grpcPort)
                .setTimeout(PATIENCE);
    }

    private void export(SpanExporter exporter) {
        int before = sink.spans();
        try (SdkTracerProvider provider =
                SdkTracerProvider.builder()
                        .addSpanProcessor(SimpleSpanProcessor.create(exporter))
                        .build()) {
            Span span = provider.get("test").spanBuilder("from the SDK").startSpan();
            span.setAttribute("n", 1).addEvent("e").end();
            var flushed = provider.forceFlush().join(PATIENCE.toSeconds(), TimeUnit.SECONDS);
            assertThat(flushed.isSuccess()).isTrue();
        }
        assertThat(sink.spans()).isEqualTo(before + 1);
    }

    private static byte[] gzip(byte[] body) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        try (GZIPOutputStream gzip = new GZIPOutputStream(out)) {
            gzip.write(body);
        }
        return out.toByteArray();
    }
}
