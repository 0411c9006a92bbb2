package io.tempo.benchmarks;

import com.fasterxml.jackson.databind.JsonNode;

import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceResponse;
import io.tempo.core.json.Json;
import io.tempo.core.load.LoadRequest;
import io.tempo.core.search.Caveats;

import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpTimeoutException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;

/** An HTTP client of Tempo's API. */
final class BenchmarkApiClient implements AutoCloseable {

    private static final String JSON = "application/json";
    private static final String TENANT = "X-Scope-OrgID";

    /** The tenant of requests that need no data; a server without multitenancy ignores it. */
    private static final String PROBE_TENANT = "single-tenant";

    static final Duration TIMEOUT = Duration.ofMinutes(10);
    private static final int MAX_TRIES = 120;

    static {
        // Shorter than the server's idle timeout: a POST on a connection just closed would fail.
        System.setProperty("jdk.httpclient.keepalive.timeout", "5");
    }

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final URI api;
    private final URI otlp;
    private volatile boolean retriesConnections;

    /**
     * @param api {@code http://localhost:3200}
     * @param otlp the OTLP/HTTP address: {@code http://localhost:4318}
     */
    BenchmarkApiClient(URI api, URI otlp) {
        this.api = api;
        this.otlp = otlp;
    }

    /**
     * Lets pushes outlast a restart of the server; a broken connection then counts as a refusal.
     */
    void retryConnections() {
        retriesConnections = true;
    }

    /** The address of a path of the server. */
    URI address(String path) {
        return api.resolve(path);
    }

    /** Whether the server accepts spans and queries. */
    boolean isReady() throws InterruptedException {
        HttpRequest nothing =
                HttpRequest.newBuilder(otlp.resolve("/v1/traces"))
                        .header("Content-Type", "application/x-protobuf")
                        .header(TENANT, PROBE_TENANT)
                        .POST(HttpRequest.BodyPublishers.noBody())
                        .build();
        try {
            return send(nothing).statusCode() == 200
                    && send(get(PROBE_TENANT, "/api/search?limit=1&q=%7B%7D", JSON)).statusCode()
                            == 200;
        } catch (IOException notYet) {
            return false;
        }
    }

    /** Whether {@code /ready} says that all acknowledged spans are found. */
    boolean saysReady() throws IOException, InterruptedException {
        return send(get(PROBE_TENANT, "/ready", "*/*")).statusCode() == 200;
    }

    /** Returns the response of {@code /ready}, in one line that begins with "ready" or "waits". */
    String readiness() throws IOException, InterruptedException {
        var response = send(get(PROBE_TENANT, "/ready", "*/*"));
        String text =
                new String(response.body(), StandardCharsets.UTF_8)
                        .strip()
                        .replaceAll("\\s*\n", "; ")
                        .replace(":;", ":");
        return response.statusCode() == 200 ? text : "waits: " + text;
    }

    /**
     * Sends spans, and retries every second while the server refuses them temporarily.
     *
     * @return how often the request was refused
     * @throws IOException unless all its spans were accepted in the end
     */
    int push(LoadRequest request) throws IOException, InterruptedException {
        return push(request.tenant(), request.body(), request.isCompressed());
    }

    /** Pushes an encoded export request. */
    int push(String tenant, byte[] body, boolean gzip) throws IOException, InterruptedException {
        HttpRequest.Builder post =
                HttpRequest.newBuilder(otlp.resolve("/v1/traces"))
                        .timeout(TIMEOUT)
                        .header("Content-Type", "application/x-protobuf")
                        .header(TENANT, tenant)
                        .POST(HttpRequest.BodyPublishers.ofByteArray(body));
        if (gzip) {
            post.header("Content-Encoding", "gzip");
        }
        for (int refusals = 0; ; refusals++) {
            HttpResponse<byte[]> response;
            try {
                response = send(post.build());
            } catch (IOException restarting) {
                if (refusals == MAX_TRIES || !retriesConnections) {
                    throw restarting;
                }
                Thread.sleep(1_000);
                continue;
            }
            int status = response.statusCode();
            if (status == 200 && rejectedSpans(response.body()) == 0) {
                return refusals;
            }
            if ((status != 429 && status != 503) || refusals == MAX_TRIES) {
                throw failure(response, "spans of " + tenant);
            }
            Thread.sleep(1_000);
        }
    }

    private static long rejectedSpans(byte[] response) throws IOException {
        return ExportTraceServiceResponse.parseFrom(response)
                .getPartialSuccess()
                .getRejectedSpans();
    }

