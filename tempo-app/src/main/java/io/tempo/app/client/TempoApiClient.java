package io.tempo.app.client;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.CharMatcher;
import com.google.common.collect.Comparators;
import com.google.common.util.concurrent.Uninterruptibles;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.rpc.Status;

import io.tempo.app.terminal.Cells;
import io.tempo.app.terminal.CommandFailedException;
import io.tempo.app.terminal.ExitCodes;
import io.tempo.core.json.Json;
import io.tempo.core.model.GoDuration;
import io.tempo.core.model.TraceId;
import io.tempo.core.search.Caveats;
import io.tempo.querier.api.response.TraceResponseWriter;

import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.channels.UnresolvedAddressException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** The client with which commands call a server's HTTP API. */
public final class TempoApiClient implements AutoCloseable {

    private static final int MAX_MESSAGE_LENGTH = 2000;
    private static final Duration RETRY_PAUSE = Duration.ofSeconds(1);

    /**
     * The largest response that is accepted. It is in memory several times: as chunks, in one
     * array, and decoded.
     */
    private static final long MAX_RESPONSE_BYTES =
            Math.min(Integer.MAX_VALUE / 2, Runtime.getRuntime().maxMemory() / 8);

    private static final Duration SLOW_QUERY_TIME = Duration.ofSeconds(3);
    private static final String NO_QUERIER = "no querier is connected";
    private static final String PORT_FORWARD =
            ". On Kubernetes, a query-frontend without a querier leaves its Service; reach it with:"
                    + " kubectl port-forward deployment/RELEASE-query-frontend 3200";

    private final String base;
    private final Duration timeout;
    private final HttpRequest.Builder prototype = HttpRequest.newBuilder();
    private final HttpClient client;
    private volatile Consumer<String> waitNotice;

    /**
     * Creates a client.
     *
     * @param base the server's address, without a slash at its end
     * @param timeout the time limit for a whole response
     */
    public TempoApiClient(String base, Duration timeout) {
        this.base = base;
        this.timeout = timeout;
        this.client =
                HttpClient.newBuilder()
                        .version(HttpClient.Version.HTTP_1_1)
                        .followRedirects(HttpClient.Redirect.NORMAL)
                        .build();
        prototype.header("Accept", "application/json");
        // Otherwise the server ends a query at its own limit, whatever the timeout is.
        prototype.header("Prefer", "wait=" + timeout.toSeconds());
    }

    /**
     * Sends a header with every request.
     *
     * @throws IllegalArgumentException if it cannot be sent
     */
    public void header(String name, String value) {
        prototype.setHeader(name, value);
    }

    /**
     * A successful response.
     *
     * @param announced the warnings in the response's headers
     */
    public record Answer(String address, String text, Caveats announced) {

        /**
         * Returns the response's warnings from its headers and its body. The body may have more,
         * because a large trace's headers are sent before all of it is read, and Tempo sends no
         * such headers.
         *
         * @param body the result of {@link #json}
         */
        public Caveats caveats(JsonNode body) {
            Caveats all = withMessage(announced, body.path("message").asText());
            for (JsonNode warning : body.path("warnings")) {
                all = all.plus(Caveats.limited(warning.asText()));
            }
            return all;
        }

        /**
         * Parses the body as JSON.
         *
         * @throws CommandFailedException if it is not a JSON object
         */
        public JsonNode json() throws CommandFailedException {
            // A tree takes about ten times the memory of its text.
            if (text.length() > MAX_RESPONSE_BYTES / 2) {
                throw ResponseTooLargeException.forHeap("the response");
            }
            try {
                JsonNode json = Json.MAPPER.readTree(text);
                if (json.isObject()) {
                    return json;
                }
            } catch (JsonProcessingException notJson) {
                // Reported below.
            }
            throw new CommandFailedException(
                    address + " did not answer with a JSON object: is it a Tempo server?");
        }

        /**
         * Binds the body to a record. Unknown fields are skipped, and missing ones become empty
         * lists, null, 0 or false.
         *
         * @throws CommandFailedException if it has another form
         */
        public <T extends Record> T as(Class<T> type) throws CommandFailedException {
            try {
                T body = Records.MAPPER.readValue(text, type);
                if (body != null) {
                    return body;
                }
            } catch (JsonProcessingException otherForm) {
                // Reported below.
            }
            throw new CommandFailedException(
                    address + " did not answer with the expected JSON: is it a Tempo server?");
        }
    }

