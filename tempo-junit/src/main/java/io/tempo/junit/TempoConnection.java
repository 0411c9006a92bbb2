package io.tempo.junit;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** The addresses of a Tempo, and a client of its query API. Thread-safe. */
final class TempoConnection {

    /** Searches cover spans whose times are at most this far from now. */
    private static final Duration WINDOW = Duration.ofHours(1);

    private static final int MAX_TRACES = 100_000;

    /** The ids of a trace's spans, with the span count of the search that led to reading them. */
    private record Seen(long count, Set<String> spanIds) {}

    /**
     * A trace that a search found.
     *
     * @param spanCount the number of spans in the whole trace
     */
    record Found(Instant start, long spanCount) {}

    private final URI api;
    private final URI otlpHttp;
    private final URI otlpGrpc;
    private final Instant created = Instant.now();

    /** The traces that were fetched so far. Guarded by this. */
    private final Map<String, Seen> seen = new HashMap<>();

    TempoConnection(URI api, URI otlpHttp, URI otlpGrpc) {
        this.api = base(api);
        this.otlpHttp = base(otlpHttp);
        this.otlpGrpc = base(otlpGrpc);
    }

    /** Returns a URL without its trailing slash or OTLP path. */
    private static URI base(URI uri) {
        if (uri.getHost() == null || !String.valueOf(uri.getScheme()).matches("https?")) {
            throw new IllegalArgumentException(
                    "expected an address like http://localhost:3200, found " + uri);
        }
        return URI.create(uri.toString().replaceFirst("(/v1/traces)?/?$", ""));
    }

    /** Returns when this connection was created. No test that uses it began earlier. */
    Instant created() {
        return created;
    }

    URI api() {
        return api;
    }

    URI otlpHttp() {
        return otlpHttp;
    }

    URI otlpGrpc() {
        return otlpGrpc;
    }

    /**
     * The traces that match, by id, newest first.
     *
     * @throws IllegalArgumentException if Tempo rejects the query
     */
    Map<String, Found> search(String query) {
        Instant now = Instant.now();
        String path =
                "/api/search?spss=1&limit="
                        + MAX_TRACES
                        + "&start="
                        + now.minus(WINDOW).getEpochSecond()
                        + "&end="
                        + now.plus(WINDOW).getEpochSecond()
                        + "&q="
                        + URLEncoder.encode(query, StandardCharsets.UTF_8);
        List<JsonValue> found = get(path).get("traces").items();
        if (found.size() >= MAX_TRACES) {
            throw new IllegalStateException(
                    "%s has %d or more recent traces: use a Tempo that only tests send to"
                            .formatted(api, MAX_TRACES));
        }
        Map<String, Found> traces = new LinkedHashMap<>();
        for (JsonValue trace : found) {
            String id = trace.get("traceID").text();
            long spans =
                    trace.get("serviceStats").fields().stream()
                            .mapToLong(service -> service.get("spanCount").number())
                            .sum();
            traces.put(
                    "0".repeat(32 - id.length()) + id,
                    new Found(
                            Instant.ofEpochSecond(0, trace.get("startTimeUnixNano").number()),
                            spans));
        }
        return traces;
    }

    /** All spans of a trace, ordered by their start. */
    List<Span> spans(String traceId) {
        return OtlpSpans.of(get("/api/v2/traces/" + traceId).get("trace"));
    }

    /**
     * The ids of all recent spans by trace id. Reads only the traces that have grown since the last
     * call.
     */
    synchronized Map<String, Set<String>> spanIds() {
        Map<String, Set<String>> ids = new HashMap<>();
        search("{ }")
                .forEach((traceId, found) -> {
                    long count = found.spanCount();
                    Seen trace = seen.get(traceId);
                    if (trace == null || trace.count() != count) {
                        trace =
                                new Seen(
                                        count,
                                        spans(traceId).stream()
                                                .map(Span::id)
                                                .collect(Collectors.toSet()));
                        seen.put(traceId, trace);
                    }
                    ids.put(traceId, trace.spanIds());
                });
        seen.keySet().retainAll(ids.keySet());
        return ids;
    }

    private JsonValue get(String path) {
        HttpGet response;
        try {
            response = HttpGet.of(URI.create(api + path));
        } catch (IOException e) {
            throw new UncheckedIOException("Tempo at " + api + " is unreachable: " + e, e);
        }
        if (response.status() == 400) {
            throw new IllegalArgumentException(response.body().strip());
        }
        if (response.status() != 200) {
            throw new IllegalStateException(
                    "Tempo at %s answered %d: %s"
                            .formatted(api, response.status(), response.body().strip()));
        }
        JsonValue answer = JsonValue.parse(response.body());
        Optional<String> missing = Optional.ofNullable(response.headers().get("x-tempo-partial"));
        if (missing.isPresent() || answer.get("status").text().equals("PARTIAL")) {
            throw new IllegalStateException(
                    "Tempo's answer is incomplete: "
                            + missing.orElse(answer.get("message").text()));
        }
        return answer;
    }
}
