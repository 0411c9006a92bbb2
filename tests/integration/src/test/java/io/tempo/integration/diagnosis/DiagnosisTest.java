package io.tempo.integration.diagnosis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.ByteString;

import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.Status;
import io.tempo.app.Outcome;
import io.tempo.app.demo.DemoShop;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.Golden;
import io.tempo.integration.RestartedService;
import io.tempo.integration.TempoClient;
import io.tempo.integration.TestTempo;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;

/** The incidents of the demo shop, solved through the API, the command line and MCP. */
@FullSuite
class DiagnosisTest {

    private static final Instant NOW = Instant.now().truncatedTo(ChronoUnit.SECONDS);
    private static final String ALL = minutes(40, 0);
    private static final String LARGE_TRACE = "ab".repeat(16);

    @TempDir private static Path folder;

    private static TestTempo tempo;
    private static TempoClient client;
    private static String session;

    @BeforeAll
    static void start() throws Exception {
        tempo = TestTempo.start(folder, "query_frontend: {mcp_server: {enabled: true}}");
        client = tempo.client();
        DemoShop shop = new DemoShop(1, NOW);
        for (int minute = 40; minute > 0; minute -= 5) {
            tempo.send(TempoClient.OTLP, shop.traffic(ago(minute), ago(minute - 5)).toByteArray());
        }
        tempo.send(TempoClient.OTLP, largeTrace());
        session =
                mcp("{\"jsonrpc\": \"2.0\", \"id\": 1, \"method\": \"initialize\", \"params\": {}}")
                        .headers()
                        .firstValue("Mcp-Session-Id")
                        .orElseThrow();
    }

    @AfterAll
    static void stop() {
        client.close();
        tempo.close();
    }

    @Test
    void theMapIsTheSameForTheCommandLineAndMcp() throws Exception {
        JsonNode edges = client.json("/api/map?" + minutes(25, 17)).path("edges");
        assertThat(tool("get-service-map", "short", "false").path("edges")).isEqualTo(edges);
        assertThat(command("map"))
                .containsPattern("FAILING +REQUESTS +FAILED")
                .containsPattern(
                        "storefront +orders +%s +%s "
                                .formatted(edges.at("/0/calls"), edges.at("/0/failed")));
    }

    @Test
    void theApiTheCommandAndMcpSelectTheSameRuns() throws Exception {
        Instant end = ago(600);
        tempo.send("application/json", RestartedService.spans(end.getEpochSecond() - 100));
        String range = "start=" + (end.getEpochSecond() - 3600) + "&end=" + end.getEpochSecond();
        RestartedService.check(client.json("/api/changes?lastRuns=true&" + range));
        assertThat(client.json("/api/changes?" + range).path("findings")).isEmpty();
        assertThat(refusal("/api/changes?lastRuns=true&baselineStart=1"))
                .contains("leave out baselineStart");

        JsonNode ofMcp = tool("get-changes", "start", "", "end", end.toString());
        RestartedService.check(ofMcp);
        assertThat(ofMcp.at("/baseline/name").asText()).isEqualTo("the previous run");
        RestartedService.check(
                tool("get-changes", "start", "", "since", "1h", "end", end.toString()));
        try (TestTempo own = TestTempo.start(folder.resolve("runs"))) {
            own.send("application/json", RestartedService.spans(NOW.getEpochSecond() - 100));
            String url = "--url=" + own.http("");
            assertThat(Outcome.of("query", "changes", url).out())
                    .contains(
                            "the newest run of restarted",
                            "the previous run",
                            "new error in 1 of 2 requests",
                            "no coupon",
                            "error gone: restarted GET /",
                            "disk full");
            assertThat(Outcome.of("query", "changes", "--since=2h", url).out())
                    .contains("the previous run", "no coupon");
            assertThat(Outcome.of("query", "changes", "--baseline-start=2h", url).out())
                    .contains("the baseline is empty")
                    .doesNotContain("no changes", "newest run");
        }
    }

