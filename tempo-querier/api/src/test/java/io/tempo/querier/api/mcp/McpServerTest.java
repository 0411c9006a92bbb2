package io.tempo.querier.api.mcp;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;

import io.tempo.core.traceql.TraceQl;

import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

class McpServerTest {

    private static final JsonMapper JSON = new JsonMapper();

    private final McpServer<String> server =
            new McpServer<>(
                    List.of(
                            new Tool<>(
                                    "greet",
                                    "Says hello.",
                                    List.of(
                                            Tool.Argument.required("who", "whom to greet"),
                                            new Tool.Argument(
                                                    "tone", "how", false, List.of("warm", "cool"))),
                                    (arguments, caller) ->
                                            new Tool.Content(
                                                    "greeting",
                                                    "json",
                                                    caller + " greets " + arguments)),
                            new Tool<>(
                                    "fail",
                                    "Fails.",
                                    List.of(),
                                    (arguments, caller) -> {
                                        throw new IllegalStateException("out of order");
                                    })),
                    Throwable::getMessage);
    private final Map<String, String> headers = new HashMap<>();

    private McpServer.Answer answer(String message) {
        return server.answer(message.getBytes(UTF_8), headers::get, "Ada");
    }

    private JsonNode ask(String message) throws Exception {
        return JSON.readTree(answer(message).body().orElseThrow());
    }

    private JsonNode call(String method, String params) throws Exception {
        return ask(
                "{\"jsonrpc\":\"2.0\",\"id\":\"x\",\"method\":\""
                        + method
                        + "\",\"params\":"
                        + params
                        + "}");
    }

    // ---- revisions ----

    @Test
    void theStatelessRevisionNeedsNoHandshake() throws Exception {
        String meta = "{\"_meta\":{\"io.modelcontextprotocol/protocolVersion\":\"2026-07-28\"}}";
        headers.put("mcp-protocol-version", "2026-07-28");
        headers.put("mcp-method", "server/discover");
        assertThat(call("server/discover", meta).at("/result/supportedVersions"))
                .hasToString("[\"2026-07-28\"]");
        assertThat(call("server/discover", meta.replace("2026", "2099")).at("/error/data"))
                .hasToString("{\"requested\":\"2099-07-28\",\"supported\":[\"2026-07-28\"]}");
        assertThat(call("tools/list", meta).at("/error/code").asInt()).isEqualTo(-32020);
        headers.put("mcp-method", "tools/list");
        assertThat(call("tools/list", meta).path("result").fieldNames())
                .toIterable()
                .contains("tools", "resultType", "ttlMs", "cacheScope");
        String withoutMeta = "{\"jsonrpc\":\"2.0\",\"id\":1,\"method\":\"tools/list\"}";
        assertThat(answer(withoutMeta).status()).isEqualTo(400);

        headers.putAll(Map.of("mcp-method", "tools/call", "mcp-name", "greet"));
        JsonNode result =
                call("tools/call", "{\"name\":\"greet\"," + meta.substring(1)).path("result");
        assertThat(result.path("isError").asBoolean()).isTrue();
        assertThat(result.at("/content/0/text").asText()).contains("needs the argument who");
    }

    @ParameterizedTest
    @ValueSource(strings = {"{}", "[]", "{\"who\":{}}", "{\"who\":\"x\",\"tone\":\"loud\"}"})
    void theModelSeesItsWrongArguments(String arguments) throws Exception {
        JsonNode answer =
                call("tools/call", "{\"name\":\"greet\",\"arguments\":" + arguments + "}");
        assertThat(answer.at("/result/isError").asBoolean()).isTrue();
        assertThat(answer.at("/result/content/0/text").asText()).contains("argument");
    }

    @Test
    void aMisspelledToolIsRefusedWithTheNearestOne() throws Exception {
        assertThat(call("tools/call", "{\"name\":\"great\"}").at("/error/message").asText())
                .isEqualTo("there is no tool \"great\": did you mean greet?");
    }

    @Test
    void anUnknownArgumentIsRefusedWithTheKnownOnes() throws Exception {
        JsonNode answer = call("tools/call", "{\"name\":\"greet\",\"arguments\":{\"whom\":\"x\"}}");
        assertThat(answer.at("/result/isError").asBoolean()).isTrue();
        assertThat(answer.at("/result/content/0/text").asText())
                .isEqualTo("the tool greet has no argument \"whom\": expected one of [who, tone]");
        assertThat(call("tools/list", "{}").findValuesAsText("additionalProperties"))
                .containsExactly("false", "false");
    }

    @ParameterizedTest
    @ValueSource(strings = {"\"id\":1,\"method\":\"ping\"", "\"method\":\"notifications/x\""})
    void anUnknownRevisionInTheHeaderIsRefused(String fields) {
        String message = "{\"jsonrpc\":\"2.0\"," + fields + "}";
        headers.put("mcp-protocol-version", "2025-03-26");
        assertThat(answer(message).status()).isIn(200, 202);

        headers.put("mcp-protocol-version", "1999-01-01");
        McpServer.Answer answer = answer(message);
        assertThat(answer.status()).isEqualTo(400);
        assertThat(answer.body().orElseThrow()).contains("1999-01-01", "2025-06-18", "2026-07-28");
    }

