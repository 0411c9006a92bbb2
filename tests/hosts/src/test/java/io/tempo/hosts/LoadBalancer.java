package io.tempo.hosts;

import java.io.IOException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;

/**
 * Sends requests to ready servers, with the chart's readiness probe: every 5 s, and three failures
 * in a row. It learns of a lost server at once, since its own delay is not under test. Thread-safe.
 */
final class LoadBalancer implements AutoCloseable {

    private static final Duration PROBE_INTERVAL = Duration.ofSeconds(5);
    private static final int FAILURE_THRESHOLD = 3;

    private final Map<Host, Integer> failures = new ConcurrentHashMap<>();
    private final Set<Host> lost = ConcurrentHashMap.newKeySet();
    private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();

    LoadBalancer(List<Host> servers) {
        servers.forEach(server -> failures.put(server, 0));
        var _ =
                timer.scheduleAtFixedRate(
                        () -> servers.forEach(this::probe),
                        0,
                        PROBE_INTERVAL.toSeconds(),
                        TimeUnit.SECONDS);
    }

    private void probe(Host server) {
        HttpRequest request =
                Http.request(server, TempoImage.HTTP_PORT, "/ready", PROBE_INTERVAL).build();
        var _ =
                Http.CLIENT
                        .sendAsync(request, HttpResponse.BodyHandlers.discarding())
                        .handle((response, failure) ->
                                failure == null && response.statusCode() == 200)
                        .thenAccept(ready -> failures.compute(server, (_, n) -> ready ? 0 : n + 1));
    }

    void lose(List<Host> servers) {
        lost.addAll(servers);
    }

    /** Lost servers get requests again once a probe has succeeded. */
    void restore() {
        lost.forEach(server -> failures.replace(server, FAILURE_THRESHOLD));
        lost.clear();
    }

    /**
     * Sends a request to one of some servers, and to another if that one is lost meanwhile.
     *
     * @throws IOException if none is ready, or the request fails
     */
    HttpResponse<String> send(List<Host> servers, Function<Host, HttpRequest> request)
            throws IOException, InterruptedException {
        while (true) {
            Host server = choose(servers);
            CompletableFuture<HttpResponse<String>> response =
                    Http.CLIENT.sendAsync(
                            request.apply(server), HttpResponse.BodyHandlers.ofString());
            while (!lost.contains(server)) {
                try {
                    return response.get(100, TimeUnit.MILLISECONDS);
                } catch (ExecutionException e) {
                    throw new IOException(server + ": " + e.getCause(), e);
                } catch (TimeoutException stillRunning) {
                    // Checks again whether the server is lost.
                }
            }
            response.cancel(true);
        }
    }

    private Host choose(List<Host> servers) throws IOException {
        List<Host> ready =
                servers.stream()
                        .filter(one -> !lost.contains(one) && failures.get(one) < FAILURE_THRESHOLD)
                        .toList();
        if (ready.isEmpty()) {
            throw new IOException("none of " + servers + " is ready");
        }
        return ready.get(ThreadLocalRandom.current().nextInt(ready.size()));
    }

    @Override
    public void close() {
        timer.shutdownNow();
    }
}