    /**
     * Binds a part of a body to a record, by the rules of {@link Answer#as}. The body may come from
     * this release or the previous one.
     */
    public static <T extends Record> T bind(JsonNode part, Class<T> type) {
        return Records.MAPPER.convertValue(part, type);
    }

    /** Holds the mapper lazily, so that commands that bind no record start faster. */
    private static final class Records {
        static final JsonMapper MAPPER =
                JsonMapper.builder()
                        .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
                        .withConfigOverride(
                                List.class,
                                list ->
                                        list.setSetterInfo(
                                                JsonSetter.Value.forValueNulls(Nulls.AS_EMPTY)))
                        .build();
    }

    /** Adds the message in a response's body to the warnings from its headers. */
    public static Caveats withMessage(Caveats announced, String message) {
        String rest = message;
        for (String known : announced.messages()) {
            rest = rest.replace(TraceResponseWriter.UNREADABLE + known, "").replace(known, "");
        }
        rest = CharMatcher.anyOf("; ").trimFrom(rest);
        if (rest.isEmpty()) {
            return announced;
        }
        return announced.plus(
                rest.contains(TraceResponseWriter.UNREADABLE)
                        ? Caveats.partial(rest)
                        : Caveats.limited(rest));
    }

    /**
     * Sends a GET request and waits for the response.
     *
     * @throws CommandFailedException if the request fails or the response is an error
     */
    public Answer get(ApiRequest request) throws CommandFailedException {
        return answer(send(prototype.copy(), request));
    }

    /**
     * Looks up a trace with a request to {@code /api/v2/traces/{id}}.
     *
     * @throws CommandFailedException as {@link #get}
     */
    public TraceLookupResponse trace(ApiRequest request) throws CommandFailedException {
        return trace(request, MAX_RESPONSE_BYTES);
    }

    /**
     * Looks up a trace with a custom limit on the size of the response.
     *
     * @throws ResponseTooLargeException if it has more than {@code maxBytes}
     */
    public TraceLookupResponse trace(ApiRequest request, long maxBytes)
            throws CommandFailedException {
        return traces(prototype.copy(), request, maxBytes);
    }

    /**
     * Looks up several traces in one request, with their log records as spans.
     *
     * @throws ResponseTooLargeException if they do not fit into one response
     * @throws CommandFailedException as {@link #get}; also from a server that lacks this route
     */
    public TraceLookupResponse traces(List<TraceId> ids) throws CommandFailedException {
        ObjectNode body = Json.MAPPER.createObjectNode();
        ids.forEach(id -> body.withArrayProperty("traceIds").add(id.toHex()));
        ApiRequest request =
                new ApiRequest("api", "v2", "traces", "batch").with("log_records", "spans");
        return traces(postRequest(body.toString()), request, MAX_RESPONSE_BYTES);
    }

    private TraceLookupResponse traces(
            HttpRequest.Builder builder, ApiRequest request, long maxBytes)
            throws CommandFailedException {
        HttpResponse<byte[]> response =
                checked(
                        exchange(
                                builder.setHeader("Accept", "application/protobuf"),
                                request,
                                maxBytes));
        try {
            return TraceLookupResponse.of(response.body(), caveats(response));
        } catch (IOException e) {
            throw new CommandFailedException(
                    base + " did not answer with a trace in protobuf: is it a Tempo server?", e);
        } catch (OutOfMemoryError e) {
            // The columns' size is not known in advance, since they grow by doubling. They can be
            // garbage-collected by now.
            throw ResponseTooLargeException.forHeap("the response");
        }
    }

    /**
     * Posts JSON and waits for the response.
     *
     * @throws CommandFailedException as {@link #get}
     */
    public Answer post(ApiRequest request, String json) throws CommandFailedException {
        return answer(send(postRequest(json), request));
    }

