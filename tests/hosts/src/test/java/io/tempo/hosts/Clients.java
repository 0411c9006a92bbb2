package io.tempo.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.testing.Eventually;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/** Two hosts that know servers only by name: one sends spans, and the other queries them. */
final class Clients {

    private final Host application;
    private final Host viewer;

    Clients(Network network) throws IOException {
        application = network.start("application", new Container(List.of()));
        viewer = network.start("viewer", new Container(List.of()));
    }

    /** Sends a trace by OTLP/HTTP, with an exporter's retries, and returns its ID. */
    String push(String server) {
        // The API leaves out leading zeros.
        String id = "7" + UUID.randomUUID().toString().replace("-", "").substring(1);
        long millis = Instant.now().toEpochMilli();
        String request =
                """
                {"resourceSpans": [{
                  "resource": {"attributes": [{"key": "service.name", "value": {"stringValue": "shop"}}]},
                  "scopeSpans": [{"spans": [{"traceId": "%s", "spanId": "00000000000000a1",
                    "name": "checkout", "kind": 2,
                    "startTimeUnixNano": "%d000000", "endTimeUnixNano": "%d000000"}]}]}]}
                """
                        .formatted(id, millis - 5, millis);
        Eventually.passes(
                server + " accepts a trace",
                () ->
                        curl(
                                application,
                                "http://" + server + ":4318/v1/traces",
                                "-HContent-Type: application/json",
                                "-d" + request));
        return id;
    }

    /** Waits until a search and a lookup find a trace, and neither response is partial. */
    void awaitTrace(String server, String id) {
        Eventually.passes(
                server + " finds the trace " + id,
                () -> {
                    long now = Instant.now().getEpochSecond();
                    String api = "http://" + server + ":" + TempoImage.HTTP_PORT + "/api";
                    String range = "start=%d&end=%d".formatted(now - 3600, now + 60);
                    assertThat(curl(viewer, api + "/search?q=%7B%7D&" + range))
                            .contains(id)
                            .doesNotContainIgnoringCase("x-tempo-partial");
                    assertThat(curl(viewer, api + "/v2/traces/" + id))
                            .contains("checkout")
                            .doesNotContainIgnoringCase("x-tempo-partial");
                });
    }

    private static String curl(Host from, String url, String... options) {
        List<String> command =
                new ArrayList<>(List.of("curl", "-sSi", "--fail-with-body", "-m35", url));
        command.addAll(List.of(options));
        return from.run(command).checked();
    }
}
