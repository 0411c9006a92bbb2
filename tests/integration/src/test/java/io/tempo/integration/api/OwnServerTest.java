package io.tempo.integration.api;

import static io.tempo.core.testing.Traces.attribute;
import static io.tempo.core.testing.Traces.hex;
import static io.tempo.core.testing.Traces.spanId;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;

import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.app.Outcome;
import io.tempo.app.config.ServerConfigLoader;
import io.tempo.app.process.TempoProcess;
import io.tempo.integration.TempoClient;
import io.tempo.integration.TestTempo;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A developer's server without a configuration file, which has an N+1 query and its fix. */
final class OwnServerTest {

    private static final String SLOW = "a1".repeat(16);
    private static final String FIXED = "b2".repeat(16);
    private static final String JOB = "e5".repeat(16);
    private static final String AUTHORS = "SELECT name FROM authors WHERE id = ?";
    private static final long MILLISECOND = 1_000_000;

    private static TempoProcess tempo;
    private static TempoClient client;

    @BeforeAll
    static void start(@TempDir Path data) throws Exception {
        tempo =
                TempoProcess.start(
                        ServerConfigLoader.load(
                                List.of(
                                        "-server.http-listen-port=0",
                                        "-server.grpc-listen-port=0",
                                        "-distributor.receivers.otlp.http.endpoint=localhost:0",
                                        "-distributor.receivers.otlp.grpc.endpoint=localhost:0",
                                        "-query-frontend.mcp-server.enabled",
                                        "-storage.trace.local.path=" + data.resolve("blocks"),
                                        "-live-store.wal.path=" + data.resolve("live"))));
        client = new TempoClient(tempo.httpPort(), tempo.otlpHttpPort());
        client.awaitReady();
        send("c3".repeat(16), "GET /healthz", 50, 2);
        send("d4".repeat(16), "GET /healthz", 45, 0);
        send(SLOW, "GET /books", 40, 20);
        send(FIXED, "GET /books", 30, 1);
        sendJob();
    }

    /** The newest trace is a scheduled job, which checks the health of a server. */
    private static void sendJob() throws Exception {
        long start = (System.currentTimeMillis() - 20_000) * MILLISECOND;
        ScopeSpans.Builder spans = ScopeSpans.newBuilder();
        spans.getScopeBuilder().setName("io.opentelemetry.spring-scheduling-3.1");
        spans.addSpans(
                span(JOB, 1, start, 9)
                        .setName("Reminder.run")
                        .setKind(Span.SpanKind.SPAN_KIND_INTERNAL));
        spans.addSpans(
                span(JOB, 2, start, 5)
                        .setName("GET /healthz")
                        .setKind(Span.SpanKind.SPAN_KIND_SERVER)
                        .setParentSpanId(spanId(1)));
        ResourceSpans.Builder resource = ResourceSpans.newBuilder().addScopeSpans(spans);
        resource.getResourceBuilder().addAttributes(attribute("service.name", "reminders"));
        assertThat(
                        client.send(
                                TracesData.newBuilder()
                                        .addResourceSpans(resource)
                                        .build()
                                        .toByteArray()))
                .isEqualTo(200);
    }

    @Test
    void aJobIsMarkedOnlyOnRequestAndIsNotTheLastRequest() throws Exception {
        String search = "/api/search?limit=1&q=%7B%7Dwith(details=true";
        assertThat(client.json(search + ")").at("/traces/0/request").toString())
                .doesNotContain("internal");
        assertThat(
                        client.json(search + ",jobs=true)")
                                .at("/traces/0/request/scheduled")
                                .asBoolean())
                .isTrue();
        assertThat(use("get-trace", "\"trace_id\": \"last\"").toString()).contains(FIXED);
    }

    @AfterAll
    static void stop() {
        client.close();
        tempo.close();
    }

    /** The first query fails by its attributes, without the status error. */
    private static void send(String id, String name, int secondsAgo, int queries) throws Exception {
        long start = (System.currentTimeMillis() - 1000L * secondsAgo) * MILLISECOND;
        ScopeSpans.Builder spans = ScopeSpans.newBuilder();
        spans.addSpans(
                span(id, 1, start, 10 + 5 * queries)
                        .setName(name)
                        .setKind(Span.SpanKind.SPAN_KIND_SERVER));
        for (int i = 0; i < queries; i++) {
            spans.addSpans(
                    span(id, 2 + i, start + 5 * MILLISECOND * i, 5)
                            .setName("pg.query:SELECT db")
                            .setKind(Span.SpanKind.SPAN_KIND_CLIENT)
                            .setParentSpanId(spanId(1))
                            .addAttributes(attribute("error.type", i == 0 ? "timeout" : ""))
                            .addAttributes(
                                    attribute("db.statement", AUTHORS.replace("?", "" + i))));
        }
        ResourceSpans.Builder resource = ResourceSpans.newBuilder().addScopeSpans(spans);
        resource.getResourceBuilder().addAttributes(attribute("service.name", "library"));
        byte[] request = TracesData.newBuilder().addResourceSpans(resource).build().toByteArray();
        assertThat(client.send(request)).isEqualTo(200);
    }

    private static Span.Builder span(String trace, long id, long start, long millis) {
        return Span.newBuilder()
                .setTraceId(hex(trace))
                .setSpanId(spanId(id))
                .setStartTimeUnixNano(start)
                .setEndTimeUnixNano(start + millis * MILLISECOND);
    }

