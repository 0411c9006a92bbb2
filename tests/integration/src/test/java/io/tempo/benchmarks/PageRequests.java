package io.tempo.benchmarks;

import static io.tempo.benchmarks.MarketplaceQueries.require;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;

import io.tempo.benchmarks.HeadlessBrowser.Exchange;
import io.tempo.benchmarks.Workload.Api;
import io.tempo.simulation.Client.Response;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URLEncoder;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.function.Consumer;

/**
 * The requests of the UI pages that {@link MarketplacePageTimer} opens, sent one after the other
 * and without a browser. They follow {@code tempo-ui/src/main/ui/views}, and must be changed with
 * it.
 *
 * @param start of the pages' time range, in unix seconds like {@code end}
 * @param maxTraces the budget of the pages
 */
record PageRequests(
        MarketplaceTraffic market, MarketplaceFilter filter, long start, long end, long maxTraces) {

    /** As in the UI. */
    static final long MAX_TRACES = 1_000_000;

    private static final String ENTRY_SPANS = "(span:requestOutcome != \"\")";
    private static final String RELEASES =
            "{ resource.service.version != nil } | count_over_time() by (resource.service.name,"
                    + " resource.service.version) with (exemplars=false, sample=true)";
    private static final String SERVICE = "span:service, resource.service.name";
    private static final String QUANTILES = "quantile_over_time(duration, .5, .95, .99)";
    private static final String SERIES = "/api/metrics/query_range?step=1&exact=true&";
    private static final String REQUESTS = "/api/requests?shared=true&step=1&";
    private static final String INCIDENTS =
            "/api/incidents?attributes=false&quick=true&shared=true&";
    private static final String DATABASE_CALLS =
            "kind = client && (span.db.system.name != nil || span.db.system != nil ||"
                    + " span.jdbc.datasource.driver != nil)";
    private static final int SEARCH_LIMIT = 50;

    Map<String, Consumer<Api>> byPage() {
        Map<String, Consumer<Api>> pages = new LinkedHashMap<>();
        pages.put("page Search, " + filter.label, this::search);
        pages.put("page Errors, " + filter.label, this::errors);
        pages.put("page Changes, " + filter.label, this::changes);
        pages.put("page Explore, " + filter.label, this::explore);
        pages.put("page Map, " + filter.label, this::map);
        if (filter == MarketplaceFilter.SERVICE) {
            pages.put("page Service", this::service);
        }
        return pages;
    }

    private void search(Api api) {
        String query =
                spans()
                        + " | select(name, resource.service.name, status) with (details=true,"
                        + " jobs=true, excerpt=80, scan_traces=20000000)";
        JsonNode found = get(api, "/api/search?page=first&limit=" + SEARCH_LIMIT + "&", query);
        get(api, REQUESTS, spans());
        series(api, RELEASES);
        if (filter == MarketplaceFilter.NONE) {
            get(api, INCIDENTS, "");
        } else {
            histogram(api);
        }
        require(found.path("traces").size() == SEARCH_LIMIT, "too few traces");
    }

    /** The chart of a filter's spans. After a sample, it counts the failures exactly. */
    private void histogram(Api api) {
        String measure = " | histogram_over_time(duration) by (span:outcome) with (exemplars=false";
        if (series(api, spans() + measure + smallScan() + ")").has("message")) {
            get(api, SERIES, failed(spans()) + measure + ")");
        }
    }

    /** The UI's hint for a sample, lowered in proportion to its budget. */
    private String smallScan() {
        return ", scan_traces=" + maxTraces * 3 / 10;
    }

    private static String failed(String spans) {
        return spans.replace("}", "&& span:outcome = \"failed\" }");
    }

    /** With "Who is affected" of the first group. */
    private void errors(Api api) {
        JsonNode groups = get(api, "/api/errors?shared=true&step=1&", spans()).path("groups");
        if (!groups.isEmpty()) {
            String path = "/api/errors/" + encode(groups.get(0).path("id").asText());
            JsonNode impact = get(api, path + "?shared=true&", spans());
            require(impact.at("/group/id").equals(groups.get(0).path("id")), "another group");
        }
    }

    /** Compares the newest incident with its baseline, or else the last quarter with the rest. */
    private void changes(Api api) {
        require(get(api, "/api/changes/runs?", spans()).has("reason"), "no search for runs");
        String probe = " | count_over_time() with (exemplars=false, sample=true, scan_traces=1)";
        get(api, "/api/metrics/query_range?step=10&exact=true&", spans() + probe);
        JsonNode found = get(api, INCIDENTS + "changes=true&", spans());
        JsonNode compared = found.at("/incidents/0/compared");
        long latest = end - (end - start) / 4;
        String sides =
                "shared=true&baselineQ=%s&baselineStart=%d&baselineEnd=%d&%s"
                        .formatted(
                                encode(spans()),
                                compared.path("baselineStart").asLong(start),
                                compared.path("baselineEnd").asLong(latest),
                                BenchmarkApiClient.question(
                                        spans(),
                                        compared.path("start").asLong(latest),
                                        compared.path("end").asLong(end)));
        JsonNode changes =
                found.hasNonNull("changes")
                        ? found.path("changes")
                        : get(api, "/api/changes?attributes=false&quick=true&" + sides);
        require(changes.at("/current/sample/traces").asInt() > 0, "no traces were compared");
        if (changes.hasNonNull("attributePlan")) {
            String plan = encode(changes.path("attributePlan").asText());
            get(api, "/api/changes/attributes?plan=" + plan + "&" + sides);
        }
        if (filter == MarketplaceFilter.NONE) {
            get(api, REQUESTS, spans());
        } else {
            histogram(api);
        }
    }

    private void map(Api api) {
        get(api, "/api/map?shared=true&", spans());
        get(api, INCIDENTS, spans());
    }

    /** It looks for incidents in all traces. */
    private void service(Api api) {
        explore(api);
        get(api, "/api/errors?shared=true&step=1&", spans());
        JsonNode counts =
                get(
                        api,
                        "/api/metrics/query?",
                        "{ "
                                + ENTRY_SPANS
                                + " } | count_over_time() by (resource.service.name) with"
                                + " (join=false)");
        long served = counts.findValues("value").stream().mapToLong(JsonNode::asLong).sum();
        boolean isLarge = served > maxTraces;
        JsonNode map = get(api, "/api/map?shared=true&", isLarge ? "{ }" : spans());
        get(api, INCIDENTS, "");
        Map<String, JsonNode> nodes = new LinkedHashMap<>();
        map.path("nodes").forEach(node -> nodes.put(node.path("id").asText(), node));
        StringJoiner calls = new StringJoiner(" || ");
        for (JsonNode edge : map.path("edges")) {
            String caller = nodes.get(edge.path("from").asText()).path("name").toString();
            if (filter.query.contains(caller)
                    && nodes.get(edge.path("to").asText())
                            .path("kind")
                            .asText()
                            .equals("database")) {
                calls.add("(" + edge.path("condition").asText() + ")");
            }
        }
        if (calls.length() > 0) {
            String queries =
                    filter.query.replace(
                            "}", "&& (" + (isLarge ? DATABASE_CALLS : calls) + ") } | ");
            String by = " by (" + SERVICE + ", span:operation";
            String sample = isLarge ? smallScan() : "";
            String count = "count_over_time()" + by + ", span:outcome) with (join=false";
            requireOk(api, "query?", queries + count + sample + ")");
            if (isLarge) {
                requireOk(api, "query?", failed(queries) + count + ")");
            }
            String hints = ") with (exemplars=false, join=false" + sample + ")";
            for (String measure : List.of("rate()" + by + ", span:outcome", QUANTILES + by)) {
                requireOk(api, "query_range?step=1&exact=true&", queries + measure + hints);
            }
        }
    }

    /**
     * {@link PageResultChecker} knows the totals of requests, but not those of database queries.
     */
    private void requireOk(Api api, String route, String query) {
        String uri = "/api/metrics/" + route + BenchmarkApiClient.question(query, start, end);
        require(api.apply(uri).status() == 200, "no result for " + query);
    }

    /** As on a busy server, where the examples of failures wait for the user. */
    private void explore(Api api) {
        String spans =
                switch (filter) {
                    case NONE -> "{ " + ENTRY_SPANS + " }";
                    case SERVICE -> filter.query.replace("}", "&& " + ENTRY_SPANS + " }");
                    case MERCHANT -> filter.query;
                };
        String by = filter == MarketplaceFilter.SERVICE ? SERVICE + ", span:operation" : SERVICE;
        String hints = " with (exemplars=false, join=false)";
        series(api, RELEASES);
        String outcome =
                filter == MarketplaceFilter.MERCHANT ? "span:outcome" : "span:requestOutcome";
        series(api, spans + " | rate() by (" + by + ", " + outcome + ")" + hints);
        series(api, spans + " | " + QUANTILES + " by (" + by + ")" + hints);
        series(api, spans + " | " + QUANTILES + " with (join=false)");
        if (filter != MarketplaceFilter.MERCHANT) {
            lookForSplitRequests(api);
        }
    }

    /** As the web UI's {@code splitRequests.ts}. No service of this traffic nests its spans. */
    private void lookForSplitRequests(Api api) {
        String open =
                "(kind = server || kind = consumer) && nestedSetParent >= 0 && (span:parentService"
                        + " = \"\" || (kind = server && span:requestOutcome != \"\" &&"
                        + " span:parentService = span:service))";
        String spans =
                "{ "
                        + open
                        + (filter == MarketplaceFilter.NONE
                                ? " }"
                                : filter.query.replace("{", " &&"));
        String route = "/api/metrics/query?";
        String count = spans + " | count_over_time() by (span:service) with (join=false)";
        if (get(api, route, count).path("series").isEmpty()) {
            return;
        }
        String requests =
                "{ "
                        + ENTRY_SPANS
                        + " } | count_over_time() by (span:service, span:requestOutcome)";
        double all =
                get(api, route, requests + " with (join=false)")
                        .path("series")
                        .valueStream()
                        .mapToDouble(series -> series.path("value").asDouble())
                        .sum();
        if (all <= maxTraces) {
            get(api, route, requests + " with (join=true)");
        }
    }

    private String spans() {
        return filter == MarketplaceFilter.NONE ? "{ }" : filter.query;
    }

    private JsonNode series(Api api, String query) {
        JsonNode response = get(api, SERIES, query);
        require(!response.path("series").isEmpty(), "no series for " + query);
        return response;
    }

    private JsonNode get(Api api, String prefix, String query) {
        return get(api, prefix + BenchmarkApiClient.question(query, start, end));
    }

    private JsonNode get(Api api, String uri) {
        Response response =
                api.apply(uri.contains("shared=true") ? uri + "&maxTraces=" + maxTraces : uri);
        Exchange exchange =
                new Exchange(
                        URI.create(uri),
                        0,
                        0,
                        response.status(),
                        response.partial(),
                        response.body());
        try {
            new PageResultChecker(market, filter).check(List.of(exchange));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return response.json();
    }

    private static String encode(String value) {
        return URLEncoder.encode(value, UTF_8);
    }
}
