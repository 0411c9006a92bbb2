package io.tempo.querier.api;

import io.tempo.querier.api.mcp.Tool;
import io.tempo.querier.api.request.ApiException;
import io.tempo.querier.api.request.Parameters;
import io.tempo.querier.api.response.JsonTrees;
import io.tempo.querier.api.text.TypedText;
import io.tempo.querier.frontend.context.Caller;

import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** The MCP tools that run TraceQL metrics queries. */
final class McpMetrics {

    private final MetricsApi api;
    private final TextApi text;
    private final Clock clock;

    McpMetrics(MetricsApi api, TextApi text, Clock clock) {
        this.api = api;
        this.text = text;
        this.clock = clock;
    }

    List<Tool<Caller>> tools() {
        List<Tool.Argument> arguments =
                McpRange.arguments(
                        Tool.Argument.required(
                                "query",
                                "TraceQL with a metrics function, such as { status = error } |"
                                        + " rate()"),
                        McpForm.FULL.argument());
        return List.of(
                new Tool<>(
                        "traceql-metrics-instant",
                        "Computes one number for each series over the whole time range with a"
                                + " TraceQL metrics query.",
                        arguments,
                        (given, caller) -> run("metrics-instant", true, given, caller)),
                new Tool<>(
                        "traceql-metrics-range",
                        "Computes time series with a TraceQL metrics query.",
                        arguments,
                        (given, caller) -> run("metrics-range", false, given, caller)));
    }

    private Tool.Content run(
            String type, boolean instant, Map<String, String> arguments, Caller caller)
            throws ApiException, InterruptedException {
        McpRange range = McpRange.of(arguments, clock.instant());
        McpForm form = McpForm.FULL.unlessIn(arguments);
        String query = arguments.get("query");
        if (TypedText.isQuery(query)) {
            McpSearch.parse(text.interpret(query, range.inSeconds(), caller));
        }
        Parameters parameters =
                Parameters.NONE
                        .with("q", query)
                        .with("start", range.start())
                        .with("end", range.end());
        if (form == McpForm.SHORT) {
            long seconds = Duration.between(range.start(), range.end()).toSeconds();
            parameters = parameters.with("step", Math.max(1, Math.ceilDiv(seconds, McpForm.STEPS)));
        }
        return form.content(
                type,
                JsonTrees.of(api.whole(parameters, instant, caller).message()),
                "Narrow the filter, group by fewer attributes, or add | topk(10).");
    }
}