    @Test
    void getTraceTakesARangeWithBothEnds() throws Exception {
        String trace = "\"trace_id\": \"%s\", \"start\": \"now-1h\"".formatted(SLOW);
        assertThat(use("get-trace", trace + ", \"end\": \"now\"").toString())
                .contains("GET /books");
        assertThat(text("get-trace", trace)).contains("both start and end");
    }

    @Test
    void aRangeQueryNamesItsStepInNanoseconds() throws Exception {
        JsonNode response =
                client.json("/api/metrics/query_range?q=%7B%7D%7Crate()&since=1h&step=90s");
        assertThat(response.path("step").asText()).isEqualTo("90000000000");
    }

    @Test
    void clearIsOfferedUnlessAProxyHasForwardedTheRequest() throws Exception {
        assertThat(client.json("/ui/settings").path("clear").asBoolean()).isTrue();
        assertThat(client.json("/ui/settings", "X-Forwarded-For", "127.0.0.1").has("clear"))
                .isFalse();
    }

    @Test
    void aConfiguredServerOffersNoClear(@TempDir Path data) throws Exception {
        try (TestTempo configured = TestTempo.start(data)) {
            assertThat(configured.get("/ui/settings").body())
                    .contains("limits")
                    .doesNotContain("clear");
        }
    }

    @ParameterizedTest
    @CsvSource({
        "Origin, http://localhost:1",
        "Origin, null",
        "Sec-Fetch-Site, same-site",
        "User-Agent, Grafana/12"
    })
    void anotherPageCannotClear(String header, String value) throws Exception {
        String body = "{\"traceIds\": [\"%s\"]}".formatted(SLOW);
        assertThat(post("/api/redactions", body, header, value).statusCode()).isEqualTo(403);
        assertThat(client.json("/api/redactions").path("redactions")).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "-healthz",
                "NOT healthz",
                "operation!=\"GET /healthz\"",
                "service=library -name=*healthz"
            })
    void aNegationLeavesOutWholeTraces(String text) throws Exception {
        JsonNode meant = client.json("/api/query/interpret?text=" + TestTempo.encode(text));
        JsonNode found =
                client.json(
                        "/api/search?since=1h&q=" + TestTempo.encode(meant.path("query").asText()));
        assertThat(found.path("traces").findValuesAsText("traceID")).containsExactly(FIXED, SLOW);
    }

    @Test
    void aTraceBeginsWithItsRepeatedCallsAndFoldsThem() {
        assertThat(query("trace", SLOW))
                .contains(
                        "21 spans (2 shown)",
                        "1 error",
                        "library: " + AUTHORS + ", 100ms, 91%",
                        "19 spans not shown");
        assertThat(query("trace", SLOW, "--max-spans", "50")).doesNotContain("not shown");
        assertThat(query("trace", "last")).startsWith("trace " + FIXED).doesNotContain("repeated");
    }

    @Test
    void aDiffTakesTheOlderTraceAsItsBaseline() {
        assertThat(query("diff"))
                .startsWith("before  " + SLOW)
                .containsPattern("20 \\S+ 1 +-95ms +library +SELECT name FROM authors")
                .isEqualTo(query("diff", FIXED, SLOW))
                .isEqualTo(query("diff", SLOW, "last"));
    }

    @Test
    void modelsGetRepeatedCallsFirst() throws Exception {
        JsonNode trace =
                use("get-trace", "\"trace_id\": \"%s\", \"short\": \"true\"".formatted(SLOW));
        assertThat(trace.at("/repeatedCalls/0/operation").asText()).isEqualTo(AUTHORS);
        assertThat(trace.at("/repeatedCalls/0/count").asInt()).isEqualTo(20);
        JsonNode diff =
                use(
                        "traces-diff",
                        "\"base_trace_id\": \"%s\", \"compare_trace_id\": \"%s\""
                                .formatted(SLOW, FIXED));
        assertThat(diff.toString())
                .startsWith(
                        "{\"changedOperations\":[{\"service\":\"library\",\"operation\":\""
                                + AUTHORS
                                + "\",\"baseCalls\":20,\"compareCalls\":1,")
                .hasSizeLessThan(2000);
    }

    private static HttpResponse<String> post(String path, String body, String... header)
            throws Exception {
        HttpRequest request =
                client.request(path)
                        .headers(header)
                        .POST(HttpRequest.BodyPublishers.ofString(body))
                        .build();
        return client.http().send(request, HttpResponse.BodyHandlers.ofString());
    }

    private static String query(String... arguments) {
        List<String> all = new ArrayList<>(List.of("query"));
        all.addAll(List.of(arguments));
        all.add("--url=http://localhost:" + tempo.httpPort());
        Outcome outcome = Outcome.of(all.toArray(String[]::new));
        assertThat(outcome.code()).as(outcome.err()).isZero();
        return outcome.out();
    }

    private static JsonNode use(String tool, String arguments) throws Exception {
        return new ObjectMapper().readTree(text(tool, arguments));
    }

    private static String text(String tool, String arguments) throws Exception {
        String call =
                """
                {"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": {"name": "%s", "arguments": {%s}}}
                """
                        .formatted(tool, arguments);
        String body = post("/api/mcp", call, "Content-Type", "application/json").body();
        return new ObjectMapper().readTree(body).at("/result/content/0/text").asText();
    }
}
