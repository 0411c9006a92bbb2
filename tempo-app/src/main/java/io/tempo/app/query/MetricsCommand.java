package io.tempo.app.query;

import com.fasterxml.jackson.databind.JsonNode;

import io.tempo.app.client.ApiRequest;
import io.tempo.app.client.TempoApiClient;
import io.tempo.app.terminal.Cells;
import io.tempo.app.terminal.QueryFileOption;
import io.tempo.app.terminal.Terminal;
import io.tempo.app.terminal.TimeExpression;
import io.tempo.app.terminal.TimeOptions;
import io.tempo.core.search.Caveats;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.PrintWriter;
import java.util.List;

/** {@code tempo query metrics}. */
@Command(
        name = "metrics",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = "Runs a TraceQL metrics query and draws its series.")
final class MetricsCommand extends ApiCommand {

    private static final int MOST_ROWS = 100;

    @Parameters(
            paramLabel = "QUERY",
            description = "such as '{ status = error } | rate() by (resource.service.name)'")
    private String query;

    @Mixin QueryFileOption queryFile;

    @Mixin private TimeOptions times;

    @Option(
            names = "--step",
            paramLabel = "DURATION",
            description = "time between two values, such as 30s (default: chosen by the server)")
    private String step;

    @Option(names = "--instant", description = "one value for the whole range, as a table")
    private boolean instant;

    @Option(
            names = "--rows",
            defaultValue = "0",
            description =
                    "height of a series' chart; 1 is a sparkline (default: 6 for up to four series,"
                            + " otherwise 1)")
    private int rows;

    @Override
    ApiRequest request() {
        if (rows < 0 || rows > MOST_ROWS) {
            throw usageError("--rows takes 1 to " + MOST_ROWS + ": got " + rows);
        }
        if (instant && step != null) {
            throw usageError("--step has no meaning with --instant");
        }
        if (step != null && TimeExpression.duration(step).filter(d -> d.isPositive()).isEmpty()) {
            throw usageError("--step takes a duration such as 30s: got " + Cells.clean(step));
        }
        if (CommandLineQuery.isSearch(query)) {
            throw usageError("this query finds traces: add | rate(), or run 'tempo query search'");
        }
        return new ApiRequest("api", "metrics", instant ? "query" : "query_range")
                .with("q", query)
                .with(times.range())
                .with("step", step);
    }

    /** The message of a complete response is only a warning, and leaves the exit code as it is. */
    @Override
    Caveats caveats(TempoApiClient.Answer answer, JsonNode body) {
        if (!body.has("message") || body.path("status").asText().equals("PARTIAL")) {
            return answer.caveats(body);
        }
        notices.note("warning: " + Cells.clean(body.path("message").asText()));
        return answer.announced();
    }

    @Override
    void show(JsonNode answer, Terminal terminal, PrintWriter out) {
        List<MetricSeries> series = MetricSeries.of(answer.path("series"));
        if (series.isEmpty()) {
            out.println("no series, " + SearchText.work(answer.path("metrics")));
        } else if (instant) {
            MetricsText.table(series, terminal, out);
        } else {
            MetricsText.charts(series, rows, terminal, out);
        }
    }
}