    /** The JSON of a tenant's query; fails if it is partial. */
    JsonNode query(String tenant, String path, String query, long startSeconds, long endSeconds)
            throws IOException, InterruptedException {
        return query(tenant, path + "?" + question(query, startSeconds, endSeconds));
    }

    /** The JSON of a tenant's request; fails if it is partial. */
    JsonNode query(String tenant, String uri) throws IOException, InterruptedException {
        return query(tenant, uri, TIMEOUT);
    }

    /** Runs a query with a timeout. */
    JsonNode query(String tenant, String uri, Duration patience)
            throws IOException, InterruptedException {
        return query(tenant, uri, patience, Accepted.COMPLETE);
    }

    /** How incomplete a response may be. */
    enum Accepted {
        COMPLETE,
        /** Cut at a limit, such as the size of a list. */
        LIMITED,
        /** Also without data that could not be read. */
        PARTIAL
    }

    /** Runs a query, and fails only if the response is less complete than {@code accepted}. */
    JsonNode query(String tenant, String uri, Duration patience, Accepted accepted)
            throws IOException, InterruptedException {
        HttpResponse<byte[]> response = send(within(patience, get(tenant, uri, JSON)));
        if (response.statusCode() != 200) {
            throw failure(response, uri + " of " + tenant);
        }
        Optional<String> partial = response.headers().firstValue("x-tempo-partial");
        JsonNode body = Json.MAPPER.readTree(response.body());
        // A diagnosis of a long range always has limits, which its warnings name.
        boolean isOnlyLimited =
                (body.has("warnings") || accepted == Accepted.LIMITED)
                        && !Caveats.ofHeaders(
                                        name -> response.headers().firstValue(name).orElse(null))
                                .isPartial();
        if (partial.isPresent() && accepted != Accepted.PARTIAL && !isOnlyLimited) {
            throw new IOException("partial answer for " + uri + ": " + partial.get());
        }
        return body;
    }

    /** The HTTP status of a tenant's request; 0 if there is no answer in time. */
    int status(String tenant, String uri, Duration patience)
            throws IOException, InterruptedException {
        try {
            return send(within(patience, get(tenant, uri, JSON))).statusCode();
        } catch (HttpTimeoutException e) {
            return 0;
        }
    }

    /** How many spans a tenant has in a time range. */
    long count(String tenant, long startSeconds, long endSeconds)
            throws IOException, InterruptedException {
        String query = "{} | count_over_time()";
        JsonNode answer = query(tenant, "/api/metrics/query", query, startSeconds, endSeconds);
        return Math.round(answer.at("/series/0/value").asDouble());
    }

    /** The server's own metrics. */
    String scrape() throws IOException, InterruptedException {
        return new String(answer(PROBE_TENANT, "/metrics", "*/*"), StandardCharsets.UTF_8);
    }

    /** The sum of all series of one of the server's own metrics. */
    double metric(String name) throws IOException, InterruptedException {
        return scrape().lines()
                .filter(line -> line.startsWith(name + "{") || line.startsWith(name + " "))
                .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
                .sum();
    }

    /** Gets a trace as Grafana does; fails if there is none. */
    void trace(String tenant, String id) throws IOException, InterruptedException {
        answer(tenant, "/api/v2/traces/" + id, "application/protobuf");
    }

    static String question(String query, long startSeconds, long endSeconds) {
        return "q=%s&start=%d&end=%d"
                .formatted(
                        URLEncoder.encode(query, StandardCharsets.UTF_8), startSeconds, endSeconds);
    }

    private byte[] answer(String tenant, String path, String accept)
            throws IOException, InterruptedException {
        HttpResponse<byte[]> response = send(get(tenant, path, accept));
        if (response.statusCode() != 200) {
            throw failure(response, path);
        }
        return response.body();
    }

    private static IOException failure(HttpResponse<byte[]> response, String request) {
        String body = new String(response.body(), StandardCharsets.UTF_8);
        return new IOException(
                "status %d for %s: %s".formatted(response.statusCode(), request, body.strip()));
    }

    private HttpRequest get(String tenant, String path, String accept) {
        return HttpRequest.newBuilder(api.resolve(path))
                .timeout(TIMEOUT)
                .header("Accept", accept)
                .header(TENANT, tenant)
                .build();
    }

    private static HttpRequest within(Duration patience, HttpRequest request) {
        return HttpRequest.newBuilder(request, (_, _) -> true).timeout(patience).build();
    }

    private HttpResponse<byte[]> send(HttpRequest request)
            throws IOException, InterruptedException {
        return http.send(request, HttpResponse.BodyHandlers.ofByteArray());
    }

    @Override
    public void close() {
        http.close();
    }

    @Override
    public String toString() {
        return api.toString();
    }
}