    @Test
    void changesAreFoundWithOneQueryAtATime(@TempDir Path data) throws Exception {
        try (TestTempo limited =
                        TestTempo.start(data, "query_frontend: {max_outstanding_per_tenant: 1}");
                TempoClient asker = limited.client()) {
            // The baseline and the current traces are not always drawn at the same moment.
            for (int i = 0; i < 50; i++) {
                assertThat(asker.get("/api/changes?since=1h").statusCode()).isEqualTo(200);
            }
        }
    }

    @Test
    void groupsKeepFailuresApartFromHandledErrors() throws Exception {
        JsonNode report = client.json("/api/errors?step=5m&" + ALL);
        assertThat(report.path("groups"))
                .extracting(group -> group.path("peer").asText(), DiagnosisTest::isHarmless)
                .extracting(Object::toString)
                .containsExactly(
                        "(\"bank.example\", false)",
                        "(\"postgresql orders-db/orders\", false)",
                        "(\"coupons.example\", true)",
                        "(\"redis\", true)");
        assertThat(report.at("/groups/2/message").asText())
                .isEqualTo("HTTP 404 from coupons.example");
        assertThat(report.path("failedRequests").asInt())
                .isEqualTo(matches("{ nestedSetParent < 0 && status = error }"));
        for (JsonNode group : report.path("groups")) {
            assertThat(group.path("requests").asInt())
                    .isEqualTo(matches(group.path("query").asText()))
                    .isEqualTo(group.path("counts").valueStream().mapToInt(JsonNode::asInt).sum());
        }
        // The outage begins with the fourth of the eight steps.
        assertThat(report.at("/groups/0/counts/3").asInt())
                .isGreaterThan(10 * report.at("/groups/0/counts/1").asInt());
    }

    @Test
    void aGroupSaysWhichTenantIsHitAndNamesNoneIfAllAre() throws Exception {
        JsonNode groups = client.json("/api/errors?" + ALL).path("groups");
        String constraint = "/api/errors/" + groups.at("/1/id").asText() + "?" + ALL;
        for (String query : List.of("", "{ status = error }", "{ status = error } | count() > 1")) {
            assertThat(client.json(constraint + parameter("q", query)).path("text").asText())
                    .matches(
                            "\\d+ requests, all POST /checkout; tenant.id globex 100% \\(others"
                                    + " \\d\\d%\\); \\d+ users; 1 pod");
        }
        JsonNode bank = client.json("/api/errors/" + groups.at("/0/id").asText() + "?" + ALL);
        assertThat(bank.path("text").asText()).contains("4 tenants").doesNotContain("others");
        assertThat(client.get("/api/errors/0123?" + ALL).statusCode()).isEqualTo(404);
    }

    @Test
    void nowAgainstBeforeNamesTheOutage() throws Exception {
        JsonNode report = client.json("/api/changes?" + minutes(25, 17));
        assertThat(report.at("/findings/0/kind").asText()).isEqualTo("errors");
        assertThat(report.at("/findings/0/service").asText()).isEqualTo("payment");
        assertThat(report.at("/findings/0/text").asText())
                .matches(
                        "payment POST to bank.example: [\\d.]+% → [78]\\d% failed; \\d+ ms → 800"
                                + " ms");
        JsonNode node = report.path("tree").path(report.at("/findings/0/nodes/0").asInt());
        assertThat(node.at("/current/errorShare").asDouble()).isBetween(0.7, 0.9);
        String example = report.at("/findings/0/example/traceID").asText();
        assertThat(client.json("/api/v2/traces/" + example + "/cause").at("/cause/spanID"))
                .isEqualTo(report.at("/findings/0/example/spanID"));
    }

    @Test
    void oneVersionAgainstAnotherNamesTheRepeatedQuery() throws Exception {
        JsonNode findings =
                changes(
                                "{ resource.service.version = `2.5.0` }",
                                "{ resource.service.version = `2.4.4` }")
                        .path("findings");
        assertThat(findings.findValuesAsText("service")).containsOnly("cart");
        assertThat(findings.at("/0/text").asText())
                .matches(
                        "cart SELECT cents FROM prices .* to postgresql cart-db/cart: 1 → 2\\d"
                                + " calls, \\+1\\d\\d ms");
        assertThat(findings.at("/0/caller").asText()).isEqualTo("storefront");
    }

