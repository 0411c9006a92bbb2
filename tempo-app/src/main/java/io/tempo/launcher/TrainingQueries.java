package io.tempo.launcher;

import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.regex.Pattern;

/** Sends the queries of a {@link StartupCacheTraining} run, of the kinds that Grafana sends. */
final class TrainingQueries {

    private static final String JSON = "application/json";
    private static final String PROTOBUF = "application/protobuf";

    private static final int TIMEOUT_MILLIS = 120_000;
    private static final int ROUNDS = 3;
    private static final int TRACES = 1_500;

    /** One in this many traces is fetched as JSON, the others as protobuf. */
    private static final int JSON_EVERY = 10;

    private static final Pattern TRACE_ID = Pattern.compile("\"traceID\":\"(\\p{XDigit}+)\"");

    private static final List<String> SEARCHES =
            List.of(
                    "{ }",
                    "{ status = error && duration > 100ms }",
                    "{ .http.response.status_code = 500 } | select(span.url.path)",
                    "{ resource.service.name =~ \".*a\" } >> { kind = client }",
                    "{ span.url.path =~ \"(?i).*/(cart|orders)/[0-9]+\" }",
                    "{ event:name = \"exception\" } | count() > 1");

    private static final List<String> METRICS =
            List.of(
                    "{ } | rate() by (resource.service.name)",
                    "{ kind = server } | quantile_over_time(duration, .5, .99) by (name)",
                    "{ } | avg_over_time(duration) by (span.http.request.method)",
                    "{ } | compare({ status = error })");

    private static final List<String> OTHERS =
            List.of(
                    "/api/v2/search/tags",
                    "/api/v2/search/tag/resource.service.name/values",
                    "/api/requests?since=15m",
                    "/api/errors?since=15m",
                    "/api/incidents?since=15m",
                    "/api/changes?values=true&baselineQ=%7B%7D&" + parameters("{ status = error }"),
                    "/api/map?since=15m",
                    "/metrics");

    private final int port;

    /**
     * @param port the port of the server's HTTP API on localhost
     */
    TrainingQueries(int port) {
        this.port = port;
    }

    boolean isReady() {
        try {
            get("/ready", JSON);
            return true;
        } catch (IOException notYet) {
            return false;
        }
    }

    /**
     * Queries the spans of the last minutes.
     *
     * @return how many traces were fetched by ID
     * @throws IOException naming a request that was not answered
     */
    int ask() throws IOException {
        for (int round = 0; round < ROUNDS; round++) {
            for (String query : SEARCHES) {
                get("/api/search?" + parameters(query), JSON);
            }
            for (String query : METRICS) {
                get("/api/metrics/query_range?" + parameters(query), JSON);
            }
            for (String path : OTHERS) {
                get(path, JSON);
            }
        }
        // Errors are rare, so these traces are spread over all blocks.
        String found =
                get("/api/search?limit=" + TRACES + "&" + parameters("{ status = error }"), JSON);
        List<String> ids = TRACE_ID.matcher(found).results().map(id -> id.group(1)).toList();
        for (int i = 0; i < ids.size(); i++) {
            get("/api/v2/traces/" + ids.get(i), i % JSON_EVERY == 0 ? JSON : PROTOBUF);
        }
        return ids.size();
    }

    private static String parameters(String query) {
        return "since=15m&q=" + URLEncoder.encode(query, StandardCharsets.UTF_8);
    }

    private String get(String path, String accept) throws IOException {
        HttpURLConnection connection =
                (HttpURLConnection)
                        URI.create("http://localhost:" + port + path)
                                .toURL()
                                .openConnection(Proxy.NO_PROXY);
        connection.setReadTimeout(TIMEOUT_MILLIS);
        connection.setRequestProperty("Accept", accept);
        try (InputStream body = connection.getInputStream()) {
            return new String(body.readAllBytes(), StandardCharsets.ISO_8859_1);
        }
    }
}
