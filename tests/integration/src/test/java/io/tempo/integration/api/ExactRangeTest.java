package io.tempo.integration.api;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;

import io.tempo.app.demo.DemoShop;
import io.tempo.integration.TempoClient;
import io.tempo.integration.TestTempo;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;

/** Range queries with {@code exact=true}. */
class ExactRangeTest {
    @Test
    void eachStepAndTheOverallQuantileEqualAnInstantQuery(@TempDir Path data) throws Exception {
        Instant now = Instant.now().truncatedTo(ChronoUnit.MINUTES);
        long minute = now.getEpochSecond() - 180;
        List<Long> edges = List.of(minute + 23, minute + 60, minute + 120, minute + 143);
        try (TestTempo tempo = TestTempo.start(data);
                TempoClient client = tempo.client()) {
            tempo.send(
                    TempoClient.OTLP,
                    new DemoShop(1, now).traffic(now.minusSeconds(240), now).toByteArray());
            for (String function : List.of("rate()", "quantile_over_time(duration, .9)")) {
                JsonNode series =
                        series(
                                client,
                                "query_range?exact=true&step=60&",
                                function,
                                edges.getFirst(),
                                edges.getLast());
                assertThat(series.path("samples")).hasSize(3);
                for (int i = 0; i < 3; i++) {
                    JsonNode sample = series.path("samples").path(i);
                    assertThat(sample.path("timestampMs").asLong())
                            .isEqualTo(1000 * edges.get(i + 1));
                    assertThat(sample.path("value").asDouble())
                            .isPositive()
                            .isEqualTo(value(client, function, edges.get(i), edges.get(i + 1)));
                }
                assertThat(series.path("overall").asDouble())
                        .isEqualTo(
                                function.equals("rate()")
                                        ? 0
                                        : value(
                                                client,
                                                function,
                                                edges.getFirst(),
                                                edges.getLast()));
            }
        }
    }

    private static double value(TempoClient client, String function, long start, long end)
            throws Exception {
        return series(client, "query?", function, start, end).path("value").asDouble();
    }

    private static JsonNode series(
            TempoClient client, String route, String function, long start, long end)
            throws Exception {
        String query = URLEncoder.encode("{ } | " + function, StandardCharsets.UTF_8);
        return client.json(
                        "/api/metrics/%sq=%s&start=%d&end=%d".formatted(route, query, start, end))
                .at("/series/0");
    }
}