    @Test
    void aSelectionIsComparedWithTheRestOfTheSameOperation() throws Exception {
        JsonNode report =
                changes("{ rootName = `GET /products/{id}` && trace:duration > 300ms }", "{ }");
        assertThat(report.path("findings")).hasSize(1);
        assertThat(report.at("/findings/0/operation").asText())
                .isEqualTo("SELECT sum(amount) FROM stock_movements WHERE product_id = ?");
        assertThat(report.at("/attributes/0/values/0/value").asText()).isEqualTo("/products/7");
        assertThat(report.at("/findings/0/before").asDouble()).isBetween(6.0, 8.0);
        assertThat(report.at("/baseline/sample/sampled").asBoolean()).isTrue();
        assertThat(
                        report.at("/baseline/sample/total").asInt()
                                + report.at("/current/sample/total").asInt())
                .isCloseTo(matches("{ }"), withinPercentage(10));
    }

    @Test
    void aModelAsksForRecentChangesAndLearnsTheVersion() throws Exception {
        JsonNode relative =
                tool(
                        "get-changes",
                        "start",
                        "now-10m",
                        "end",
                        "now",
                        "query",
                        "{ rootName = `GET /cart` }");
        assertThat(relative.path("attributes").findValuesAsText("value")).contains("2.5.0");
        JsonNode since = tool("get-changes", "start", "", "since", "5m").path("current");
        assertThat(
                        Duration.between(
                                Instant.parse(since.path("start").asText()),
                                Instant.parse(since.path("end").asText())))
                .hasMinutes(5);
        assertThat(tool("traceql-search", "query", "{ }").at("/traces/0").fieldNames())
                .toIterable()
                .contains("spanSets", "spanSet");
    }

    @Test
    void whereNothingChangedThereIsNoFinding() throws Exception {
        assertThat(client.json("/api/changes?" + minutes(33, 26)).path("findings")).isEmpty();
        assertThat(changes("{ trace:id =~ `.*[0-7]` }", "{ }").path("findings")).isEmpty();
        assertThat(client.json("/api/changes?" + ALL).path("warnings").toString())
                .contains("The baseline has no traces.");
    }

    @Test
    void mistakesAreNamed() throws Exception {
        assertThat(refusal("/api/changes/attributes")).contains("invalid plan", "attributePlan");
        assertThat(refusal("/api/changes/attributes?plan=%25")).contains("invalid plan");
        assertThat(refusal("/api/changes?baselineStart=5")).contains("baseline", "together");
        assertThat(refusal("/api/changes?" + parameter("baselineQ", "{")))
                .contains("baseline", "parse");
        assertThat(refusal("/api/errors?" + parameter("q", "{ } | rate()")))
                .contains("metrics query");
        assertThat(refusal("/api/errors?step=often")).contains("step");
    }

    @Test
    void aTraceThatIsSentHasTheSameCauseAsOneThatIsStored() throws Exception {
        String stored = client.get("/api/v2/traces/" + LARGE_TRACE + "/cause").body();
        assertThat(stored).contains("row 1234 is locked");
        ObjectMapper json = new ObjectMapper();
        String body = post("/api/v2/traces/cause", TempoClient.OTLP, largeTrace()).body();
        ObjectNode sent = (ObjectNode) json.readTree(body);
        assertThat(sent.remove("spanSet").findValues("spanID")).contains(sent.at("/cause/spanID"));
        assertThat(sent).isEqualTo(json.readTree(stored));
        assertThat(post("/api/v2/traces/cause", "application/json", largeTrace()).statusCode())
                .isEqualTo(400);
        assertThat(client.get("/api/v2/traces/1/cause").statusCode()).isEqualTo(404);
    }

