package io.tempo.integration;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;

import io.tempo.core.testing.Golden;

import java.net.http.HttpResponse;
import java.util.List;

/** The reference's answers to its data set, over HTTP. */
public final class GoldenAnswers {

    private GoldenAnswers() {}

    /** What is asked over HTTP. */
    public static List<Golden.Query> queries() {
        return Golden.queries("search", "tags", "values", "trace", "range", "instant");
    }

    /** Checks an answer to {@link #path}. */
    public static void check(Golden.Query query, HttpResponse<String> response) {
        assertThat(response.statusCode()).as(response.body()).isEqualTo(query.status());
        if (query.answer() == null || query.answer().isNull()) {
            return;
        }
        JsonNode body = Golden.parse(response.body());
        if (query.kind().equals("range") || query.kind().equals("instant")) {
            assertThat(Golden.metricsDifferences(query, Golden.normalMetrics(body)))
                    .isEmpty();
            return;
        }
        JsonNode normal =
                switch (query.kind()) {
                    case "search" -> Golden.normalSearch(body);
                    case "tags" -> Golden.normalTags(body);
                    case "values" -> Golden.normalValues(body);
                    case "trace" -> Golden.normalTrace(body);
                    default -> throw new IllegalArgumentException(query.kind());
                };
        assertThat(query.comparable(normal)).isEqualTo(query.expected());
    }

    /** The path of a query, with its parameters. */
    public static String path(Golden.Query query) {
        String window =
                "start=" + Golden.WINDOW_START_SECONDS + "&end=" + Golden.WINDOW_END_SECONDS;
        return switch (query.kind()) {
            case "search" ->
                    "/api/search?limit=1000&spss=1000&"
                            + window
                            + "&q="
                            + TestTempo.encode(query.text());
            case "tags" ->
                    "/api/v2/search/tags?"
                            + window
                            + (query.text().isEmpty()
                                    ? ""
                                    : "&q=" + TestTempo.encode(query.text()));
            case "values" -> {
                int space = query.text().indexOf(' ');
                String tag = space < 0 ? query.text() : query.text().substring(0, space);
                String filter = space < 0 ? "" : query.text().substring(space + 1);
                yield "/api/v2/search/tag/"
                        + TestTempo.encode(tag)
                        + "/values?"
                        + window
                        + (filter.isEmpty() ? "" : "&q=" + TestTempo.encode(filter));
            }
            case "trace" -> "/api/v2/traces/" + query.text();
            case "range" -> "/api/metrics/query_range?step=300s&" + metricsWindow(query);
            case "instant" -> "/api/metrics/query?" + metricsWindow(query);
            default -> throw new IllegalArgumentException(query.kind());
        };
    }

    private static String metricsWindow(Golden.Query query) {
        return "start="
                + Golden.START_SECONDS
                + "&end="
                + (Golden.START_SECONDS + Golden.SECONDS)
                + "&q="
                + TestTempo.encode(query.text());
    }
}
