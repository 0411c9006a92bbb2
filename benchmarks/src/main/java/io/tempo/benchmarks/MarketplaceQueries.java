package io.tempo.benchmarks;

import com.fasterxml.jackson.databind.JsonNode;

import io.tempo.benchmarks.MarketplaceGroundTruth.Sum;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The queries that a user would run on a time range of the {@link MarketplaceTraffic}, each with a
 * check of its result.
 */
final class MarketplaceQueries {

    /** Ranges begin and end at multiples of this, in seconds. */
    static final int STEP = 15;

    private static final String LEDGER_FAILS =
            "{ resource.service.name = \"ledger\" && status = error }";
    private static final String CHECKOUT = "{ resource.service.name = \"checkout\" }";
    private static final String BY_SERVICE = " by (resource.service.name)";
    private static final String ROOTS_BY_NAME = "count of roots by name";
    private static final double EXACT = 1e-9;

    private final MarketplaceGroundTruth truth;
    private final long start;
    private final long end;

    /** {@code check} throws {@link WrongAnswerException}. */
    record Question(String name, String uri, Consumer<JsonNode> check) {}

    /** Says how an answer differs from what was sent. */
    static final class WrongAnswerException extends RuntimeException {
        final ServerResults.Verdict verdict;

        WrongAnswerException(String message) {
            this(ServerResults.Verdict.WRONG, message);
        }

        WrongAnswerException(ServerResults.Verdict verdict, String message) {
            super(message);
            this.verdict = verdict;
        }
    }

    /** The true values of a metrics query in a range, by label. */
    @FunctionalInterface
    private interface Expected {
        Map<String, Double> between(long start, long end);
    }

    /** The range is in unix seconds. */
    MarketplaceQueries(MarketplaceGroundTruth truth, long start, long end) {
        this.truth = truth;
        this.start = start;
        this.end = end;
    }

    /** Returns all queries whose results the ground truth can check. */
    List<Question> all() {
        boolean hasNames = truth.total(Sum.ROOTS_BY_NAME, start, end) > 0;
        return Stream.concat(metrics().stream(), searches().stream())
                .filter(question -> hasNames || !question.name.equals(ROOTS_BY_NAME))
                .toList();
    }

    private List<Question> metrics() {
        return List.of(
                sums("count of all spans", "{ } | count_over_time()", Sum.SPANS),
                sums(
                        ROOTS_BY_NAME,
                        "{ nestedSetParent < 0 } | count_over_time() by (name)",
                        Sum.ROOTS_BY_NAME),
                sums(
                        "rate() of servers by service",
                        "{ kind = server } | rate()" + BY_SERVICE,
                        Sum.SERVERS_BY_SERVICE),
                sums(
                        "rate() of failures by pod",
                        "{ kind = server && status = error } | rate() by (resource.k8s.pod.name)",
                        Sum.FAILED_SERVERS_BY_POD),
                sums(
                        "count by exception type",
                        "{ event:name = \"exception\" } | count_over_time() by"
                                + " (event.exception.type)",
                        Sum.EXCEPTIONS_BY_TYPE),
                sums(
                        "time of a service by version",
                        "{ resource.service.name = \"pricing\" } | sum_over_time(duration) by"
                                + " (resource.service.version)",
                        Sum.PRICING_SECONDS_BY_VERSION),
                series(
                        "p90 of one merchant",
                        "{ span.merchant.id = \""
                                + MarketplaceTraffic.MERCHANT
                                + "\" } | quantile_over_time(duration, 0.9)"
                                + BY_SERVICE,
                        0.012,
                        this::merchantP90),
                sums(
                        "slow calls by statement",
                        "{ span.db.system = \"mysql\" && duration > 30ms } | count_over_time() by"
                                + " (span.db.statement)",
                        Sum.SLOW_QUERIES_BY_STATEMENT),
                sums(
                        "sum of a rare float by zone",
                        "{ span.cart.total != nil } | sum_over_time(span.cart.total) by"
                                + " (resource.cloud.availability_zone)",
                        Sum.CART_TOTAL_BY_ZONE),
                sums(
                        "rate() of a service's callees",
                        CHECKOUT + " > { kind = server } | rate()" + BY_SERVICE,
                        Sum.CALLED_BY_CHECKOUT),
                new Question(
                        "compare() of failed roots",
                        uri(
                                "/api/metrics/query?",
                                "{ nestedSetParent < 0 } | compare({ status = error }, 10)"),
                        this::checkComparison));
    }