    @Test
    void theCommandLineAndMcpGiveTheAnswersOfTheApi() throws Exception {
        JsonNode changes = client.json("/api/changes?" + minutes(25, 17));
        String finding = changes.at("/findings/0/text").asText();
        assertThat(command("changes", "--tree").replace("->", "→"))
                .contains(" 1. " + finding, "SELF TIME");
        assertThat(tool("get-changes").at("/findings/0/text").asText()).isEqualTo(finding);

        String group = client.json("/api/errors?" + minutes(25, 17)).at("/groups/0/id").asText();
        String hit =
                client.json("/api/errors/" + group + "?" + minutes(25, 17)).path("text").asText();
        assertThat(command("errors")).contains(group, "payment POST to bank.example");
        assertThat(command("errors", "--group", group)).contains(hit);
        String both =
                group
                        + ","
                        + client.json("/api/errors?" + minutes(25, 17)).at("/groups/1/id").asText();
        assertThat(tool("get-errors", "group_id", both).path("parts")).hasSize(2);
        assertThat(command("errors", "--group", both))
                .containsPattern("(?s)\\d x .*\\d x .*tenant.id: \\w+, ");
        assertThat(tool("get-errors").at("/groups/0/id").asText()).isEqualTo(group);
        assertThat(tool("get-errors").at("/groups/0/stackTrace").asText())
                .contains("BankClient.charge");
        assertThat(tool("get-errors", "group_id", group).path("text").asText()).isEqualTo(hit);
    }

    @Test
    void theOutageIsOneIncidentForTheApiTheCommandLineAndMcp() throws Exception {
        JsonNode outage = client.json("/api/incidents?" + minutes(25, 17)).at("/incidents/0");
        assertThat(outage.path("kind").asText()).isEqualTo("errors");
        assertThat(outage.path("service").asText()).isEqualTo("payment");
        // Fewer mails follow from the outage, so their return to normal is no incident.
        assertThat(
                        client.json("/api/incidents?" + ALL)
                                .path("incidents")
                                .findValuesAsText("service"))
                .contains("payment", "cart")
                .doesNotContain("mail");

        String text = outage.path("text").asText();
        assertThat(command("incidents").replace("->", "→"))
                .contains(" 1. " + text, outage.at("/cause/group").asText());
        JsonNode told = tool("get-incidents").at("/incidents/0");
        assertThat(told.fieldNames()).toIterable().startsWith("text", "cause");
        assertThat(told.path("text").asText()).isEqualTo(text);
        assertThat(Instant.parse(told.path("start").asText()).toEpochMilli())
                .isEqualTo(outage.path("startUnixMs").asLong());
    }

    @Test
    void anIncidentNamesTheReleaseOfItsOwnEnvironment() throws Exception {
        ExportTraceServiceRequest.Builder request = ExportTraceServiceRequest.newBuilder();
        for (int i = 0; i < 1200; i++) {
            int minute = i / 20;
            boolean isProduction = i % 2 == 0;
            // Staging has 8.1 half an hour sooner, and goes on to 8.2 as production gets 8.1.
            int release = (minute >= 45 ? 1 : 0) + (!isProduction && minute >= 15 ? 1 : 0);
            long start = ago(300).plusSeconds(3L * i).toEpochMilli() * 1_000_000;
            long millis = (isProduction && release == 1 ? 200L : 20L) + i % 5;
            ResourceSpans.Builder resource = request.addResourceSpansBuilder();
            Map.of(
                            "service.name",
                            "basket",
                            "service.version",
                            "8." + release,
                            "deployment.environment.name",
                            isProduction ? "production" : "staging")
                    .forEach((key, value) ->
                            resource.getResourceBuilder()
                                    .addAttributesBuilder()
                                    .setKey(key)
                                    .getValueBuilder()
                                    .setStringValue(value));
            resource.addScopeSpansBuilder()
                    .addSpansBuilder()
                    .setTraceId(spanId(i).concat(spanId(i)))
                    .setSpanId(spanId(i))
                    .setName("GET /basket")
                    .setKind(Span.SpanKind.SPAN_KIND_SERVER)
                    .setStartTimeUnixNano(start)
                    .setEndTimeUnixNano(start + millis * 1_000_000);
        }
        tempo.send(TempoClient.OTLP, request.build().toByteArray());

        String production = parameter("q", "{ .deployment.environment.name = `production` }");
        JsonNode release =
                client.json("/api/incidents?" + minutes(300, 240) + production)
                        .at("/incidents/0/release");
        assertThat(release.path("version").asText()).isEqualTo("8.1");
        assertThat(release.path("previous").asText()).isEqualTo("8.0");
    }

