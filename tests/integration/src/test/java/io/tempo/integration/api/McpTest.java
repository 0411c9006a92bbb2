package io.tempo.integration.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;

import io.tempo.app.GoldenBlock;
import io.tempo.core.testing.Golden;
import io.tempo.integration.TempoClient;
import io.tempo.integration.TestTempo;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.net.Socket;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** The endpoint for language models, over HTTP, on the reference's block. */
class McpTest {

    private static final String PATH = "/api/mcp";
    private static final String SESSION = "Mcp-Session-Id";
    private static final String START = Instant.ofEpochSecond(Golden.START_SECONDS).toString();
    private static final String END =
            Instant.ofEpochSecond(Golden.START_SECONDS + Golden.SECONDS).toString();

    @TempDir private static Path folder;

    private static TestTempo tempo;
    private static TempoClient client;
    private static String session;

    @BeforeAll
    static void start() throws Exception {
        GoldenBlock.put(folder, "vParquet5");
        tempo = TestTempo.start(folder);
        client = tempo.client();
        HttpResponse<String> hello = post(message("initialize", Map.of()));
        assertThat(hello.statusCode()).isEqualTo(200);
        session = hello.headers().firstValue(SESSION).orElseThrow();
    }

    @AfterAll
    static void stop() {
        client.close();
        tempo.close();
    }

    private static String message(String method, Map<String, String> params) {
        ObjectNode message = JsonNodeFactory.instance.objectNode();
        message.put("jsonrpc", "2.0").put("id", 7).put("method", method);
        ObjectNode node = message.putObject("params");
        params.forEach(node::put);
        return message.toString();
    }

    private static HttpResponse<String> post(String body, String... headers)
            throws IOException, InterruptedException {
        HttpRequest.Builder request =
                client.request(PATH)
                        .header("Content-Type", "application/json")
                        .POST(HttpRequest.BodyPublishers.ofString(body));
        if (headers.length > 0) {
            request.headers(headers);
        }
        return client.http().send(request.build(), HttpResponse.BodyHandlers.ofString());
    }

    private static JsonNode ask(String body) throws IOException, InterruptedException {
        HttpResponse<String> response = post(body, SESSION, session);
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        assertThat(response.headers().firstValue("Content-Type")).hasValue("application/json");
        return Golden.parse(response.body());
    }

    private static JsonNode use(String tool, String... arguments)
            throws IOException, InterruptedException {
        ObjectNode message = JsonNodeFactory.instance.objectNode();
        message.put("jsonrpc", "2.0").put("id", "t").put("method", "tools/call");
        ObjectNode params = message.putObject("params");
        params.put("name", tool);
        ObjectNode given = params.putObject("arguments");
        for (int i = 0; i < arguments.length; i += 2) {
            given.put(arguments[i], arguments[i + 1]);
        }
        return ask(message.toString()).path("result");
    }

    private static JsonNode content(JsonNode result, String type) {
        assertThat(result.has("isError")).as(result.toString()).isFalse();
        JsonNode item = result.path("content").path(0);
        assertThat(item.path("_meta").path("type").asText()).isEqualTo(type);
        return Golden.parse(item.path("text").asText());
    }

    private static String error(JsonNode result) {
        assertThat(result.path("isError").asBoolean()).as(result.toString()).isTrue();
        return result.path("content").path(0).path("text").asText();
    }

    @Test
    void allToolsAreListed() throws Exception {
        List<String> names = new ArrayList<>();
        ask(message("tools/list", Map.of()))
                .path("result")
                .path("tools")
                .forEach(tool -> names.add(tool.path("name").asText()));
        assertThat(names)
                .contains(
                        "traceql-search",
                        "traceql-metrics-instant",
                        "traceql-metrics-range",
                        "get-trace",
                        "traces-diff",
                        "get-attribute-names",
                        "get-attribute-values",
                        "docs-traceql",
                        "docs-config");
    }

