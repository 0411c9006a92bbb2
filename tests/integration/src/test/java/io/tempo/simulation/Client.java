package io.tempo.simulation;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.net.URLEncoder;
import java.time.Instant;
import java.util.Objects;
import java.util.StringJoiner;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiPredicate;

/** Sends HTTP requests to one port of a simulated process. */
public final class Client {

    private static final ObjectMapper JSON = new ObjectMapper();

    private static final int HANG_MILLIS = 180_000;

    private final Simulation simulation;
    private final SimulatedProcess process;
    private final int port;
    private final String tenant;

    /**
     * A response.
     *
     * @param partial the header {@code x-tempo-partial}; empty if there is none
     */
    public record Response(String request, int status, String partial, String body) {

        public boolean isOk() {
            return status / 100 == 2;
        }

        /** The body; fails the test unless the request has succeeded. */
        public JsonNode json() {
            if (!isOk()) {
                throw new AssertionError("failed request: " + this);
            }
            try {
                return JSON.readTree(body);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    Client(Simulation simulation, SimulatedProcess process, int port) {
        this(simulation, process, port, "none");
    }

    private Client(Simulation simulation, SimulatedProcess process, int port, String tenant) {
        this.simulation = simulation;
        this.process = process;
        this.port = port;
        this.tenant = tenant;
    }

    /** The time on the server's wall clock. */
    public Instant serverTime() {
        return process.machine().clock().instant();
    }

    public Client asTenant(String other) {
        return new Client(simulation, process, port, other);
    }

    /** Sends a GET request with parameters, which are given as alternating names and values. */
    public Response get(String path, Object... parameters) {
        StringJoiner url = new StringJoiner("&", path + "?", "").setEmptyValue(path);
        for (int i = 0; i < parameters.length; i += 2) {
            url.add(parameters[i] + "=" + URLEncoder.encode(parameters[i + 1].toString(), UTF_8));
        }
        return simulation.callIn(process, () -> send("GET", url.toString(), "", new byte[0]));
    }

    public Response post(String path, String contentType, byte[] body) {
        return simulation.callIn(process, () -> send("POST", path, contentType, body));
    }

    public Response delete(String path) {
        return simulation.callIn(process, () -> send("DELETE", path, "", new byte[0]));
    }

    /**
     * Sends a POST request, whose thread in the server stands still before its first matching
     * request to the store while the test does something else. Cancels planned crashes of the
     * process.
     *
     * @param meanwhile does not run unless there is such a request
     */
    public Response postHeldAt(
            String path, byte[] json, BiPredicate<String, String> request, Runnable meanwhile) {
        CompletableFuture<Void> reached = new CompletableFuture<>();
        CompletableFuture<Void> released = new CompletableFuture<>();
        CompletableFuture<Response> response = new CompletableFuture<>();
        process.resume();
        process.holdWith((operation, key) -> {
            if (request.test(operation, key) && reached.complete(null)) {
                released.join();
            }
        });
        simulation.callIn(
                process,
                () -> {
                    var _ =
                            response.completeAsync(
                                    () -> send("POST", path, "application/json", json),
                                    Thread.ofPlatform().daemon()::start);
                    return CompletableFuture.anyOf(reached, response).join();
                });
        process.holdWith((_, _) -> {});
        try {
            if (reached.isDone()) {
                meanwhile.run();
            }
        } finally {
            simulation.callIn(
                    process,
                    () -> {
                        released.complete(null);
                        return response.join();
                    });
        }
        return response.join();
    }

    public SimulatedProcess process() {
        return process;
    }

    private Response send(String method, String path, String contentType, byte[] body) {
        try {
            URI uri = URI.create("http://127.0.0.1:" + port + path);
            HttpURLConnection http = (HttpURLConnection) uri.toURL().openConnection(Proxy.NO_PROXY);
            http.setRequestMethod(method);
            http.setReadTimeout(HANG_MILLIS);
            http.setRequestProperty("X-Scope-OrgID", tenant);
            // The server's timeouts are in real time, and the machine may be busy.
            http.setRequestProperty("Prefer", "wait=150");
            if (!contentType.isEmpty()) {
                http.setRequestProperty("Content-Type", contentType);
                http.setDoOutput(true);
                try (OutputStream out = http.getOutputStream()) {
                    out.write(body);
                }
            }
            int status = http.getResponseCode();
            try (InputStream in = status < 400 ? http.getInputStream() : http.getErrorStream()) {
                return new Response(
                        process.name() + " " + path,
                        status,
                        Objects.requireNonNullElse(http.getHeaderField("x-tempo-partial"), ""),
                        in == null ? "" : new String(in.readAllBytes(), UTF_8));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(process.name() + " " + path, e);
        }
    }
}
