package io.tempo.app;

import static io.opentelemetry.proto.trace.v1.Status.StatusCode.STATUS_CODE_ERROR;
import static io.opentelemetry.proto.trace.v1.Status.StatusCode.STATUS_CODE_UNSET;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.net.httpserver.HttpServer;

import io.tempo.core.json.Json;
import io.tempo.core.testing.Eventually;
import io.tempo.integration.RootSpans;
import io.tempo.integration.diagnosis.AlertmanagerProcess;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;

/**
 * A fault whose alert fires in a real Alertmanager while processes are replaced. For one thread.
 */
final class FiringAlert implements AutoCloseable {

    private static final String SERVICE = "billing";

    private final List<JsonNode> notifications = new CopyOnWriteArrayList<>();
    private final HttpServer receiver;
    private final AlertmanagerProcess alertmanager;

    FiringAlert(Path folder) throws IOException {
        receiver = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        alertmanager =
                new AlertmanagerProcess(
                        folder, "http://127.0.0.1:" + receiver.getAddress().getPort());
        receiver.createContext(
                "/",
                request -> {
                    notifications.addAll(
                            ofFault(
                                    Json.MAPPER
                                            .readTree(request.getRequestBody())
                                            .path("alerts")
                                            .valueStream()
                                            .toList()));
                    request.sendResponseHeaders(200, -1);
                    request.close();
                });
        receiver.start();
        alertmanager.start();
    }

    String alertmanagerUrl() {
        return alertmanager.url();
    }

    /** Sends requests that begin to fail. No later request shows a recovery, so the alert stays. */
    void raise(Consumer<byte[]> sender) {
        long now = Instant.now().getEpochSecond();
        sender.accept(
                RootSpans.request(SERVICE, "POST /pay", now - 1200, now - 300, STATUS_CODE_UNSET));
        sender.accept(RootSpans.request(SERVICE, "POST /pay", now - 300, now, STATUS_CODE_ERROR));
        Eventually.until("the alert is notified", () -> !notifications.isEmpty());
    }

    /** Waits until the alert is sent again, and checks that it is still the one of the start. */
    void checkContinued() {
        Instant now = Instant.now();
        Eventually.passes(
                "the alert is sent again",
                () -> {
                    List<JsonNode> firing = ofFault(alertmanager.firing());
                    assertThat(firing).hasSize(1);
                    assertThat(Instant.parse(firing.getFirst().path("updatedAt").asText()))
                            .isAfter(now);
                });
        assertThat(notifications)
                .as("neither a resolution nor a second alert")
                .singleElement()
                .satisfies(alert -> assertThat(alert.path("status").asText()).isEqualTo("firing"));
    }

    /** Services whose spans stop have alerts too. */
    private static List<JsonNode> ofFault(List<JsonNode> alerts) {
        return alerts.stream()
                .filter(alert -> alert.at("/labels/service").asText().equals(SERVICE))
                .filter(alert -> !alert.at("/labels/kind").asText().equals("fewer_calls"))
                .toList();
    }

    @Override
    public void close() {
        alertmanager.close();
        receiver.stop(0);
    }
}
