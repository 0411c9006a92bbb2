package io.tempo.lifecycle;

import com.fasterxml.jackson.databind.JsonNode;

import io.tempo.simulation.Client;
import io.tempo.simulation.Client.Response;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Sends a tenant's queries to one server, at one moment. Times are in unix seconds. */
final class Queries {

    private static final int DAY = 24 * 3600;

    /** The time on the server's clock, at which metrics end. */
    final long nowSecond;

    /** Later than the start of any span, whichever clock is wrong. */
    private final long farEnd;

    private final Client api;

    Queries(Client api, Instant trueTime) {
        this.api = api;
        this.nowSecond = api.serverTime().getEpochSecond();
        this.farEnd = Math.max(nowSecond, trueTime.getEpochSecond()) + DAY;
    }

    Response instant(String query, long start) {
        return api.get("/api/metrics/query", "q", query, "start", start, "end", nowSecond);
    }

    Response chart(String query, long start, long end, int step) {
        return api.get(
                "/api/metrics/query_range",
                "q",
                query,
                "start",
                start,
                "end",
                end,
                "step",
                step,
                "exact",
                true);
    }

    Response search(String query, Object... more) {
        List<Object> parameters = new ArrayList<>(List.of("q", query, "start", 1, "end", farEnd));
        parameters.addAll(List.of(more));
        return api.get("/api/search", parameters.toArray());
    }

    Response lookUp(ModelTrace trace, Object... parameters) {
        return api.get("/api/v2/traces/" + trace.id, parameters);
    }

    Response tagValues(String tag) {
        return api.get("/api/v2/search/tag/" + tag + "/values", "start", 1, "end", farEnd);
    }

    Response requests(long start) {
        return api.get("/api/requests", "start", start, "end", nowSecond);
    }

    Response errors(long start) {
        return api.get("/api/errors", "start", start, "end", nowSecond);
    }

    static List<String> ids(Response search) {
        return search.json().path("traces").findValuesAsText("traceID");
    }

    /** The values of an instant query, by their first label. */
    static Map<String, Double> series(Response response) {
        Map<String, Double> values = new HashMap<>();
        for (JsonNode one : response.json().path("series")) {
            if (one.path("value").asDouble() > 0) {
                values.put(
                        one.at("/labels/0/value/stringValue").asText(),
                        one.path("value").asDouble());
            }
        }
        return values;
    }
}