    @Test
    void aModelFindsATraceAndReadsIt() throws Exception {
        JsonNode found =
                content(
                        use(
                                "traceql-search",
                                "query",
                                "{ status = error }",
                                "start",
                                START,
                                "end",
                                END),
                        "search-results");
        String id = found.path("traces").path(0).path("traceID").asText();
        assertThat(id).isNotEmpty();
        JsonNode trace = content(use("get-trace", "trace_id", id), "trace");
        assertThat(trace.path("trace").path("traceId").asText()).endsWith(id);
        assertThat(trace.path("cause").path("spanID").asText()).hasSize(16);
        assertThat(trace.path("cause")).isEqualTo(found.path("traces").path(0).path("cause"));
        JsonNode same =
                content(
                        use("traces-diff", "base_trace_id", id, "compare_trace_id", id),
                        "traces-diff");
        assertThat(same.path("patch").path("modified")).isEmpty();
        assertThat(same.at("/summary/signals/structure").asText()).isEqualTo("unchanged");
        assertThat(error(use("traces-diff", "base_trace_id", id, "compare_trace_id", "bad")))
                .isEqualTo("Not Found");
        assertThat(error(use("get-trace", "trace_id", "bad"))).contains("no trace \"bad\"");
        assertThat(error(use("get-trace", "trace_id", "xyz"))).contains("hex");
    }

    @Test
    void aModelMeasures() throws Exception {
        String query = "{ } | count_over_time()";
        JsonNode one =
                content(
                        use("traceql-metrics-instant", "query", query, "start", START, "end", END),
                        "metrics-instant");
        JsonNode range =
                content(
                        use("traceql-metrics-range", "query", query, "start", START, "end", END),
                        "metrics-range");
        assertThat(one.path("series").path(0).path("value").asLong()).isPositive();
        assertThat(range.path("series").path(0).path("samples").size()).isGreaterThan(10);
        assertThat(error(use("traceql-metrics-range", "query", "{ }")))
                .contains("not a metrics query");
        assertThat(error(use("traceql-search", "query", query))).contains("traceql-metrics-range");
    }

    @Test
    void aModelLooksUpAttributes() throws Exception {
        // Names and values of the last minutes: this data is older, so only what is always there.
        JsonNode names = content(use("get-attribute-names"), "attribute-names");
        assertThat(names.path("scopes").toString()).contains("intrinsic");
        JsonNode intrinsics =
                content(use("get-attribute-names", "scope", "intrinsic"), "attribute-names");
        assertThat(intrinsics.path("scopes")).hasSize(1);
        JsonNode values =
                content(use("get-attribute-values", "name", "status"), "attribute-values");
        assertThat(values.path("tagValues").path("keyword").toString())
                .isEqualTo("[\"unset\",\"ok\",\"error\"]");
        assertThat(content(use("get-attribute-values", "name", "service.name"), "attribute-values").has("tagValues")).isTrue();
        assertThat(error(use("get-attribute-values", "name", "span:none"))).contains("invalid tag name");
    }

    @Test
    void aModelSearchesForWordsAndIsToldOfKnownKeys() throws Exception {
        JsonNode found = search("error=true");
        assertThat(found.path("notes").toString()).contains("{ status = error }");
        JsonNode trace = found.path("traces").path(0);
        String words = trace.path("rootTraceName").asText().toUpperCase(Locale.ROOT) + " failed";
        assertThat(search(words).path("traces").path(0).path("traceID"))
                .isEqualTo(trace.path("traceID"));
        assertThat(search("{ span.service.name != nil }").path("notes").toString())
                .contains("Did you mean { resource.service.name != nil }?");
    }

