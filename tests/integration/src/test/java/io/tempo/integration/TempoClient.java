package io.tempo.integration;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.protobuf.InvalidProtocolBufferException;

import io.tempo.core.model.TraceId;
import io.tempo.core.tempopb.TraceByIDResponse;
import io.tempo.core.testing.ChildJvm;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.Golden;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.OptionalLong;

/** Sends spans to a tempo and asks it, over HTTP. An answer that does not come is a failure. */
public final class TempoClient implements AutoCloseable {

    public static final String OTLP = "application/x-protobuf";
    public static final String PROTOBUF = "application/protobuf";
    private static final String PARTIAL = "x-tempo-partial";

    /** Far more than any answer takes; what lasts longer hangs. */
    private static final Duration HANGS = Duration.ofMinutes(8);

    /** Without threads of its own: handing over to them costs more than most answers. */
    private final HttpClient http = HttpClient.newBuilder().executor(Runnable::run).build();

    private final int apiPort;
    private final int otlpPort;

    public TempoClient(int apiPort, int otlpPort) {
        this.apiPort = apiPort;
        this.otlpPort = otlpPort;
    }

    /** Waits until the process says that it is ready; fails if it ends before. */
    public void awaitReady(ChildJvm process) {
        process.passes("it is ready", this::checkReady);
    }

    /** Waits until a tempo in this process says that it is ready. */
    public void awaitReady() {
        Eventually.passes("it is ready", this::checkReady);
    }

    private void checkReady() throws IOException, InterruptedException {
        HttpResponse<String> response = get("/ready");
        if (response.statusCode() != 200) {
            throw new AssertionError(response.body());
        }
    }

    /** Sends an OTLP request in protobuf; gives the status. */
    public int send(byte[] body, String... headers) throws IOException, InterruptedException {
        return post("/v1/traces", OTLP, body, headers).statusCode();
    }

    /** POST to the OTLP port. */
    public HttpResponse<String> post(String path, String contentType, byte[] body, String... headers)
            throws IOException, InterruptedException {
        HttpRequest.Builder request =
                HttpRequest.newBuilder(URI.create("http://localhost:" + otlpPort + path))
                        .timeout(HANGS)
                        .header("Content-Type", contentType)
                        .POST(HttpRequest.BodyPublishers.ofByteArray(body));
        return http.send(with(request, headers), HttpResponse.BodyHandlers.ofString());
    }

    public HttpResponse<String> get(String pathAndQuery, String... headers)
            throws IOException, InterruptedException {
        return http.send(
                with(request(pathAndQuery), headers), HttpResponse.BodyHandlers.ofString());
    }

    public HttpResponse<byte[]> getBytes(String pathAndQuery, String... headers)
            throws IOException, InterruptedException {
        return http.send(
                with(request(pathAndQuery), headers), HttpResponse.BodyHandlers.ofByteArray());
    }

    /** A request for a path of the API. */
    public HttpRequest.Builder request(String pathAndQuery) {
        return HttpRequest.newBuilder(URI.create("http://localhost:" + apiPort + pathAndQuery))
                .timeout(HANGS);
    }

    public HttpClient http() {
        return http;
    }

    private static HttpRequest with(HttpRequest.Builder request, String... headers) {
        return (headers.length > 0 ? request.headers(headers) : request).build();
    }

    /** A body in JSON that must be there. */
    public JsonNode json(String pathAndQuery, String... headers) throws IOException, InterruptedException {
        HttpResponse<String> response = get(pathAndQuery, headers);
        if (response.statusCode() != 200) {
            throw new AssertionError(
                    pathAndQuery + ": " + response.statusCode() + " " + response.body());
        }
        return Golden.parse(response.body());
    }

    /** All traces of the last half hour that match. */
    public JsonNode search(String query, String... headers) throws IOException, InterruptedException {
        return json(searchPath(query), headers);
    }

    /** As {@link #search}, and the answer must not say that it lacks anything. */
    public JsonNode wholeSearch(String query) throws IOException, InterruptedException {
        HttpResponse<String> response = get(searchPath(query));
        if (response.statusCode() != 200) {
            throw new AssertionError(query + ": " + response.statusCode() + " " + response.body());
        }
        response.headers()
                .firstValue(PARTIAL)
                .ifPresent(
                        missing -> {
                            throw new AssertionError(query + " is answered without: " + missing);
                        });
        return Golden.parse(response.body());
    }

    /** The path of {@link #search}. */
    public static String searchPath(String query) {
        long now = System.currentTimeMillis() / 1000;
        return "/api/search?limit=200000&spss=1&start="
                + (now - 1800)
                + "&end="
                + (now + 600)
                + "&q="
                + TestTempo.encode(query);
    }

    /** How many spans of the last half hour match, as a metrics query counts them. */
    public long count(String filter) throws IOException, InterruptedException {
        return wholeCount(filter)
                .orElseThrow(() -> new AssertionError(filter + " is not counted wholly"));
    }

    /** As {@link #count}; empty if the answer says that it lacks something. */
    public OptionalLong wholeCount(String filter) throws IOException, InterruptedException {
        long now = System.currentTimeMillis() / 1000;
        String path =
                "/api/metrics/query?start="
                        + (now - 1800)
                        + "&end="
                        + (now + 600)
                        + "&q="
                        + TestTempo.encode(filter + " | count_over_time()");
        HttpResponse<String> response = get(path);
        if (response.statusCode() != 200) {
            throw new AssertionError(path + ": " + response.statusCode() + " " + response.body());
        }
        return response.headers().firstValue(PARTIAL).isPresent()
                ? OptionalLong.empty()
                : OptionalLong.of(
                        Golden.parse(response.body())
                                .path("series")
                                .path(0)
                                .path("value")
                                .asLong());
    }

    /** What {@code /api/v2/traces} answers. */
    public TraceByIDResponse trace(TraceId id, String parameters, String... headers)
            throws IOException, InterruptedException {
        HttpRequest.Builder request =
                request("/api/v2/traces/" + id.toHex() + parameters).header("Accept", PROTOBUF);
        HttpResponse<byte[]> response =
                http.send(with(request, headers), HttpResponse.BodyHandlers.ofByteArray());
        if (response.statusCode() != 200) {
            throw new AssertionError(
                    id + ": " + response.statusCode() + " " + new String(response.body()));
        }
        try {
            return TraceByIDResponse.parseFrom(response.body());
        } catch (InvalidProtocolBufferException e) {
            throw new AssertionError(e);
        }
    }

    /** The number of spans of an answer. */
    public static int spans(TraceByIDResponse response) {
        return response.getTrace().getResourceSpansList().stream()
                .flatMap(r -> r.getScopeSpansList().stream())
                .mapToInt(s -> s.getSpansCount())
                .sum();
    }

    @Override
    public void close() {
        http.shutdownNow();
    }
}
