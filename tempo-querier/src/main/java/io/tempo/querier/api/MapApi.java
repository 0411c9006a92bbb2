package io.tempo.querier.api;

import io.tempo.querier.api.mcp.Tool;
import io.tempo.querier.diagnosis.Selection;
import io.tempo.querier.frontend.Caller;
import io.tempo.querier.map.MapBuilder;
import io.tempo.querier.map.ServiceMap;

import java.util.Comparator;
import java.util.List;
import java.util.Map;

/** {@code /api/map}, and the same as a tool of a language model. */
final class MapApi {
    private static final long SECOND = 1_000_000_000L;

    private final ApiContext api;

    MapApi(ApiContext api) {
        this.api = api;
    }

    Tool<Caller> tool() {
        return new Tool<>(
                "get-service-map",
                "Says which services call which services, databases and external servers, with the"
                    + " number of calls, the failed ones and their duration. Failing connections"
                    + " come first; unanswered calls mean that a service is down or unreachable.",
                McpRange.arguments(McpDiagnosis.QUERY, McpForm.SHORT.argument()),
                this::answer);
    }

    private Tool.Content answer(Map<String, String> arguments, Caller caller)
            throws ApiException, InterruptedException {
        ServiceMap map = map(McpDiagnosis.selection(arguments, api.clock()), caller);
        // A list that is too long keeps its first entries.
        List<ServiceMap.Node> failingFirst =
                map.nodes().stream()
                        .sorted(Comparator.comparingLong(node -> -node.failed()))
                        .toList();
        return McpForm.SHORT
                .unlessIn(arguments)
                .content(
                        "map",
                        JsonTrees.of(new ServiceMap(failingFirst, map.edges(), map.warnings())),
                        "Narrow the query to the traces of one service.");
    }

    ServiceMap map(Parameters parameters, Caller caller) throws ApiException, InterruptedException {
        boolean calls = parameters.bool("calls", true);
        boolean links = parameters.bool("links", true);
        Selection traces = selection(parameters, caller);

        return DiagnosisApi.answer(
                api,
                caller,
                traces,
                source -> {
                    MapBuilder map = new MapBuilder(source, traces);
                    if (calls) {
                        map.addCalls(source.now());
                    }
                    if (links) {
                        map.addLinks();
                    }
                    return map.build();
                });
    }

    /** Read and limited as a metrics query, but in whole seconds, as on the other pages. */
    private Selection selection(Parameters parameters, Caller caller) throws ApiException {
        MetricsParameters parsed =
                api.metrics(parameters.with("q", parameters.text("q").orElse("{ }")), true, caller);
        return Selection.of(
                parsed.query(),
                parsed.axis().startNanos() / SECOND,
                parsed.axis().endNanos() / SECOND);
    }
}
