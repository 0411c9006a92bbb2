package io.tempo.laws;

import static io.tempo.laws.StoredTraces.MEMORY;
import static io.tempo.laws.StoredTraces.TENANTS;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.base.Throwables;
import com.google.common.collect.LinkedHashMultimap;
import com.google.common.collect.Multimap;

import io.tempo.core.traceql.Intrinsic;
import io.tempo.core.traceql.MetricsFunctionName;
import io.tempo.laws.RandomQueries.Query;
import io.tempo.simulation.Client.Response;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * Checks random queries against laws that hold on a healthy server, if the time range covers whole
 * traces. Beside the law that each method names, two hold for every request: no response is a 5xx,
 * and the result does not depend on where the traces are stored.
 */
final class Laws {

    private static final String SEARCH = "/api/search";
    private static final String INSTANT = "/api/metrics/query";

    private final StoredTraces stored;
    private final Choices choose;
    private final RandomQueries queries;

    /** By the name of a law, descriptions of its violations. */
    private final Multimap<String, String> violations = LinkedHashMultimap.create();

    int requests;

    /** Of the {@link #requests}, those with a result that is not empty. */
    int matches;

    Laws(StoredTraces stored, Choices choose) {
        this.stored = stored;
        this.choose = choose;
        this.queries = new RandomQueries(choose);
    }

    /** Describes the first violations of each law; empty if there are none. */
    List<String> violations() {
        return violations.asMap().values().stream().flatMap(all -> all.stream().limit(3)).toList();
    }

    /** Checks each law once, with new queries. */
    void checkRound() {
        countKeepsSpans(queries.search());
        countKeepsSpans(
                choose.oneIn(3) ? new Query(queries.conjunction(), "", true) : queries.search());
        metrics(queries.metrics());
        metrics(queries.metrics());
        orIsAUnion();
        labelsMeetTheFilter();
        aTraceHasOneValue();
        aggregatesAgreeWithMetrics();
        String tag = choose.oneIn(4) ? choose.of("name", "span:outcome") : queries.attribute();
        if (choose.oneIn(3)) {
            // This filter may need whole traces, and is tested on each fragment.
            tagValues(false, tag, queries.filter());
        } else {
            tagValues(
                    true,
                    tag,
                    choose.of("", "{ kind = server }", "{ span.n > 1 }", queries.conjunction()));
        }
    }

    void checkRollupsOfEachFunction() {
        for (MetricsFunctionName function : MetricsFunctionName.values()) {
            metrics(new Query(queries.ofRollups(function), "", true));
        }
    }

    void checkValuesOfIntrinsics() {
        for (Intrinsic intrinsic : RandomQueries.INTRINSICS) {
            // Each fragment of a trace has its own root.
            if (intrinsic.level() != Intrinsic.Level.TRACE) {
                tagValues(true, intrinsic.text(), "");
            }
        }
    }

    /** Appending {@code | count() > 0} to a search keeps the matched traces and spans. */
    private void countKeepsSpans(Query query) {
        sameSpans(
                "count() > 0 keeps the spans",
                query,
                new Query(query.text() + " | count() > 0", query.hints(), query.isExact()));
    }

    /**
     * {@code { a || b }} finds each span that {@code { a || false }} or {@code { b || false }}
     * finds.
     */
    private void orIsAUnion() {
        String a = queries.alternative();
        String b = queries.alternative();
        Query joined = new Query("{ (%s) || (%s) }".formatted(a, b), "", true);
        Query apart = new Query("{ (%s) || false } || { (%s) || false }".formatted(a, b), "", true);
        sameSpans("|| is a union", apart, joined);
    }

    private void sameSpans(String law, Query expected, Query query) {
        Map<String, JsonNode> first = search(expected);
        search(query)
                .forEach((tenant, response) -> {
                    if (first.containsKey(tenant)) {
                        Results.difference(
                                        Results.spans(first.get(tenant)), Results.spans(response))
                                .ifPresent(found -> violated(law, query, tenant, found));
                    }
                });
    }

    /** {@code trace.x} exists for all spans of the traces in which a span has {@code x}. */
    private void aTraceHasOneValue() {
        String scope = choose.of("span.", "resource.", ".");
        String key = choose.of("n", "s", "f", "tags", "x");
        String ofTrace = "trace." + (scope.equals(".") ? "" : scope) + key;
        sameSpans(
                "a trace has one value",
                new Query("{ %s%s != nil } && { }".formatted(scope, key), "", true),
                new Query("{ %s != nil }".formatted(ofTrace), "", true));
    }