    @Test
    void shortAnswersHaveAFewKilobytesAndTheSameFigures() throws Exception {
        String count = "{ } | count_over_time() by (resource.service.name)";
        JsonNode counts = tool("traceql-metrics-range", "query", count, "short", "true");
        JsonNode totals = tool("traceql-metrics-instant", "query", count, "short", "true");
        assertThat(counts.has("omitted")).isFalse();
        assertThat(counts.path("series").findValuesAsText("resource.service.name"))
                .hasSizeGreaterThan(5)
                .containsExactlyInAnyOrderElementsOf(
                        totals.findValuesAsText("resource.service.name"));
        assertThat(counts.at("/series/0/values"))
                .hasSameSizeAs(counts.path("times"))
                .hasSizeBetween(12, 14);

        JsonNode found =
                tool("traceql-search", "query", "{ trace:outcome = `failed` }", "short", "true");
        assertThat(found.path("traces")).hasSizeGreaterThan(4);
        JsonNode trace =
                tool(
                        "get-trace",
                        "trace_id",
                        found.at("/traces/0/traceID").asText(),
                        "short",
                        "true");
        assertThat(trace.fieldNames()).toIterable().startsWith("outcome", "cause");
        assertThat(trace.path("trace").findValuesAsText("spanId"))
                .contains(trace.at("/cause/spanID").asText());

        JsonNode errors = tool("get-errors");
        assertThat(errors.at("/groups/0/failed"))
                .isEqualTo(tool("get-errors", "short", "false").at("/groups/0/failed"));
        for (JsonNode answer :
                List.of(
                        counts,
                        found,
                        trace,
                        errors,
                        tool("get-changes"),
                        tool("get-service-map"),
                        tool("get-incidents"))) {

            assertThat(answer.toString()).hasSizeLessThan(6500);
        }
    }

    @Test
    void aLargeTraceIsShortenedToItsCauseAndSaysHowToGetTheRest() throws Exception {
        JsonNode answer = tool("get-trace", "trace_id", LARGE_TRACE);
        List<String> names = answer.path("trace").findValuesAsText("name");
        assertThat(names).contains("import", "row 1234", "row 2999").doesNotContain("row 7");
        assertThat(answer.path("omitted").asText()).contains("of 3000 spans", "query");

        JsonNode some = tool("get-trace", "trace_id", LARGE_TRACE, "query", "{ name = `row 7` }");
        assertThat(some.path("trace").findValuesAsText("name")).containsOnly("", "row 7");
        assertThat(some.has("omitted")).isFalse();
        assertThat(some.path("cause")).isEqualTo(answer.path("cause"));
    }

    @Test
    void manySeriesAreShortenedToo() throws Exception {
        JsonNode answer = tool("traceql-metrics-range", "query", "{ } | rate() by (span.user.id)");
        assertThat(answer.path("series")).isNotEmpty();
        assertThat(answer.path("omitted").asText()).contains("largest values were kept", "topk");
    }

    private static boolean isHarmless(JsonNode group) {
        return group.path("failed").asInt() == 0;
    }

    private static Instant ago(int minutes) {
        return NOW.minus(Duration.ofMinutes(minutes));
    }

    private static String minutes(int from, int to) {
        return "start=" + ago(from).getEpochSecond() + "&end=" + ago(to).getEpochSecond();
    }

    private static String parameter(String name, String value) {
        return "&" + name + "=" + TestTempo.encode(value);
    }

    private static int matches(String query) throws Exception {
        return client.json("/api/search?limit=10000&" + ALL + parameter("q", query))
                .path("traces")
                .size();
    }