    private List<Question> searches() {
        MarketplaceGroundTruth.Order order = truth.orderAt((start + end) / 2);
        Consumer<JsonNode> isOrder =
                answer -> expect("traces", Set.of(order.traceId()), ids(answer));
        return List.of(
                new Question(
                        "a trace by id",
                        "/api/v2/traces/" + order.traceId(),
                        answer ->
                                require(
                                        answer.findValues("spanId").size() >= order.spans(),
                                        "spans are missing")),
                search(
                        "an order's number",
                        20,
                        "{ span.order.id = \"" + order.number() + "\" }",
                        isOrder),
                search(
                        "a request id, unscoped",
                        20,
                        "{ .request_id = \"" + order.requestId() + "\" }",
                        isOrder),
                search(
                        "an order's number as a word",
                        20,
                        "{ words(\"" + order.number() + "\") }",
                        isOrder),
                search(
                        "20 newest traces",
                        20,
                        "{ } with (most_recent = true)",
                        twenty(trace -> trace.path("startTimeUnixNano").asLong() / 1e9 > end - 1)),
                search(
                        "20 failed traces",
                        20,
                        "{ status = error }",
                        twenty(trace -> trace.at("/serviceStats/ingress/errorCount").asInt() == 2)),
                search(
                        "20 traces over 30 s",
                        20,
                        "{ trace:duration > 30s }",
                        twenty(trace -> trace.path("durationMs").asLong() >= 30_000)),
                search("rare failures of a service", 500, LEDGER_FAILS, this::checkBookings),
                search(
                        "the same by their message",
                        500,
                        "{ event.exception.message =~ \".*out of balance\" }",
                        this::checkBookings),
                search(
                        "the same below another",
                        500,
                        CHECKOUT + " >> " + LEDGER_FAILS,
                        this::checkBookings),
                new Question(
                        "tag names",
                        uri("/api/v2/search/tags?", ""),
                        answer ->
                                require(
                                        answer.toString().contains("\"cart.total\""),
                                        "cart.total is missing")),
                new Question(
                        "versions of a service",
                        uri(
                                "/api/v2/search/tag/resource.service.version/values?",
                                "{ resource.service.name = \"pricing\" }"),
                        answer ->
                                expect(
                                        "values",
                                        truth.sums(Sum.PRICING_SECONDS_BY_VERSION, start, end)
                                                .keySet(),
                                        Set.copyOf(answer.findValuesAsText("value")))));
    }

    private String uri(String path, String query) {
        return path + BenchmarkApiClient.question(query, start, end);
    }

    private Question search(String name, int limit, String query, Consumer<JsonNode> check) {
        return new Question(name, uri("/api/search?limit=" + limit + "&", query), check);
    }

    private static Consumer<JsonNode> twenty(Predicate<JsonNode> isRight) {
        return answer ->
                expect(
                        "matching traces",
                        20L,
                        answer.path("traces").valueStream().filter(isRight).count());
    }

    private static Set<String> ids(JsonNode answer) {
        return answer.findValuesAsText("traceID").stream()
                .map(id -> "0".repeat(32 - id.length()) + id)
                .collect(Collectors.toSet());
    }

    private void checkBookings(JsonNode answer) {
        Set<String> found = new HashSet<>(ids(answer));
        // A trace that starts just before the range may reach into it.
        found.removeAll(truth.failedBookings(start - 1, start));
        Set<String> sent = truth.failedBookings(start, end);
        require(
                found.equals(sent),
                "expected %d traces, got %d other or fewer".formatted(sent.size(), found.size()));
    }

