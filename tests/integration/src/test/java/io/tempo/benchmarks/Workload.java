package io.tempo.benchmarks;

import static io.tempo.benchmarks.MarketplaceQueries.require;

import com.fasterxml.jackson.databind.JsonNode;

import io.tempo.benchmarks.FleetTraffic.Request;
import io.tempo.benchmarks.MarketplaceQueries.Question;
import io.tempo.simulation.Client.Response;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * A minute of the benchmarks' traffic with its queries, for the cost budgets. It is in this package
 * to reach the generators and their checks.
 *
 * @param queries by name. Each sends its requests, and throws if a response is wrong
 */
public record Workload(
        String name, Instant start, List<Export> exports, Map<String, Consumer<Api>> queries) {

    public static final Duration LENGTH = Duration.ofMinutes(1);

    /** Begins the names of the pages whose budget is lower than the workload's traces. */
    public static final String LIMITED = "limited ";

    private static final long SECONDS = LENGTH.toSeconds();

    /** A minute at 200 spans per second has about 800 traces. */
    private static final long LOW_MAX_TRACES = 600;

    /** An OTLP request, and the time from which it may be sent. */
    public record Export(byte[] body, int spans, Instant due) {}

    /** Sends a GET request for a path with its query string. */
    public interface Api extends Function<String, Response> {}

    /**
     * The {@link MarketplaceTraffic}, with an incident in the last quarter. Its queries need 200
     * spans per second to find what they look for.
     */
    public static Workload narrow(Instant start, int spansPerSecond) {
        long first = start.getEpochSecond();
        long end = first + SECONDS;
        MarketplaceTraffic market =
                new MarketplaceTraffic(
                        first,
                        spansPerSecond,
                        new MarketplaceFaultOptions(),
                        s -> 4 * s >= 3 * SECONDS,
                        true);
        List<Request> requests = new ArrayList<>();
        for (int tick = 0; tick < SECONDS * MarketplaceTraffic.TICKS_PER_SECOND; tick++) {
            requests.addAll(market.advance());
        }
        requests.addAll(market.finish());

        Map<String, Consumer<Api>> queries = new LinkedHashMap<>();
        for (Question query :
                new MarketplaceQueries(market.truth(MarketplaceFilter.NONE), first, end).all()) {
            queries.put(query.name(), api -> query.check().accept(complete(api, query.uri())));
        }
        for (MarketplaceFilter filter : MarketplaceFilter.values()) {
            queries.putAll(
                    new PageRequests(market, filter, first, end, PageRequests.MAX_TRACES).byPage());
        }
        // The merchant's traces are within any budget.
        for (MarketplaceFilter filter :
                List.of(MarketplaceFilter.NONE, MarketplaceFilter.SERVICE)) {
            new PageRequests(market, filter, first, end, LOW_MAX_TRACES)
                    .byPage()
                    .forEach((name, page) ->
                            queries.put(
                                    "%s%s, %d spans/s".formatted(LIMITED, name, spansPerSecond),
                                    page));
        }
        return new Workload("narrow", start, exports(requests.stream()), queries);
    }

    /** The {@link FleetTraffic}, without queries. */
    public static Workload wide(Instant start, int spansPerSecond) {
        FleetTraffic fleet =
                new FleetTraffic(1, spansPerSecond * SECONDS, start, LENGTH, Duration.ofSeconds(5));
        Stream<Request> requests = Stream.generate(fleet::next).takeWhile(Objects::nonNull);
        return new Workload("wide", start, exports(requests), Map.of());
    }

    private static List<Export> exports(Stream<Request> requests) {
        return requests.map(
                        r -> new Export(r.body(), r.spans(), Instant.EPOCH.plusNanos(r.dueNanos())))
                .toList();
    }

    /** Fails unless the server has this many spans of the workload. */
    public void checkSpanCount(Api api, int spans) {
        long first = start.getEpochSecond();
        String query =
                BenchmarkApiClient.question(
                        "{ } | count_over_time()", first - SECONDS, first + 2 * SECONDS);
        int found = complete(api, "/api/metrics/query?" + query).at("/series/0/value").asInt();
        require(found == spans, "expected %d spans, got %d".formatted(spans, found));
    }

    private static JsonNode complete(Api api, String uri) {
        Response response = api.apply(uri);
        require(response.partial().isEmpty(), "partial response: " + response.partial());
        return response.json();
    }
}
