package io.tempo.app.query;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.cache.CacheBuilder;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Deduplicates the traces of a followed search, which returns a trace again whenever it gets more
 * spans. A trace is held back for a few rounds until its root arrives. Not thread-safe.
 */
final class FollowedTraceDeduplicator {

    /**
     * The polls for which a trace waits for its root. SDKs export every five seconds, and there is
     * one poll per second.
     */
    static final int ROUNDS_FOR_ROOT = 10;

    private static final int MAX_REMEMBERED_IDS = 100_000;

    private final Set<String> picked =
            Collections.newSetFromMap(
                    CacheBuilder.newBuilder()
                            .maximumSize(MAX_REMEMBERED_IDS)
                            .<String, Boolean>build()
                            .asMap());
    private final Map<String, Waiting> waiting = new LinkedHashMap<>();
    private long round;

    private record Waiting(JsonNode trace, long since) {}

    /** The traces to print after a response, the oldest first. */
    List<JsonNode> next(JsonNode answer) {
        round++;
        for (JsonNode trace : answer.path("traces")) {
            String id = trace.path("traceID").asText();
            if (!picked.contains(id)) {
                waiting.merge(
                        id, new Waiting(trace, round), (old, _) -> new Waiting(trace, old.since()));
            }
        }
        List<JsonNode> ready = new ArrayList<>();
        for (Waiting one : List.copyOf(waiting.values())) {
            if (one.trace().has("rootTraceName") || round - one.since() >= ROUNDS_FOR_ROOT) {
                String id = one.trace().path("traceID").asText();
                waiting.remove(id);
                picked.add(id);
                ready.add(one.trace());
            }
        }
        ready.sort(Comparator.comparingLong(trace -> trace.path("startTimeUnixNano").asLong()));
        return ready;
    }
}