    private void checkComparison(JsonNode answer) {
        double failed = truth.total(Sum.FAILED_ROOTS_BY_CAUSE, start, end);
        double counted =
                answer.path("series")
                        .valueStream()
                        .filter(series ->
                                series.path("labels")
                                        .findValuesAsText("stringValue")
                                        .containsAll(List.of("selection", "500")))
                        .mapToDouble(series -> series.path("value").asDouble())
                        .sum();
        expect("selected spans with status 500", failed, counted);
    }

    private Map<String, Double> merchantP90(long from, long to) {
        Map<String, Double> quantiles = new HashMap<>();
        truth.merchantDurations(from, to)
                .forEach((service, sorted) ->
                        quantiles.put(
                                service, sorted.get((int) Math.ceil(0.9 * sorted.size()) - 1)));
        return quantiles;
    }

    private Question sums(String name, String query, Sum sum) {
        return series(
                name,
                query,
                EXACT,
                (from, to) -> {
                    Map<String, Double> values = truth.sums(sum, from, to);
                    values.replaceAll(
                            (_, value) -> query.contains("rate()") ? value / STEP : value);
                    return values;
                });
    }

    /** Compares every step of every series. */
    private Question series(String name, String query, double tolerance, Expected expected) {
        return new Question(
                name,
                uri("/api/metrics/query_range?step=" + STEP + "s&", query),
                answer -> {
                    Map<Long, Map<String, Double>> steps = steps(answer);
                    // Tempo takes quantiles from buckets at the powers of two.
                    boolean isQuantile = query.contains("quantile_over_time");
                    compare(
                            steps,
                            expected,
                            isQuantile ? 2 : 1 + tolerance,
                            ServerResults.Verdict.WRONG);
                    compare(steps, expected, 1 + tolerance, ServerResults.Verdict.APPROXIMATE);
                });
    }

    private void compare(
            Map<Long, Map<String, Double>> steps,
            Expected expected,
            double factor,
            ServerResults.Verdict otherwise) {
        for (long time = start + STEP; time <= end; time += STEP) {
            Map<String, Double> sent = expected.between(time - STEP, time);
            Map<String, Double> found = steps.getOrDefault(time, Map.of());
            expect("series at " + time, sent.size(), found.size());
            for (Map.Entry<String, Double> one : sent.entrySet()) {
                double value = found.getOrDefault(one.getKey(), 0.0);
                if (Math.max(value / one.getValue(), one.getValue() / value) > factor) {
                    throw new WrongAnswerException(
                            otherwise, "expected " + one + " at " + time + ", got " + value);
                }
            }
        }
    }

    /** The positive values by time, and by the label that the query groups by. */
    private static Map<Long, Map<String, Double>> steps(JsonNode answer) {
        Map<Long, Map<String, Double>> steps = new HashMap<>();
        for (JsonNode series : answer.path("series")) {
            String label =
                    series.path("labels")
                            .valueStream()
                            .filter(each -> !each.path("key").asText().equals("__name__"))
                            .map(each -> each.at("/value/stringValue").asText())
                            .collect(Collectors.joining());
            for (JsonNode sample : series.path("samples")) {
                if (sample.path("value").asDouble() > 0) {
                    steps.computeIfAbsent(
                                    sample.path("timestampMs").asLong() / 1000,
                                    _ -> new HashMap<>())
                            .merge(label, sample.path("value").asDouble(), Double::sum);
                }
            }
        }
        return steps;
    }

    private static void expect(String what, Object expected, Object found) {
        require(expected.equals(found), what + ": expected " + expected + ", got " + found);
    }

    static void require(boolean holds, String otherwise) {
        if (!holds) {
            throw new WrongAnswerException(otherwise);
        }
    }
}