    private static JsonNode changes(String query, String baseline) throws Exception {
        return client.json(
                "/api/changes?" + ALL + parameter("q", query) + parameter("baselineQ", baseline));
    }

    private static String refusal(String path) throws Exception {
        HttpResponse<String> response = client.get(path);
        assertThat(response.statusCode()).as(response.body()).isEqualTo(400);
        return response.body();
    }

    /** Runs {@code tempo query} on the time of the outage. */
    private static String command(String... arguments) {
        List<String> all = new ArrayList<>(List.of("query"));
        all.addAll(List.of(arguments));
        all.addAll(List.of("--url", tempo.http("").toString()));
        all.addAll(List.of("--start", ago(25).toString(), "--end", ago(17).toString()));
        Outcome outcome = Outcome.of(all.toArray(String[]::new));
        assertThat(outcome.code()).as(outcome.err()).isZero();
        return outcome.out();
    }

    /** Calls a tool on the time of the outage; its whole response must fit a model. */
    private static JsonNode tool(String name, String... arguments) throws Exception {
        ObjectNode message = JsonNodeFactory.instance.objectNode();
        message.put("jsonrpc", "2.0").put("id", 2).put("method", "tools/call");
        ObjectNode given = message.putObject("params").put("name", name).putObject("arguments");
        if (!name.equals("get-trace")) {
            given.put("start", ago(25).toString()).put("end", ago(17).toString());
        }
        for (int i = 0; i < arguments.length; i += 2) {
            given.put(arguments[i], arguments[i + 1]);
        }
        String body = mcp(message.toString(), "Mcp-Session-Id", session).body();
        assertThat(body.getBytes(StandardCharsets.UTF_8).length).isLessThan(50_000);
        assertThat(body).doesNotContain("isError");
        return Golden.parse(Golden.parse(body).at("/result/content/0/text").asText());
    }

    private static HttpResponse<String> mcp(String message, String... headers) throws Exception {
        return post(
                "/api/mcp", "application/json", message.getBytes(StandardCharsets.UTF_8), headers);
    }

    private static HttpResponse<String> post(
            String path, String type, byte[] body, String... headers) throws Exception {
        HttpRequest.Builder request =
                client.request(path)
                        .header("Content-Type", type)
                        .POST(HttpRequest.BodyPublishers.ofByteArray(body));
        if (headers.length > 0) {
            request.headers(headers);
        }
        return client.http().send(request.build(), HttpResponse.BodyHandlers.ofString());
    }

    /** An import, long before the shop's traces. Later rows take longer, and one fails. */
    private static byte[] largeTrace() {
        long start = ago(100).toEpochMilli() * 1_000_000;
        ExportTraceServiceRequest.Builder request = ExportTraceServiceRequest.newBuilder();
        // Above the length that the listener allows other requests.
        String padding = "x".repeat(1 << 20);
        ScopeSpans.Builder spans =
                request.addResourceSpansBuilder().setSchemaUrl(padding).addScopeSpansBuilder();
        for (int row = 0; row < 3000; row++) {
            Span.Builder span =
                    spans.addSpansBuilder()
                            .setTraceId(ByteString.copyFrom(HexFormat.of().parseHex(LARGE_TRACE)))
                            .setSpanId(spanId(row))
                            .setParentSpanId(row == 0 ? ByteString.EMPTY : spanId(0))
                            .setName(row == 0 ? "import" : "row " + row)
                            .setStartTimeUnixNano(start)
                            .setEndTimeUnixNano(start + (row == 0 ? 3000 : row) * 1000L);
            if (row == 0 || row == 1234) {
                span.getStatusBuilder()
                        .setCode(Status.StatusCode.STATUS_CODE_ERROR)
                        .setMessage(row == 0 ? "" : "row 1234 is locked");
            }
        }
        return request.build().toByteArray();
    }

    private static ByteString spanId(int row) {
        return ByteString.copyFrom(HexFormat.of().parseHex(HexFormat.of().toHexDigits(row + 1L)));
    }
}
