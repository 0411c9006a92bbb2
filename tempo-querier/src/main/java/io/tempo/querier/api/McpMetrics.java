package io.tempo.querier.api;

import com.google.protobuf.Message;
import com.linecorp.armeria.common.QueryParams;
import com.linecorp.armeria.common.QueryParamsBuilder;

import io.tempo.querier.api.mcp.Tool;
import io.tempo.querier.api.text.TypedText;
import io.tempo.querier.frontend.Caller;
import io.tempo.querier.frontend.PartialAnswers;

import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** The tools for TraceQL metrics. */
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
                        (given, caller) ->
                                content(
                                        "metrics-instant",
                                        given,
                                        api.instant(
                                                parameters(given, caller),
                                                caller,
                                                PartialAnswers.unwanted()))),
                new Tool<>(
                        "traceql-metrics-range",
                        "Computes time series with a TraceQL metrics query.",
                        arguments,
                        (given, caller) ->
                                content(
                                        "metrics-range",
                                        given,
                                        api.range(
                                                parameters(given, caller),
                                                caller,
                                                PartialAnswers.unwanted()))));
    }

    private Parameters parameters(Map<String, String> arguments, Caller caller)
            throws ApiException, InterruptedException {
        McpRange range = McpRange.of(arguments, clock.instant());
        String query = arguments.get("query");
        QueryParamsBuilder parameters =
                QueryParams.builder()
                        .add("q", query)
                        .add("start", range.start().toString())
                        .add("end", range.end().toString());
        if (TypedText.isQuery(query)) {
            McpSearch.parse(text.interpret(query, new Parameters(range.inSeconds()), caller));
        }
        if (McpForm.FULL.unlessIn(arguments) == McpForm.SHORT) {
            long seconds = Duration.between(range.start(), range.end()).toSeconds();
            parameters.addLong("step", Math.max(1, Math.ceilDiv(seconds, McpForm.STEPS)));
        }
        return new Parameters(parameters.build());
    }

    private static Tool.Content content(
            String type, Map<String, String> arguments, Reply<? extends Message> reply) {
        return McpForm.FULL
                .unlessIn(arguments)
                .content(
                        type,
                        JsonTrees.of(reply.message()),
                        "Narrow the filter, group by fewer attributes, or add | topk(10).");
    }
}
