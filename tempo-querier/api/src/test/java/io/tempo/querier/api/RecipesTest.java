package io.tempo.querier.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.summingDouble;

import com.fasterxml.jackson.databind.JsonNode;
import com.linecorp.armeria.client.WebClient;
import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.ServerBuilder;

import io.tempo.core.testing.Golden;
import io.tempo.core.testing.Seeds;
import io.tempo.core.testing.TestServers;
import io.tempo.core.testing.TestSpans;
import io.tempo.querier.TestQueriers;
import io.tempo.querier.api.mcp.Documents;
import io.tempo.querier.api.request.QueryLimits;
import io.tempo.querier.frontend.FrontendKit;
import io.tempo.querier.frontend.queue.LocalWorkers;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Runs the queries of {@code docs/recipes.md} on traces that are split over two blocks. */
final class RecipesTest {

    private static final long MILLISECOND = 1_000_000;

    /** A day before the kit's own traces. */
    private static final long START_SECONDS = Golden.WINDOW_START_SECONDS - 86_400;

    private static final String LARGE_CALLS =
            "{ span.gen_ai.operation.name = `chat` && span.gen_ai.request.model = `large` }";

    /** A root with a handler, which runs a query and an agent with one model call. */
    private record Request(
            long id,
            String customer,
            String route,
            String conversation,
            String model,
            long inputTokens,
            long outputTokens,
            long queryMillis,
            long pauseMillis,
            boolean hasOrphan) {

        long millis() {
            return queryMillis + 100 + pauseMillis;
        }

        double cost() {
            return 2e-6 * inputTokens + 10e-6 * outputTokens;
        }

        boolean isLarge() {
            return model.equals("large");
        }
    }

    private static final List<Request> requests = new ArrayList<>();
    private static FrontendKit kit;
    private static LocalWorkers workers;
    private static QueryApi api;
    private static Server server;

    @BeforeAll
    static void start() throws IOException {
        kit = new FrontendKit();
        Random random = new Random(Seeds.ofRun());
        TestSpans[] blocks = {new TestSpans(), new TestSpans()};
        for (int id = 1; id <= 200; id++) {
            // Conversation 0 uses only the large model, and conversation 1 only the small one.
            int conversation = id % 10;
            boolean isLarge = conversation == 0 || (conversation > 1 && id % 20 < 10);
            Request request =
                    new Request(
                            id,
                            List.of("acme", "globex", "nil").get(random.nextInt(3)),
                            random.nextBoolean() ? "/chat" : "/checkout",
                            "c" + conversation,
                            isLarge ? "large" : "small",
                            random.nextInt(1, 5000),
                            random.nextInt(1, 500),
                            random.nextInt(1, 600),
                            id % 7 == 0 ? 700 : 0,
                            id % 9 == 0);
            requests.add(request);
            write(request, blocks[0], blocks[random.nextInt(2)], blocks[random.nextInt(2)]);
        }
        kit.store(new UUID(7, 0), blocks[0].columns());
        kit.store(new UUID(7, 1), blocks[1].columns());

        workers = new LocalWorkers(kit.queue, TestQueriers.of(kit.store), 1, 1, 0);
        QueryLimits limits = new QueryLimits(Duration.ZERO, Duration.ZERO, 0, 0, 100, false, false);
        api = new QueryApi(kit.frontend, kit.config, _ -> limits, FrontendKit.CLOCK);
        ServerBuilder builder = TestServers.builder();
        api.register(builder, "");
        server = builder.build();
        server.start().join();
    }