    @Test
    void agreesOnARevision() throws Exception {
        String hello =
                "{\"jsonrpc\":\"2.0\",\"id\":0,\"method\":\"initialize\","
                        + "\"params\":{\"protocolVersion\":\"%s\"}}";
        for (String[] versions :
                new String[][] {
                    {"2025-03-26", "2025-03-26"},
                    {"2025-06-18", "2025-06-18"},
                    {"2025-11-25", "2025-11-25"},
                    {"1999-01-01", "2025-11-25"}
                }) {
            JsonNode result =
                    JSON.readTree(
                                    answer(hello.formatted(versions[0]))
                                            .body()
                                            .orElseThrow())
                            .path("result");
            assertThat(result.path("protocolVersion").asText()).isEqualTo(versions[1]);
            assertThat(result.path("serverInfo").path("name").asText()).isEqualTo("tempo");
            assertThat(result.path("capabilities").has("tools")).isTrue();
            assertThat(result.path("capabilities").has("resources")).isTrue();
        }
    }

    // ---- malformed messages ----

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    {                                                  | -32700
                    hello                                              | -32700
                    ''                                                 | -32600
                    7                                                  | -32600
                    [{"jsonrpc":"2.0","id":1,"method":"ping"}]         | -32600
                    {"id":1,"method":"ping"}                           | -32600
                    {"jsonrpc":"1.0","id":1,"method":"ping"}           | -32600
                    {"jsonrpc":"2.0","id":{},"method":"ping"}          | -32600
                    {"jsonrpc":"2.0","id":1}                           | -32600
                    {"jsonrpc":"2.0","id":1,"method":5}                | -32600
                    {"jsonrpc":"2.0","id":1,"method":"prompts/list"}   | -32601
                    {"jsonrpc":"2.0","id":1,"method":"tools/call"}     | -32602
                    {"jsonrpc":"2.0","id":1,"method":"resources/read","params":{"uri":"file:///etc/passwd"}} | -32002
                    """)
    void malformedMessagesGetTheirCode(String message, int code) throws Exception {
        JsonNode answer = ask(message);
        assertThat(answer.path("error").path("code").asInt()).isEqualTo(code);
        assertThat(answer.path("error").path("message").asText()).isNotEmpty();
        assertThat(answer.path("jsonrpc").asText()).isEqualTo("2.0");
        assertThat(answer.has("id")).isTrue();
    }

    @Property(tries = 300)
    void anyTextIsAnsweredOrRefused(@ForAll String message) throws Exception {
        answer(message)
                .body()
                .ifPresent(body -> assertThat(body).contains("\"error\""));
    }

    @Test
    void deeplyNestedMessagesAreRefused() throws Exception {
        assertThat(ask("[".repeat(100_000)).path("error").path("code").asInt()).isEqualTo(-32700);
    }

    @Test
    void notificationsAndRepliesTakeNoAnswer() throws Exception {
        for (String message :
                new String[] {
                    "{\"jsonrpc\":\"2.0\",\"method\":\"notifications/initialized\"}",
                    "{\"jsonrpc\":\"2.0\",\"id\":3,\"result\":{}}"
                }) {
            assertThat(answer(message).body()).isEmpty();
        }
    }

    // ---- tools and documents ----

    @Test
    void toolsAreListedAndUsed() throws Exception {
        JsonNode greet = call("tools/list", "{}").path("result").path("tools").path(0);
        assertThat(greet.path("name").asText()).isEqualTo("greet");
        assertThat(greet.path("inputSchema").path("required").toString()).isEqualTo("[\"who\"]");
        assertThat(greet.path("annotations").path("readOnlyHint").asBoolean()).isTrue();
        JsonNode result =
                call(
                                "tools/call",
                                "{\"name\":\"greet\",\"arguments\":{\"who\":\"Bob\",\"tone\":\"\"}}")
                        .path("result");
        assertThat(result.path("content").path(0).path("text").asText())
                .isEqualTo("Ada greets {who=Bob}");
        JsonNode meta = result.path("content").path(0).path("_meta");
        assertThat(meta.path("type").asText()).isEqualTo("greeting");
        assertThat(meta.path("encoding").asText()).isEqualTo("json");
        assertThat(result.has("isError")).isFalse();
    }

    @Test
    void aToolThatFailsTellsTheModel() throws Exception {
        JsonNode result = call("tools/call", "{\"name\":\"fail\"}").path("result");
        assertThat(result.path("isError").asBoolean()).isTrue();
        assertThat(result.path("content").path(0).path("text").asText()).isEqualTo("out of order");
    }

    @Test
    void documentsAreListedAndRead() throws Exception {
        List<String> uris = new ArrayList<>();
        call("resources/list", "{}")
                .path("result")
                .path("resources")
                .forEach(document -> uris.add(document.path("uri").asText()));
        assertThat(uris)
                .containsExactly(
                        "docs://traceql/query",
                        "docs://traceql/basic",
                        "docs://traceql/aggregates",
                        "docs://traceql/structural",
                        "docs://traceql/metrics",
                        "docs://traceql/recipes",
                        "docs://config/overview",
                        "docs://config/reference");
        for (String uri : uris) {
            JsonNode content =
                    call("resources/read", "{\"uri\":\"" + uri + "\"}")
                            .path("result")
                            .path("contents")
                            .path(0);
            assertThat(content.path("text").asText()).startsWith("# ");
            assertThat(content.path("mimeType").asText()).isEqualTo("text/markdown");
        }
    }

    @Test
    void everyExampleOfTheDocumentsIsAQuery() {
        int queries = 0;
        for (Documents.Document document : Documents.all()) {
            Matcher blocks =
                    Pattern.compile("```traceql\n(.*?)```", Pattern.DOTALL)
                            .matcher(document.text());
            while (blocks.find()) {
                for (String query : blocks.group(1).strip().split("\n")) {
                    TraceQl.parseAndValidate(query);
                    queries++;
                }
            }
        }
        assertThat(queries).isGreaterThan(20);
    }
}