    private HttpRequest.Builder postRequest(String json) {
        return prototype
                .copy()
                .header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString(json));
    }

    /**
     * Sends a DELETE request and waits for the response.
     *
     * @param ifConflict decides after a 409 whether the request is repeated with {@code force=true}
     * @throws CommandFailedException as {@link #get}, and if it is not repeated
     */
    public Answer delete(ApiRequest request, BooleanSupplier ifConflict)
            throws CommandFailedException {
        HttpResponse<byte[]> response = exchange(prototype.copy().DELETE(), request);
        if (response.statusCode() == 409) {
            if (!ifConflict.getAsBoolean()) {
                throw new CommandFailedException("nothing was deleted");
            }
            response = exchange(prototype.copy().DELETE(), request.with("force", true));
        }
        return answer(checked(response));
    }

    /**
     * Posts an OTLP request to the client's base address. Retries temporary refusals until the
     * timeout.
     *
     * @param request an {@code ExportTraceServiceRequest} in protobuf
     * @return an {@code ExportTraceServiceResponse} in protobuf
     * @throws CommandFailedException as {@link #get}
     */
    public byte[] export(byte[] request) throws CommandFailedException {
        HttpRequest.Builder post =
                prototype
                        .copy()
                        .header("Content-Type", "application/x-protobuf")
                        .POST(HttpRequest.BodyPublishers.ofByteArray(request));
        long deadline = System.nanoTime() + timeout.toNanos();
        while (true) {
            HttpResponse<byte[]> response = exchange(post, new ApiRequest());
            int status = response.statusCode();
            if (status / 100 == 2) {
                return response.body();
            }
            boolean temporary =
                    status == 429
                            || (status == 503
                                    && response.headers().firstValue("Retry-After").isPresent());
            if (!temporary || System.nanoTime() - deadline > 0) {
                throw new CommandFailedException(refusal(response));
            }
            Uninterruptibles.sleepUninterruptibly(RETRY_PAUSE);
        }
    }

    /** Tells the user, once, if a query is slow because its query-frontend has no querier. */
    public void onWaitForQuerier(Consumer<String> notice) {
        waitNotice = notice;
    }

    /**
     * Requests {@code /status/cluster}.
     *
     * @throws CommandFailedException as {@link #get}
     */
    public Answer clusterStatus() throws CommandFailedException {
        HttpResponse<byte[]> response;
        try {
            response = operatorPage("/status/cluster", timeout);
        } catch (CommandFailedException e) {
            throw new CommandFailedException(e.getMessage() + PORT_FORWARD, e);
        }
        return switch (response.statusCode()) {
            case 200 -> answer(response);
            case 404 ->
                    throw new CommandFailedException(
                            base
                                    + " has no /status/cluster: expected the HTTP port of a"
                                    + " query-frontend or a monolithic server, of a version after"
                                    + " 0.11");
            case 502, 503, 504 ->
                    throw new CommandFailedException(refusal(response) + PORT_FORWARD);
            default -> throw new CommandFailedException(refusal(response));
        };
    }

    /**
     * Requests a status page. These pages are below a proxy's path, but not below {@code
     * http_api_prefix}.
     */
    private HttpResponse<byte[]> operatorPage(String path, Duration most)
            throws CommandFailedException {
        URI below = URI.create(base + path);
        HttpResponse<byte[]> response =
                exchange(prototype.copy().uri(below).build(), most, false, MAX_RESPONSE_BYTES);
        return response.statusCode() == 404 && !below.getPath().equals(path)
                ? exchange(
                        prototype.copy().uri(below.resolve(path)).build(),
                        most,
                        false,
                        MAX_RESPONSE_BYTES)
                : response;
    }

    private void explainIfSlow(Future<?> pending) throws ExecutionException, InterruptedException {
        Duration patience = Comparators.min(SLOW_QUERY_TIME, timeout.dividedBy(2));
        try {
            pending.get(patience.toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException slow) {
            Consumer<String> notice = waitNotice;
            if (notice != null && lacksQuerier(patience)) {
                waitNotice = null;
                notice.accept(
                        "waiting for a querier: none is connected to "
                                + base
                                + " (see tempo status)");
            }
        }
    }

    private boolean lacksQuerier(Duration most) {
        try {
            return text(operatorPage("/ready", most)).contains(NO_QUERIER);
        } catch (CommandFailedException e) {
            return false; // the query's own error will tell
        }
    }

    private Answer answer(HttpResponse<byte[]> response) {
        return new Answer(base, text(response), caveats(response));
    }

    private static Caveats caveats(HttpResponse<?> response) {
        return Caveats.ofHeaders(name -> response.headers().firstValue(name).orElse(null));
    }

    private HttpResponse<byte[]> send(HttpRequest.Builder builder, ApiRequest request)
            throws CommandFailedException {
        return checked(exchange(builder, request));
    }

    private HttpResponse<byte[]> checked(HttpResponse<byte[]> response)
            throws CommandFailedException {
        if (response.statusCode() == 429 || response.statusCode() / 100 == 5) {
            throw new ServerUnavailableException(refusal(response));
        }
        if (response.statusCode() == 422) {
            throw new ResponseTooLargeException(refusal(response));
        }
        if (response.statusCode() == 404 && caveats(response).isPartial()) {
            throw new CommandFailedException(
                    "%s (not all data could be read: %s)"
                            .formatted(
                                    refusal(response),
                                    String.join("; ", caveats(response).partial())),
                    ExitCodes.PARTIAL);
        }
        if (response.statusCode() / 100 != 2) {
            throw new CommandFailedException(refusal(response));
        }
        return response;
    }

    private HttpResponse<byte[]> exchange(HttpRequest.Builder builder, ApiRequest request)
            throws CommandFailedException {
        return exchange(builder, request, MAX_RESPONSE_BYTES);
    }

    private HttpResponse<byte[]> exchange(
            HttpRequest.Builder builder, ApiRequest request, long maxBytes)
            throws CommandFailedException {
        return exchange(
                builder.uri(URI.create(base + request.target())).build(), timeout, true, maxBytes);
    }

    private HttpResponse<byte[]> exchange(
            HttpRequest sent, Duration most, boolean isQuery, long maxBytes)
            throws CommandFailedException {
        long began = System.nanoTime();
        CompletableFuture<HttpResponse<byte[]>> pending =
                client.sendAsync(
                        sent,
                        HttpResponse.BodyHandlers.limiting(
                                HttpResponse.BodyHandlers.ofByteArray(), maxBytes));
        HttpResponse<byte[]> response;
        try {
            if (isQuery) {
                explainIfSlow(pending);
            }
            response =
                    pending.get(most.toNanos() - (System.nanoTime() - began), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            pending.cancel(true);
            throw new ServerUnavailableException(
                    base + " did not respond within " + GoDuration.format(most));
        } catch (ExecutionException e) {
            // The JDK has no specific exception type for this failure.
            if (describeFailure(e.getCause()).startsWith("body exceeds capacity")) {
                throw ResponseTooLargeException.forHeap("the response");
            }
            throw new ServerUnavailableException(
                    "request to " + base + " failed: " + describeFailure(e.getCause()));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CommandFailedException("interrupted");
        }
        return response;
    }

    private static String text(HttpResponse<byte[]> response) {
        return new String(response.body(), StandardCharsets.UTF_8);
    }

    private String refusal(HttpResponse<byte[]> response) {
        String body = Cells.clean(reason(response).strip());
        String message =
                body.length() <= MAX_MESSAGE_LENGTH ? body : body.substring(0, MAX_MESSAGE_LENGTH) + "…";
        return base
                + " answered "
                + response.statusCode()
                + (message.isEmpty() ? "" : ": " + message)
                + (response.headers().firstValue("www-authenticate").isPresent()
                        ? " (see --token and TEMPO_TOKEN)"
                        : "")
                + (message.startsWith("404 page not found") ? portAdvice(response) : "");
    }

    /**
     * Returns advice for a route that the server lacks. Usually the user gave the port of another
     * listener.
     */
    private static String portAdvice(HttpResponse<?> response) {
        return response.uri().getPath().contains("/api/")
                ? " (the query API is on port 3200 by default; 4317 and 4318 receive spans)"
                : " (OTLP/HTTP is on port 4318 by default; 4317 is gRPC, and 3200 the query API)";
    }

    /**
     * Extracts the error text from a response; OTLP receivers wrap it in a {@code
     * google.rpc.Status}.
     */
    private static String reason(HttpResponse<byte[]> response) {
        if (response.headers().firstValue("Content-Type").orElse("").endsWith("/x-protobuf")) {
            try {
                return Status.parseFrom(response.body()).getMessage();
            } catch (InvalidProtocolBufferException e) {
                return "";
            }
        }
        return text(response);
    }

    private static String describeFailure(Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof UnresolvedAddressException) {
                return "unknown host";
            }
            if (cause instanceof ConnectException && cause.getMessage() == null) {
                continue;
            }
            if (cause.getMessage() != null) {
                return Cells.clean(cause.getMessage());
            }
        }
        return failure instanceof ConnectException
                ? "connection refused"
                : failure.getClass().getSimpleName();
    }

    @Override
    public void close() {
        client.shutdownNow();
    }
}
