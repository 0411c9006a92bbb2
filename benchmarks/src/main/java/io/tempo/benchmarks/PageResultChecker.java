package io.tempo.benchmarks;

import static io.tempo.benchmarks.MarketplaceQueries.require;

import com.fasterxml.jackson.databind.JsonNode;

import io.tempo.benchmarks.HeadlessBrowser.Exchange;
import io.tempo.benchmarks.MarketplaceGroundTruth.Sum;
import io.tempo.benchmarks.MarketplaceQueries.WrongAnswerException;
import io.tempo.core.json.Json;

import java.io.IOException;
import java.net.URI;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Compares the answers that one page got with what the {@link MarketplaceTraffic} has sent. It
 * knows them by their routes, so it suits the pages of any version. Not thread-safe.
 */
final class PageResultChecker {

    /** A filter finds whole traces, which may reach so far beyond a range. */
    private static final int TRACE_SECONDS = 45;

    /** An estimate may be off by this share of itself, and by a hundredth of all of its kind. */
    private static final double ESTIMATE_SHARE = 0.25;

    private static final Set<String> WORSE = Set.of("slower", "errors");

    private final MarketplaceTraffic market;
    private final MarketplaceFilter opened;
    private int counts;
    private int exact;
    private int estimates;

    /** The query and the range of the answer that is being checked. */
    private MarketplaceFilter filter;

    private long start;
    private long end;

    PageResultChecker(MarketplaceTraffic market, MarketplaceFilter opened) {
        this.market = market;
        this.opened = opened;
    }

    /**
     * Says what was found right.
     *
     * @throws WrongAnswerException for the first request that failed or has a wrong answer
     */
    String check(List<Exchange> exchanges) throws IOException {
        for (Exchange one : exchanges) {
            String path = one.uri().getPath();
            require(
                    one.status() == 200,
                    "status %d for %s: %s".formatted(one.status(), path, one.body().strip()));
            require(one.partial().isEmpty(), "partial answer for " + path + ": " + one.partial());
            try {
                Map<String, String> parameters = parameters(one.uri());
                if (parameters.containsKey("start")) {
                    check(path, parameters, Json.MAPPER.readTree(one.body()));
                }
            } catch (WrongAnswerException e) {
                throw new WrongAnswerException(path + ": " + e.getMessage());
            }
        }
        return counts == 0
                ? "answered"
                : "right: %d counts, %d exact, %d marked as estimates"
                        .formatted(counts, exact, estimates);
    }

    /**
     * Checks the response to one request.
     *
     * @throws WrongAnswerException if it is wrong
     */
    void check(URI uri, JsonNode answer) {
        check(uri.getPath(), parameters(uri), answer);
    }

    private static Map<String, String> parameters(URI uri) {
        Map<String, String> parameters = new HashMap<>();
        for (String pair : String.valueOf(uri.getRawQuery()).split("&", -1)) {
            String[] parts = pair.split("=", 2);
            parameters.put(
                    parts[0], URLDecoder.decode(parts[parts.length - 1], StandardCharsets.UTF_8));
        }
        return parameters;
    }

    private void check(String path, Map<String, String> parameters, JsonNode answer) {
        start = Long.parseLong(parameters.get("start"));
        end = Long.parseLong(parameters.get("end"));
        String query = parameters.getOrDefault("q", "");
        filter = opened;
        if (path.equals("/api/metrics/query_range")
                && query.matches(".*span:requestOutcome != .*\\| rate\\(\\) .*")
                // These count only the failures, or only the largest groups.
                && !query.matches(".*span:(requestOutcome|operation) = .*")) {
            checkEntries(answer);
        }
        if (query.matches("(\\{\\s*})?")) {
            filter = MarketplaceFilter.NONE;
        } else if (!query.equals(opened.query)) {
            return;
        }
        switch (path) {
            case "/api/requests" -> checkRequests(answer);
            case "/api/errors" -> checkErrors(answer);
            case "/api/changes" -> checkChanges(answer);
            case "/api/incidents" -> {
                if (answer.hasNonNull("changes")) {
                    checkChanges(answer.path("changes"));
                }
            }
            case "/api/map" -> checkMap(answer, !"false".equals(parameters.get("calls")));
            default -> {}
        }
    }

    private void checkEntries(JsonNode answer) {
        double spans = 0;
        for (JsonNode series : answer.path("series")) {
            long from = start;
            for (JsonNode sample : series.path("samples")) {
                long to = sample.path("timestampMs").asLong() / 1000;
                spans += sample.path("value").asDouble() * (double) (to - from);
                from = to;
            }
        }
        compare(Sum.ENTRIES, Map.of("", (double) Math.round(spans)), Set.of());
    }

    private void checkRequests(JsonNode answer) {
        double failed = answer.path("failedRequests").asDouble();
        compare(
                Sum.ROOTS_BY_OUTCOME,
                Map.of("ok", answer.path("requests").asDouble() - failed, "failed", failed),
                !isEstimate(answer)
                        ? Set.of()
                        : isLimited(answer) ? Set.of("ok") : Set.of("ok", "failed"));
    }

    private void checkErrors(JsonNode answer) {
        Map<String, Double> failed = new TreeMap<>();
        Set<String> estimated = new HashSet<>();
        for (JsonNode group : answer.path("groups")) {
            String service = group.path("service").asText();
            failed.merge(service, group.path("failed").asDouble(), Double::sum);
            if (isEstimate(group)
                    || (answer.at("/sample/sampled").asBoolean() && !group.has("estimated"))) {
                estimated.add(service);
            }
        }
        requireSame("groups", Sum.FAILED_ROOTS_BY_CAUSE, failed.keySet());
        compare(Sum.FAILED_ROOTS_BY_CAUSE, failed, estimated);
    }

