package io.tempo.app.demo;

import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/** Sends the last hour of a {@link DemoShop} over OTLP/HTTP, then its new traces every second. */
public final class DemoTraffic implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(DemoTraffic.class);

    private static final Duration HISTORY = Duration.ofHours(1);
    private static final Duration LONGEST_BATCH = Duration.ofMinutes(2);

    /** Longer than the shop's traces, so that no span ends in the future. */
    private static final Duration DELAY = Duration.ofSeconds(3);

    private final URI endpoint;
    private final Thread sender = Thread.ofVirtual().name("demo-shop").unstarted(this::run);
    private final Thread warmUp;
    private final HttpClient client =
            HttpClient.newBuilder()
                    .version(HttpClient.Version.HTTP_1_1)
                    .proxy(HttpClient.Builder.NO_PROXY)
                    .build();

    /**
     * Starts to send to a receiver on this machine.
     *
     * @param api the URL of {@code /api/}, to which a few queries are sent once the first spans are
     *     there; empty for none
     */
    public DemoTraffic(int otlpHttpPort, Optional<URI> api) {
        warmUp =
                Thread.ofVirtual()
                        .name("demo-warm-up")
                        .unstarted(() -> api.ifPresent(url -> WarmUp.run(client, url)));
        endpoint = URI.create("http://localhost:" + otlpHttpPort + "/v1/traces");
        sender.start();
    }

    private void run() {
        Instant sent = Instant.now().minus(HISTORY);
        DemoShop shop = new DemoShop(System.nanoTime(), Instant.now());
        try {
            while (true) {
                Instant due = Instant.now().minus(DELAY);
                // After a laptop has slept, one hour is enough to catch up with.
                sent = sent.isBefore(due.minus(HISTORY)) ? due.minus(HISTORY) : sent;
                while (sent.isBefore(due)) {
                    Instant end =
                            sent.plus(LONGEST_BATCH).isBefore(due) ? sent.plus(LONGEST_BATCH) : due;
                    send(shop.traffic(sent, end));
                    sent = end;
                    if (warmUp.getState() == Thread.State.NEW) {
                        warmUp.start();
                    }
                }
                Thread.sleep(Duration.ofSeconds(1));
            }
        } catch (InterruptedException closed) {
            warmUp.interrupt();
            client.shutdownNow();
            Thread.currentThread().interrupt();
        }
    }

    private void send(ExportTraceServiceRequest spans) throws InterruptedException {
        HttpRequest request =
                HttpRequest.newBuilder(endpoint)
                        .header("Content-Type", "application/x-protobuf")
                        .POST(HttpRequest.BodyPublishers.ofByteArray(spans.toByteArray()))
                        .build();
        try {
            HttpResponse<String> response =
                    client.send(request, HttpResponse.BodyHandlers.ofString());
            if (response.statusCode() != 200) {
                log.warn(
                        "Spans of the demo shop were refused with status {}: {}",
                        response.statusCode(),
                        response.body());
            }
        } catch (IOException e) {
            log.warn("Sending spans of the demo shop to {} failed: {}", endpoint, e.toString());
        }
    }

    /** Stops sending; a request that is under way is cancelled. */
    @Override
    public void close() {
        sender.interrupt();
    }
}