    @Test
    void thePagesOfASearchHaveEachMatchOnceInBothForms() throws Exception {
        String query = "{ status = error }";
        List<String> all =
                client.json(
                                "/api/search?limit=1000&start=%d&end=%d&q=%s"
                                        .formatted(
                                                Golden.WINDOW_START_SECONDS,
                                                Golden.WINDOW_END_SECONDS,
                                                TestTempo.encode(query)))
                        .findValuesAsText("traceID");
        assertThat(all).hasSizeGreaterThan(20);
        for (String[] form : new String[][] {{"true", ""}, {"true", "500"}, {"false", "7"}}) {
            List<String> found = new ArrayList<>();
            String next = "";
            do {
                JsonNode page =
                        content(
                                use(
                                        "traceql-search", "query", query, "start", START, "end", END,
                                        "short", form[0], "limit", form[1], "page", next),
                                "search-results");
                page.path("traces").forEach(trace -> found.add(trace.path("traceID").asText()));
                next = page.path("nextPage").asText();
                assertThat(page.has("omitted")).isFalse();
                assertThat(page.at("/caveats/limited").size()).isEqualTo(next.isEmpty() ? 0 : 1);
                assertThat(page.path("notes").toString().contains("nextPage")).isEqualTo(!next.isEmpty());
            } while (!next.isEmpty());
            assertThat(found).isEqualTo(all);
        }
        assertThat(error(use("traceql-search", "query", query, "limit", "x"))).contains("limit");
        assertThat(error(use("traceql-search", "query", query, "page", "x"))).contains("nextPage");
    }

    @Test
    void aShortSearchHasTheDurationsOfSpans() throws Exception {
        String span = "/traces/0/spanSets/0/spans/0/";
        double nanos = search("{ status = error }").at(span + "durationNanos").asDouble();
        JsonNode found =
                content(
                        use("traceql-search", "query", "{ status = error }", "start", START, "end", END, "short", "true"),
                        "search-results");
        assertThat(found.at(span + "durationMs").asDouble())
                .isPositive()
                .isCloseTo(nanos / 1e6, withinPercentage(0.1));
    }

    @Test
    void attributesAreListedForATimeRange() throws Exception {
        String name = "resource.service.name";
        assertThat(content(use("get-attribute-values", "name", name), "attribute-values").path("tagValues"))
                .isEmpty();
        JsonNode values =
                content(use("get-attribute-values", "name", name, "start", START, "end", END), "attribute-values");
        assertThat(values.at("/tagValues/string")).isNotEmpty();
        JsonNode names =
                content(use("get-attribute-names", "scope", "span", "start", START, "end", END), "attribute-names");
        assertThat(names.at("/scopes/0/tags")).isNotEmpty();
    }

    private static JsonNode search(String text) throws IOException, InterruptedException {
        return content(
                use("traceql-search", "query", text, "start", START, "end", END), "search-results");
    }

    @Test
    void mistakesAreNamed() throws Exception {
        assertThat(error(use("traceql-search", "query", "{"))).contains("invalid TraceQL query");
        assertThat(error(use("traceql-search", "query", "{}", "start", "yesterday")))
                .contains("RFC 3339");
        assertThat(error(use("traceql-search", "query", "{}", "start", END, "end", START)))
                .contains("start must be before end");
        assertThat(
                        use("docs-traceql", "name", "basic")
                                .path("content")
                                .path(0)
                                .path("text")
                                .asText())
                .startsWith("# ");
    }

    @Test
    void malformedRequestsAreRefused() throws Exception {
        assertThat(Golden.parse(post("{", SESSION, session).body()).path("error").path("code"))
                .hasToString("-32700");
        String ping = message("ping", Map.of());
        assertThat(isRefused("[" + "1,".repeat(1 << 20) + "1]")).isTrue();
        HttpResponse<String> text =
                client.http()
                        .send(
                                client.request(PATH)
                                        .header("Content-Type", "text/plain")
                                        .POST(HttpRequest.BodyPublishers.ofString(ping))
                                        .build(),
                                HttpResponse.BodyHandlers.ofString());
        assertThat(text.statusCode()).isEqualTo(400);
        assertThat(text.body()).isEqualTo("Invalid content type: must be 'application/json'");
        HttpRequest put =
                client.request(PATH).PUT(HttpRequest.BodyPublishers.ofString(ping)).build();
        assertThat(client.http().send(put, HttpResponse.BodyHandlers.discarding()).statusCode())
                .isEqualTo(404);
        assertThat(
                        post(
                                        "{\"jsonrpc\":\"2.0\",\"method\":\"notifications/x\"}",
                                        SESSION,
                                        session)
                                .statusCode())
                .isEqualTo(202);
    }