    private void checkChanges(JsonNode answer) {
        start = answer.at("/current/startUnixMs").asLong() / 1000;
        end = answer.at("/current/endUnixMs").asLong() / 1000;
        Set<String> blamed = new HashSet<>();
        for (JsonNode finding : answer.path("findings")) {
            if (WORSE.contains(finding.path("kind").asText())) {
                blamed.add(finding.path("service").asText());
            }
        }
        Set<String> planted = new HashSet<>(wide(Sum.FAILED_ROOTS_BY_CAUSE).keySet());
        planted.retainAll(Set.of("auth", "fraud"));
        planted.add(MarketplaceTraffic.SERVICE);
        // An anomaly that fills a third of the baseline may count as normal.
        long baselineStart = answer.at("/baseline/startUnixMs").asLong() / 1000;
        boolean isClear =
                filter != MarketplaceFilter.MERCHANT
                        && market.hasIncidentAt(start)
                        && !market.hasIncidentAt(start - (start - baselineStart) / 3);
        require(
                planted.containsAll(blamed) && !(isClear && blamed.isEmpty()),
                "expected findings in some of " + planted + ", got " + blamed);
    }

    private void checkMap(JsonNode answer, boolean hasCalls) {
        Map<String, Double> calls = new TreeMap<>();
        Map<String, Double> failed = new TreeMap<>();
        Set<String> estimated = new HashSet<>();
        Set<String> real = wide(Sum.CALLS_BY_EDGE).keySet();
        for (JsonNode edge : answer.path("edges")) {
            String to = edge.path("to").asText();
            String name = edge.path("from").asText() + " " + to;
            if (!to.startsWith("database:")) {
                require(real.contains(name), "invented arrow " + name);
                calls.put(name, edge.path("calls").asDouble());
                failed.put(name, edge.path("failed").asDouble());
                if (isEstimate(edge)) {
                    estimated.add(name);
                }
            }
        }
        for (JsonNode node : answer.path("nodes")) {
            String id = node.path("id").asText();
            require(
                    id.startsWith("database:")
                            || real.stream()
                                    .anyMatch(edge -> List.of(edge.split(" ")).contains(id)),
                    "invented node " + id);
        }
        if (hasCalls) {
            failed.values().removeIf(count -> count == 0);
            requireSame("failing arrows", Sum.FAILED_CALLS_BY_EDGE, failed.keySet());
            if (filter != MarketplaceFilter.NONE && !estimated.isEmpty()) {
                // A sample may miss a rare arrow.
                real.stream().filter(name -> !calls.containsKey(name)).forEach(estimated::add);
            }
            compare(Sum.CALLS_BY_EDGE, calls, estimated);
            compare(Sum.FAILED_CALLS_BY_EDGE, failed, isLimited(answer) ? Set.of() : estimated);
        }
    }

    /** Whether the page's limit on traces has applied, which must leave failures exact. */
    private static boolean isLimited(JsonNode answer) {
        return answer.has("sampledShare");
    }

    private static boolean isEstimate(JsonNode figures) {
        return figures.path("estimated").asBoolean() || !figures.path("estimated").isEmpty();
    }

    private void requireSame(String what, Sum sum, Set<String> found) {
        Set<String> sent = narrow(sum).keySet();
        require(
                found.containsAll(sent) && wide(sum).keySet().containsAll(found),
                what + ": expected " + sent + ", got " + found);
    }

    /** Routes differ in whether a range has its last second, and traces may cross its edges. */
    private void compare(Sum sum, Map<String, Double> found, Set<String> estimated) {
        MarketplaceGroundTruth truth = market.truth(filter);
        List<Map<String, Double>> sent =
                List.of(truth.sums(sum, start, end), truth.sums(sum, start, end + 1));
        Map<String, Double> least = narrow(sum);
        double all = truth.total(sum, start, end);
        Map<String, Double> most = wide(sum);
        found.keySet().forEach(label -> most.putIfAbsent(label, 0.0));
        most.forEach((label, high) -> {
            double value = found.getOrDefault(label, 0.0);
            double play = estimated.contains(label) ? ESTIMATE_SHARE * high + all / 100 : 0;
            require(
                    value >= least.getOrDefault(label, 0.0) - play && value <= high + play,
                    "%s %s: expected %.0f, got %.0f"
                            .formatted(
                                    sum, label, sent.getFirst().getOrDefault(label, 0.0), value));
            counts++;
            exact += sent.stream().anyMatch(one -> one.getOrDefault(label, 0.0) == value) ? 1 : 0;
            estimates += estimated.contains(label) ? 1 : 0;
        });
    }

    /**
     * Returns the entries that every result for the range must have. In a backlog, the last entries
     * are missing.
     */
    private Map<String, Double> narrow(Sum sum) {
        int first =
                filter != MarketplaceFilter.NONE && sum == Sum.CALLS_BY_EDGE ? TRACE_SECONDS : 1;
        int last =
                sum == Sum.ENTRIES && market.hasBacklog() ? MarketplaceTraffic.BACKLOG_SECONDS : 1;
        return market.truth(filter).sums(sum, start + first, end - last);
    }

    /** Returns the entries that a result for the range may have. */
    private Map<String, Double> wide(Sum sum) {
        int margin =
                filter != MarketplaceFilter.NONE && sum == Sum.CALLS_BY_EDGE ? TRACE_SECONDS : 1;
        return market.truth(filter).sums(sum, start - margin, end + 1 + margin);
    }
}
