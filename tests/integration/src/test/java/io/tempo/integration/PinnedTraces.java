package io.tempo.integration;

import static io.opentelemetry.proto.trace.v1.Status.StatusCode.STATUS_CODE_OK;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.model.TraceId;
import io.tempo.core.testing.Eventually;

import java.io.IOException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Instant;

/** Requests of the API for pins, and what two processes of any deployment must agree on. */
public final class PinnedTraces {

    private PinnedTraces() {}

    public static HttpResponse<String> pin(
            TempoClient api, String trace, String body, String... headers)
            throws IOException, InterruptedException {
        return send(api, "POST", "/api/pins/" + trace, body, headers);
    }

    /** Unpins a trace; a query string may follow its id. */
    public static HttpResponse<String> unpin(TempoClient api, String trace, String... headers)
            throws IOException, InterruptedException {
        return send(api, "DELETE", "/api/pins/" + trace, "", headers);
    }

    public static HttpResponse<String> send(
            TempoClient api, String method, String path, String body, String... headers)
            throws IOException, InterruptedException {
        HttpRequest.Builder request =
                api.request(path).method(method, HttpRequest.BodyPublishers.ofString(body));
        if (headers.length > 0) {
            request.headers(headers);
        }
        return api.http().send(request.build(), HttpResponse.BodyHandlers.ofString());
    }

    /** Pins a new trace through one process, and reads and unpins it through another. */
    public static void checkAcross(TempoClient receiver, TempoClient first, TempoClient second)
            throws IOException, InterruptedException {
        // Long ago, so that it changes no count of recent traces.
        long time = Instant.parse("2020-01-01T00:00:00Z").getEpochSecond();
        String trace = RootSpans.traceId("shop", "GET /pinned", time);
        assertThat(
                        receiver.send(
                                RootSpans.request(
                                        "shop", "GET /pinned", time, time + 1, STATUS_CODE_OK)))
                .isEqualTo(200);
        Eventually.passes(
                "the trace is pinned",
                () ->
                        assertThat(pin(first, trace, "{\"note\": \"INC-7\"}").body())
                                .contains("INC-7"));

        Eventually.passes(
                "the other process has polled",
                () -> assertThat(second.get("/api/pins/" + trace).body()).contains("INC-7"));
        assertThat(TempoClient.spans(second.trace(TraceId.fromHex(trace), ""))).isEqualTo(1);

        assertThat(unpin(second, trace + "?force=true").statusCode()).isEqualTo(200);
        assertThat(first.json("/api/pins/" + trace).path("pins")).isEmpty();
    }
}