    private static void write(Request request, TestSpans roots, TestSpans middle, TestSpans calls) {
        long start = (START_SECONDS + request.id) * 1000 * MILLISECOND;
        long afterQuery = start + request.queryMillis * MILLISECOND;
        roots.begin(request.id, 1, 0)
                .kind(TestSpans.SERVER)
                .time(start, request.millis() * MILLISECOND)
                .attribute("http.route", request.route)
                .end();
        middle.begin(request.id, 2, 1)
                .time(start, request.millis() * MILLISECOND)
                .attribute("http.route", "/inner");
        if (!request.customer.equals("nil")) {
            middle.attribute("customer.id", request.customer);
        }
        middle.end();
        calls.begin(request.id, 3, 2)
                .kind(TestSpans.CLIENT)
                .time(start, request.queryMillis * MILLISECOND)
                .attribute("db.system.name", "postgresql")
                .end();
        withUsage(middle.begin(request.id, 4, 2), request, "invoke_agent", afterQuery)
                .attribute("gen_ai.conversation.id", request.conversation)
                .end();
        withUsage(calls.begin(request.id, 5, 4), request, "chat", afterQuery).end();
        if (request.hasOrphan) {
            calls.begin(request.id, 6, 99).time(start, MILLISECOND).end();
            middle.begin(request.id, 7, 6).time(start, MILLISECOND).end();
        }
    }

    private static TestSpans withUsage(
            TestSpans span, Request request, String operation, long startNanos) {
        return span.time(startNanos, 100 * MILLISECOND)
                .attribute("gen_ai.operation.name", operation)
                .attribute("gen_ai.request.model", request.model)
                .attribute("gen_ai.usage.input_tokens", request.inputTokens)
                .attribute("gen_ai.usage.output_tokens", request.outputTokens);
    }

    @AfterAll
    static void stop() throws Exception {
        kit.queue.close();
        workers.close();
        server.stop().join();
        api.close();
    }

    @Test
    void mcpServesThePageOfTheManual() throws IOException {
        assertThat(Documents.text("traceql-recipes"))
                .as("mcp/traceql-recipes.md, which is a copy of docs/recipes.md")
                .isEqualTo(Files.readString(Path.of("../../docs/recipes.md")));
        assertThat(recipes()).as("the recipes that the tests below run").hasSize(9);
    }

    @Test
    void latencyByCustomer() {
        Map<String, Double> found = values(recipe("Latency by customer"));
        assertThat(found).hasSize(6);
        requests.stream()
                .collect(groupingBy(Request::customer))
                .forEach((customer, own) -> {
                    long[] millis = own.stream().mapToLong(Request::millis).sorted().toArray();
                    for (double quantile : new double[] {0.5, 0.95}) {
                        long exact = millis[(int) Math.ceil(quantile * millis.length) - 1];
                        assertThat(found.get(customer + " " + quantile))
                                .isCloseTo(exact / 1e3, withinPercentage(1.01));
                    }
                });
    }

    @Test
    void shareOfRequestsUnderAnObjective() {
        check(
                "Share of requests under an objective",
                _ -> true,
                _ -> "",
                one -> one.millis() < 500 ? 100.0 / requests.size() : 0);
    }

    @Test
    void tokensCountOnlyModelCalls() {
        check("Tokens by model", _ -> true, Request::model, Request::inputTokens);
        check(
                "Tokens by conversation",
                _ -> true,
                one -> one.conversation + " " + one.model,
                Request::inputTokens);
    }

    @Test
    void costCountsOnlyModelCalls() {
        check("Cost of a model", Request::isLarge, _ -> "", Request::cost);
        check("Cost by conversation", Request::isLarge, Request::conversation, Request::cost);
    }

    @Test
    void databaseTimeHasTheRouteOfTheRoot() {
        check(
                "Time in the database by route",
                _ -> true,
                Request::route,
                one -> one.queryMillis / 1e3);
    }

    @Test
    void pausesAndOrphansAreFound() {
        assertThat(spans(recipe("Pauses")))
                .containsExactlyInAnyOrderElementsOf(spanOf(one -> one.pauseMillis > 500, 2));
        assertThat(spans(recipe("Orphan spans")))
                .containsExactlyInAnyOrderElementsOf(spanOf(Request::hasOrphan, 6));
    }

