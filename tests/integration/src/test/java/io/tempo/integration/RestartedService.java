package io.tempo.integration;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;

import java.nio.charset.StandardCharsets;

/** Two runs of the service "restarted". The second fixes one error, and has another. */
public final class RestartedService {

    private static final String REQUEST =
            """
            {"resource": {"attributes": [
               {"key": "service.name", "value": {"stringValue": "restarted"}},
               {"key": "process.pid", "value": {"intValue": "%1$d"}}]},
             "scopeSpans": [{"spans": [{
               "traceId": "%2$032x", "spanId": "%2$016x", "name": "GET /", "kind": 2,
               "startTimeUnixNano": "%2$d000000000", "endTimeUnixNano": "%2$d005000000",
               "status": {"code": %3$d, "message": "%4$s"}}]}]}
            """;

    private RestartedService() {}

    /** Returns an OTLP/JSON request with the 30 seconds from a Unix second on. */
    public static byte[] spans(long second) {
        String requests =
                String.join(
                        ",",
                        REQUEST.formatted(1, second, 0, ""),
                        REQUEST.formatted(1, second + 10, 2, "disk full"),
                        REQUEST.formatted(2, second + 20, 0, ""),
                        REQUEST.formatted(2, second + 30, 2, "no coupon"));
        return ("{\"resourceSpans\": [" + requests + "]}").getBytes(StandardCharsets.UTF_8);
    }

    /** Asserts that a response of {@code /api/changes} compares these runs. */
    public static void check(JsonNode changes) {
        assertThat(changes.at("/runs/service").asText()).isEqualTo("restarted");
        assertThat(changes.path("findings").findValuesAsText("message"))
                .containsExactly("no coupon");
        assertThat(changes.path("errors"))
                .map(error -> error.path("kind").asText() + " " + error.path("message").asText())
                .containsExactly("new no coupon", "gone disk full");
    }
}
