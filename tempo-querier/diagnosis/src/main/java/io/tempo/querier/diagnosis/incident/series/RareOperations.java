package io.tempo.querier.diagnosis.incident.series;

import io.tempo.core.facts.RouteSeriesKey;
import io.tempo.querier.diagnosis.incident.series.SeriesSet.Term;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Finds the GraphQL operations that have too few requests for a latency baseline of their own.
 * Their durations are pooled under the HTTP route that serves them, such as {@code POST /graphql}.
 * Otherwise a slowdown of a server with many such operations would be missed. Immutable.
 */
final class RareOperations {

    /** An operation is rare if it has fewer stored requests than this in each hour. */
    private static final int LEAST_REQUESTS = 20;

    private static final int HOUR_SECONDS = 3600;

    /** For the service and the name of each rare operation, the route that serves it. */
    private final Map<List<String>, String> endpoints = new HashMap<>();

    RareOperations(List<Term> all) {
        Map<List<String>, Map<Long, Long>> requestsByHour = new HashMap<>();
        for (Term term : all) {
            RouteSeriesKey key = term.key();
            if (key.kind() == RouteSeriesKey.Kind.REQUESTS && !key.operation().isEmpty()) {
                endpoints.merge(nameOf(key), key.operation(), RareOperations::first);
                Map<Long, Long> hours =
                        requestsByHour.computeIfAbsent(nameOf(key), _ -> new HashMap<>());
                term.cells()
                        .accept((step, _, requests, _, _) ->
                                hours.merge(
                                        step * term.stepSeconds() / HOUR_SECONDS,
                                        requests,
                                        Long::sum));
            }
        }
        endpoints
                .keySet()
                .removeIf(name ->
                        requestsByHour.get(name).values().stream()
                                .anyMatch(requests -> requests >= LEAST_REQUESTS));
    }

    /** The choice between several routes must not depend on the order of the blocks. */
    private static String first(String one, String other) {
        return one.compareTo(other) <= 0 ? one : other;
    }

    private static List<String> nameOf(RouteSeriesKey key) {
        return List.of(key.service(), key.route());
    }

    /** Returns the key under which a series is judged, without its deployment and weight. */
    RouteSeriesKey pooled(RouteSeriesKey key) {
        String endpoint =
                endpoints.isEmpty() || !key.kind().hasBuckets() ? null : endpoints.get(nameOf(key));
        return endpoint == null ? key.pooled() : key.in(endpoint);
    }
}