    private static boolean isRefused(String body) throws InterruptedException {
        try {
            return post(body, SESSION, session).statusCode() == 413;
        } catch (IOException e) {
            // The server answers before all is sent, which this client takes for a failure.
            return true;
        }
    }

    @Test
    void aStreamStaysOpenUntilItsSessionEnds() throws Exception {
        String own =
                post(message("initialize", Map.of())).headers().firstValue(SESSION).orElseThrow();
        HttpResponse<InputStream> stream =
                client.http()
                        .send(
                                client.request(PATH).header(SESSION, own).build(),
                                HttpResponse.BodyHandlers.ofInputStream());
        assertThat(stream.statusCode()).isEqualTo(200);
        assertThat(stream.headers().firstValue("Content-Type"))
                .hasValueSatisfying(type -> assertThat(type).startsWith("text/event-stream"));
        try (BufferedReader lines =
                new BufferedReader(new InputStreamReader(stream.body(), StandardCharsets.UTF_8))) {
            assertThat(lines.readLine()).isEqualTo(": open");
            HttpRequest end = client.request(PATH).header(SESSION, own).DELETE().build();
            assertThat(client.http().send(end, HttpResponse.BodyHandlers.discarding()).statusCode())
                    .isEqualTo(200);
            assertThat(lines.readLine()).isEmpty();
            assertThat(lines.readLine()).as("the end").isNull();
        }
    }

    @Test
    void aSessionThatAnotherInstanceBeganIsServed() throws Exception {
        String list = message("tools/list", Map.of());
        assertThat(post(list, SESSION, "mcp-session-x").body())
                .contains("traceql-search")
                .isEqualTo(post(list).body());
    }

    @Test
    void theSettingTurnsItOff(@TempDir Path other) throws Exception {
        try (TestTempo plain = TestTempo.start(other, "query_frontend: {mcp_server: {enabled: false}}")) {
            HttpResponse<String> refusal = plain.get(PATH);
            assertThat(refusal.statusCode()).isEqualTo(404);
            assertThat(refusal.body()).contains("-query-frontend.mcp-server.enabled");
        }
    }

    @Test
    void aWebPageCannotUseItOnLocalhost() throws Exception {
        String list = message("tools/list", Map.of());
        assertThat(post(list, "Origin", "https://site.example").statusCode()).isEqualTo(403);
        assertThat(post(list, "Origin", "http://localhost:1", "Sec-Fetch-Site", "same-site").statusCode())
                .isEqualTo(403);
        // After DNS rebinding, the page has the server's origin, but still its own host name.
        for (var expected : Map.of("site.example", "403", "localhost", "200").entrySet()) {
            try (Socket socket = new Socket("localhost", tempo.httpPort())) {
                String request =
                        ("POST %s HTTP/1.1\r\nHost: %2$s\r\nOrigin: http://%2$s\r\n"
                                        + "Content-Type: application/json\r\nContent-Length: %3$d\r\n\r\n%4$s")
                                .formatted(PATH, expected.getKey(), list.length(), list);
                socket.getOutputStream().write(request.getBytes(StandardCharsets.US_ASCII));
                assertThat(new String(socket.getInputStream().readNBytes(12), StandardCharsets.US_ASCII))
                        .isEqualTo("HTTP/1.1 " + expected.getValue());
            }
        }
    }

    /** Grafana's MCP server offers the tools only after the first, and the AI SDK sends the second. */
    @Test
    void clientsMayProbeBeforeTheyHaveASession() throws Exception {
        HttpRequest end = client.request(PATH).DELETE().build();
        assertThat(client.http().send(end, HttpResponse.BodyHandlers.discarding()).statusCode())
                .isEqualTo(200);
        HttpRequest stream = client.request(PATH).header("MCP-Protocol-Version", "2025-11-25").build();
        assertThat(client.http().send(stream, HttpResponse.BodyHandlers.discarding()).statusCode())
                .isEqualTo(405);
    }
}
