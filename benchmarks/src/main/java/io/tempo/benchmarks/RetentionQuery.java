package io.tempo.benchmarks;

import static io.tempo.benchmarks.MarketplaceQueries.require;
import static io.tempo.benchmarks.TemplateBlocks.OUTAGE_SERVICE;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;

import java.net.URLEncoder;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * A request of the benchmark of a retention period.
 *
 * @param path with a {@code ?} and all parameters but the time range
 * @param seconds the length of the time range, which ends with the data
 * @param mayBePartial whether it has a limit on its scans, which it may reach
 * @param check throws {@link MarketplaceQueries.WrongAnswerException} if a response is wrong
 */
record RetentionQuery(
        String name,
        String tenant,
        String path,
        long seconds,
        boolean mayBePartial,
        Consumer<JsonNode> check) {

    /** The hints of the web UI, with a place for more. */
    private static final String SCAN_LIMIT = " with (scan_traces=20000000%s)";

    /** The web UI's step for ranges of over four days. Grafana leaves the step to the server. */
    private static final String UI_STEP = "step=2h&";

    private static final String BY_SERVICE = " by (resource.service.name)";
    private static final String RATE = "{} | rate()" + BY_SERVICE;
    private static final String P99 = "{} | quantile_over_time(duration, .99)";
    private static final long RECENT_SECONDS = 900;

    /** The request, for a range that ends at a unix second. */
    String uri(long end) {
        return path + "start=" + (end - seconds) + "&end=" + end;
    }

    static List<RetentionQuery> all(RetentionData data) {
        long period = data.period().endSeconds() - data.period().startSeconds();
        List<RetentionQuery> all = new ArrayList<>();
        Adder history =
                (name, path, check) ->
                        all.add(
                                new RetentionQuery(
                                        name,
                                        RetentionData.HISTORY,
                                        path,
                                        period,
                                        path.contains("scan_traces"),
                                        check));
        addLookups(history);
        addCharts(history, data);
        addPages(history, data);
        for (String tenant : List.of(RetentionData.HISTORY, RetentionData.NO_HISTORY)) {
            addRecent((name, path, check) ->
                    all.add(
                            new RetentionQuery(
                                    "15 min, " + tenant + ": " + name,
                                    tenant,
                                    path,
                                    RECENT_SECONDS,
                                    false,
                                    check)));
        }
        addLimited(history);
        return all;
    }

    private interface Adder {
        void add(String name, String path, Consumer<JsonNode> check);
    }

    private static void addLookups(Adder queries) {
        String trace = TemplateBlocks.soughtTrace();
        queries.add(
                "trace by id",
                "/api/v2/traces/" + trace + "?",
                has("/trace/resourceSpans", TemplateBlocks.SOUGHT_ORDER));
        queries.add(
                "search for one attribute value",
                search("{ span.order.id = \"" + TemplateBlocks.SOUGHT_ORDER + "\" }"),
                response -> {
                    List<String> ids = response.path("traces").findValuesAsText("traceID");
                    require(
                            ids.size() == 1 && trace.endsWith(ids.getFirst()),
                            "expected trace " + trace + ", got " + ids);
                });
        queries.add("tag names", "/api/v2/search/tags?", has("/scopes", "order.id"));
        queries.add(
                "values of service.name",
                "/api/v2/search/tag/resource.service.name/values?",
                has("/tagValues", OUTAGE_SERVICE).andThen(has("/tagValues", "checkout")));
    }

    private static void addCharts(Adder queries, RetentionData data) {
        queries.add(
                "count of all spans",
                "/api/metrics/query?" + query("{} | count_over_time()"),
                response ->
                        requireNear(data.spans(), response.at("/series/0/value").asDouble(), 0));
        // A chart leaves out an incomplete last step.
        double oneStep = 2.0 / 24 / data.period().days();
        for (String step : List.of("", UI_STEP)) {
            String client = step.isEmpty() ? ", Grafana" : ", UI";
            queries.add(
                    "rate by service" + client,
                    chart(step, RATE),
                    has("/series", OUTAGE_SERVICE)
                            .andThen(rates -> requireNear(data.spans(), spansOf(rates), oneStep)));
            queries.add(
                    "p99 by service" + client,
                    chart(step, P99 + BY_SERVICE),
                    has("/series", OUTAGE_SERVICE));
        }
        queries.add(
                "p99 by span name, UI",
                chart(UI_STEP, P99 + " by (name)"),
                has("/series", "POST /invoices"));
    }

    private static void addPages(Adder queries, RetentionData data) {
        queries.add(
                "UI: traces with errors",
                search("{ status = error }" + SCAN_LIMIT.formatted("")),
                hasAtLeast("/traces", 20));
        queries.add(
                "UI: requests",
                "/api/requests?",
                response -> requireNear(data.traces(), response.path("requests").asDouble(), 0.1));
        queries.add("UI: errors", "/api/errors?", hasAtLeast("/groups", 1));
        queries.add(
                "UI: errors of the outage",
                "/api/errors?" + query("{ resource.service.name = \"" + OUTAGE_SERVICE + "\" }"),
                has("/groups", OUTAGE_SERVICE));
        queries.add("UI: incidents", "/api/incidents?", hasField("stepMs"));
        queries.add("UI: changes", "/api/changes?", hasField("current"));
        queries.add("UI: map", "/api/map?", has("/nodes", "checkout"));
    }

    /** The requests of the web UI that no index answers, and those with which it starts. */
    private static void addLimited(Adder queries) {
        queries.add(
                "UI: list without a match",
                search("{ kind = server && kind = client }" + SCAN_LIMIT.formatted(""))
                        + "page=first&",
                hasField("nextPage"));
        queries.add(
                "UI: longest traces",
                search("{ }" + SCAN_LIMIT.formatted(", order=\"duration\"")),
                hasAtLeast("/traces", 20));
        queries.add(
                "UI: compare",
                "/api/metrics/query?"
                        + query("{ } | compare({ status = error })" + SCAN_LIMIT.formatted("")),
                has("/series", OUTAGE_SERVICE));
        queries.add(
                "UI: settings",
                "/ui/settings?",
                response -> require(!response.isEmpty(), "the response is empty"));
        queries.add(
                "UI: settled time",
                "/api/settled?",
                response -> require(!response.isEmpty(), "the response is empty"));
        queries.add(
                "UI: sampling",
                "/api/sampling?",
                response -> require(response.isObject(), "the response is no object"));
    }

    private static void addRecent(Adder queries) {
        queries.add("search", search("{ status = error }"), hasAtLeast("/traces", 1));
        queries.add("rate", chart("", RATE), has("/series", "checkout"));
        queries.add("requests", "/api/requests?", hasAtLeast("/cells", 1));
    }

    private static String search(String traceQl) {
        return "/api/search?limit=20&" + query(traceQl);
    }

    private static String chart(String step, String traceQl) {
        return "/api/metrics/query_range?" + step + query(traceQl);
    }

    private static String query(String traceQl) {
        return "q=" + URLEncoder.encode(traceQl, UTF_8) + "&";
    }

    private static Consumer<JsonNode> has(String pointer, String text) {
        return response ->
                require(
                        response.at(pointer).toString().contains('"' + text + '"'),
                        pointer + " lacks " + text);
    }

    private static Consumer<JsonNode> hasField(String name) {
        return response -> require(response.has(name), "the response lacks " + name);
    }

    private static Consumer<JsonNode> hasAtLeast(String pointer, int elements) {
        return response ->
                require(
                        response.at(pointer).size() >= elements,
                        "%s has %d elements, expected at least %d"
                                .formatted(pointer, response.at(pointer).size(), elements));
    }

    private static void requireNear(long expected, double actual, double tolerance) {
        require(
                Math.abs(actual - (double) expected) <= tolerance * (double) expected,
                "expected %,d, got %,.0f".formatted(expected, actual));
    }

    /** The number of spans behind the series of {@code rate()}. */
    private static double spansOf(JsonNode response) {
        JsonNode samples = response.at("/series/0/samples");
        long stepMillis =
                samples.path(2).path("timestampMs").asLong()
                        - samples.path(1).path("timestampMs").asLong();
        double rates = 0;
        for (JsonNode series : response.path("series")) {
            for (JsonNode sample : series.path("samples")) {
                rates += sample.path("value").asDouble();
            }
        }
        return rates * (double) stepMillis / 1000;
    }
}