    /** If a filter wants one value of a field, all series by that field have this value. */
    private void labelsMeetTheFilter() {
        String field =
                choose.of("event:name", "event.s", "link.s", "span.tags", "event.tags", ".tags");
        String value =
                choose.of(field.equals("event:name") ? RandomTraces.EVENTS : RandomTraces.TEXTS);
        String query =
                "%s{ %s = `%s` } | count_over_time() by (%s)"
                        .formatted(
                                choose.of("", "{ } > ", "{ event:name = `log` } << "),
                                field,
                                value,
                                field);
        ask(true, Results::samples, INSTANT, "q", query)
                .forEach((tenant, response) -> {
                    for (JsonNode series : response.path("series")) {
                        JsonNode label = series.at("/labels/0/value");
                        if (!label.path("stringValue").asText().equals(value)) {
                            violated("labels meet the filter", query, tenant, label);
                        }
                    }
                });
    }

    /** An aggregate has the value that the metrics function of that name has for each trace. */
    private void aggregatesAgreeWithMetrics() {
        String function = choose.of("sum", "avg", "min", "max");
        String field = choose.of("span.n", "span.n", ".x", "event.n", "link.tags");
        String filter = choose.of("{ }", "{ " + field + " > 1 }", "{ event:name = `retry` }");
        String query = "%s | %s(%s) > -1000".formatted(filter, function, field);
        String overTime = "%s | %s_over_time(%s) by (trace:id)".formatted(filter, function, field);
        JsonNode search = search(new Query(query, "", true)).get(MEMORY);
        JsonNode metrics = ask(true, Results::samples, INSTANT, "q", overTime).get(MEMORY);
        if (search == null || metrics == null) {
            violated("aggregates agree with metrics", query, MEMORY, "no result");
            return;
        }
        Map<String, Object> aggregates = new LinkedHashMap<>();
        for (JsonNode trace : search.path("traces")) {
            aggregates.put(
                    trace.path("traceID").asText().replaceFirst("^0+", ""),
                    trace.at("/spanSets/0/attributes/0/value").elements().next().asDouble());
        }
        Map<String, Object> values = new LinkedHashMap<>();
        for (JsonNode series : metrics.path("series")) {
            values.put(
                    series.at("/labels/0/value/stringValue").asText(),
                    series.path("value").asDouble());
        }
        Results.difference(aggregates, values)
                .ifPresent(
                        found -> violated("aggregates agree with metrics", query, MEMORY, found));
    }

    private void metrics(Query query) {
        if (choose.oneIn(2)) {
            ask(query.isExact(), Results::samples, INSTANT, "q", query);
        } else {
            String step = choose.of("1h", "1h", "10m", "450s", "997s");
            ask(
                    query.isExact(),
                    Results::samples,
                    "/api/metrics/query_range",
                    "q",
                    query,
                    "step",
                    step);
        }
    }

    private void tagValues(boolean isExact, String tag, String filter) {
        ask(isExact, Results::tagValues, "/api/v2/search/tag/" + tag + "/values", "q", filter);
    }

    private Map<String, JsonNode> search(Query query) {
        return ask(
                query.isExact(), Results::traces, SEARCH, "q", query, "limit", 1000, "spss", 100);
    }

    /**
     * Sends a request for each tenant, and returns the successful responses. A query may be refused
     * for only some tenants, because their evaluation may skip the span on which it fails.
     */
    private Map<String, JsonNode> ask(
            boolean isExact,
            Function<JsonNode, Map<String, Object>> result,
            String path,
            Object... parameters) {
        String request = path + " " + List.of(parameters);
        Map<String, JsonNode> responses = new LinkedHashMap<>();
        for (String tenant : TENANTS) {
            requests++;
            Response response;
            try {
                response = stored.get(tenant, path, parameters);
            } catch (AssertionError e) {
                // The simulation throws this if the server logs an unexpected exception.
                violated(
                        "no 5xx",
                        request,
                        tenant,
                        Throwables.getStackTraceAsString(Throwables.getRootCause(e)));
                continue;
            }
            if (response.isOk()) {
                responses.put(tenant, response.json());
                matches += result.apply(responses.get(tenant)).isEmpty() ? 0 : 1;
            } else if (response.status() != 400) {
                violated("no 5xx", request, tenant, response.status() + " " + response.body());
            }
        }
        if (isExact && responses.containsKey(MEMORY)) {
            Map<String, Object> expected = result.apply(responses.get(MEMORY));
            responses.forEach((tenant, response) ->
                    Results.difference(expected, result.apply(response))
                            .ifPresent(found ->
                                    violated("the same as in memory", request, tenant, found)));
        }
        return responses;
    }

    private void violated(String law, Object request, String tenant, Object found) {
        violations.put(law, "%s: %s, tenant %s: %s".formatted(law, request, tenant, found));
    }
}