    @Test
    void sumsAndDifferencesReportDroppedSeriesAndStayComplete() {
        String large =
                "(" + LARGE_CALLS + " | count_over_time() by (trace.gen_ai.conversation.id))";
        String small = large.replace("large", "small");
        for (String route : List.of("metrics/query", "metrics/query_range")) {
            for (String operator : List.of("+", "-")) {
                JsonNode response = get(route, large + operator + small);
                assertThat(response.path("series")).hasSize(8);
                assertThat(response.has("status")).isFalse();
                assertThat(response.path("message").asText())
                        .startsWith("'" + operator + "' dropped 2 series");
            }
            assertThat(get(route, large + "/" + small).has("message")).isFalse();
            assertThat(get(route, large + "+" + large).has("message")).isFalse();
            assertThat(get(route, large + "+ ({ } | count_over_time())").has("message")).isFalse();
            assertThat(get(route, large + "+ ({ } | sum_over_time(.no))").path("message").asText())
                    .startsWith("'+' dropped 9 series");
        }
    }

    @Test
    void tagValuesOfATraceAreNotLimitedToTheMatchingSpans() {
        JsonNode response = get("v2/search/tag/trace.customer.id/values", "{ kind = client }");
        assertThat(response.findValuesAsText("value")).containsExactly("acme", "globex");
    }

    private static void check(
            String title,
            Predicate<Request> counts,
            Function<Request, String> labels,
            ToDoubleFunction<Request> value) {
        Map<String, Double> truth =
                requests.stream().filter(counts).collect(groupingBy(labels, summingDouble(value)));
        Map<String, Double> found = values(recipe(title));
        assertThat(found).containsOnlyKeys(truth.keySet());
        truth.forEach((key, sum) ->
                assertThat(found.get(key)).as(key).isCloseTo(sum, withinPercentage(1e-6)));
    }

    /** The query under each heading. */
    private static Map<String, String> recipes() {
        return Pattern.compile("## ([^\n]+)\n.*?```traceql\n(.*?)\n```", Pattern.DOTALL)
                .matcher(Documents.text("traceql-recipes"))
                .results()
                .collect(Collectors.toMap((MatchResult m) -> m.group(1), m -> m.group(2)));
    }

    private static String recipe(String title) {
        assertThat(recipes()).containsKey(title);
        return recipes().get(title);
    }

    /** The values of an instant query, by the values of their labels. */
    private static Map<String, Double> values(String query) {
        JsonNode response = get("metrics/query", query);
        assertThat(response.path("message").asText()).isEmpty();
        Map<String, Double> values = new HashMap<>();
        for (JsonNode series : response.path("series")) {
            String labels =
                    series.path("labels")
                            .valueStream()
                            .filter(label -> !label.path("key").asText().equals("__name__"))
                            .map(label -> label.path("value").elements().next().asText())
                            .collect(Collectors.joining(" "));
            values.put(labels, series.path("value").asDouble());
        }
        return values;
    }

    private static List<String> spanOf(Predicate<Request> wanted, long span) {
        return requests.stream()
                .filter(wanted)
                .map(one -> "%x %016x".formatted(one.id, span))
                .toList();
    }

    private static List<String> spans(String query) {
        List<String> spans = new ArrayList<>();
        for (JsonNode trace : get("search", query).path("traces")) {
            for (String span : trace.path("spanSets").findValuesAsText("spanID")) {
                spans.add(trace.path("traceID").asText() + " " + span);
            }
        }
        return spans;
    }

    private static JsonNode get(String route, String query) {
        AggregatedHttpResponse response =
                WebClient.builder("http://127.0.0.1:" + server.activeLocalPort())
                        .responseTimeout(Duration.ofMinutes(5))
                        .build()
                        .blocking()
                        .prepare()
                        .get("/api/" + route)
                        .queryParam("q", query)
                        .queryParam("start", START_SECONDS)
                        .queryParam("end", START_SECONDS + 600)
                        .queryParam("step", "600s")
                        .queryParam("limit", 1000)
                        .execute();
        assertThat(response.status()).as(response.contentUtf8()).isEqualTo(HttpStatus.OK);
        return Golden.parse(response.contentUtf8());
    }
}
