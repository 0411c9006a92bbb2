package io.tempo.querier.api;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.QueryParams;

import io.tempo.core.search.TraceMatch;
import io.tempo.core.traceql.metrics.MetricsRequest;
import io.tempo.core.traceql.metrics.Series;
import io.tempo.core.traceql.metrics.TimeAxis;
import io.tempo.querier.api.mcp.Tool;
import io.tempo.querier.diagnosis.SamplingReport;
import io.tempo.querier.diagnosis.Selection;
import io.tempo.querier.frontend.Caller;
import io.tempo.querier.frontend.Explanation;
import io.tempo.querier.frontend.MetricsAnswer;
import io.tempo.querier.frontend.PartialAnswers;
import io.tempo.querier.frontend.QueryContext;
import io.tempo.querier.job.SearchTask;
import io.tempo.querier.job.SeriesTask;
import io.tempo.querier.map.MapBuilder;
import io.tempo.querier.map.MapSource;
import io.tempo.querier.map.ServiceMap;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** {@code /api/map}, and the same as a tool of a language model. */
final class MapApi {
    private static final long SECOND = 1_000_000_000L;

    private final ApiContext api;

    MapApi(ApiContext api) {
        this.api = api;
    }

    HttpResponse map(ApiCall call) throws Exception {
        return ResponseFormat.JSON.response(
                HttpData.ofUtf8(JsonTrees.of(build(call.parameters(), call.caller())).toString()),
                List.of());
    }

    Tool<Caller> tool() {
        return new Tool<>(
                "get-service-map",
                "Says which services call which services, databases and external servers, with the"
                    + " number of calls, the failed ones and their duration. Failing connections"
                    + " come first; unanswered calls mean that a service is down or unreachable.",
                McpRange.arguments(
                        Tool.Argument.optional(
                                "query",
                                "only the traces that this TraceQL query finds; all if left out")),
                this::answer);
    }

    private Tool.Content answer(Map<String, String> arguments, Caller caller)
            throws ApiException, InterruptedException {
        McpRange range = McpRange.of(arguments, api.clock().instant());
        QueryParams parameters =
                QueryParams.of(
                        "q",
                        arguments.getOrDefault("query", ""),
                        "start",
                        range.start().getEpochSecond(),
                        "end",
                        range.end().getEpochSecond());
        return Tool.Content.json(
                "map",
                JsonTrees.of(build(new Parameters(parameters), caller)),
                "Narrow the query to the traces of one service.");
    }

    private ServiceMap build(Parameters parameters, Caller caller)
            throws ApiException, InterruptedException {
        boolean calls = parameters.bool("calls", true);
        boolean links = parameters.bool("links", true);
        Selection traces = selection(parameters, caller);

        boolean sampled =
                calls
                        && SamplingReport.of(
                                                new FrontendTraces(
                                                        api.frontend(),
                                                        api.config(),
                                                        caller,
                                                        api.clock().instant()),
                                                traces.everything())
                                        .withThreshold()
                                > 0;
        MapBuilder map = new MapBuilder(new Queries(caller, sampled), traces);
        if (calls) {
            map.addCalls(api.clock().instant());
        }
        if (links) {
            map.addLinks();
        }
        return map.build();
    }

    /** Query and time range are read and limited as those of a metrics query. */
    private Selection selection(Parameters parameters, Caller caller) throws ApiException {
        MetricsParameters parsed =
                MetricsParameters.parseInstant(
                        new Parameters(
                                parameters.params().toBuilder()
                                        .set("q", parameters.text("q").orElse("{ }"))
                                        .build()),
                        api.config(),
                        api.limits(caller).maxMetricsDuration(),
                        api.clock().instant());
        return Selection.of(
                parsed.query(),
                parsed.axis().startNanos() / SECOND,
                Math.ceilDiv(parsed.axis().endNanos(), SECOND));
    }

    private final class Queries implements MapSource {
        private final Caller caller;
        private final String hints;
        private final Set<String> warnings = new LinkedHashSet<>();

        Queries(Caller caller, boolean sampled) {
            this.caller = caller;
            this.hints = sampled ? " with (extrapolate=true)" : "";
            if (sampled) {
                warnings.add(
                        "These traces were sampled. The figures estimate all calls by the threshold"
                                + " in the trace state");
            }
        }

        @Override
        public List<Series> measure(Selection query) throws InterruptedException {
            TimeAxis axis =
                    TimeAxis.instant(query.startSeconds() * SECOND, query.endSeconds() * SECOND);
            SeriesTask task =
                    new SeriesTask(
                            query.query() + hints,
                            new MetricsRequest(axis, true, 0, api.frontend().maxAnswerBytes()));
            MetricsAnswer answer =
                    api.frontend()
                            .metrics(
                                    context(QueryContext.Operation.METRICS, query),
                                    task,
                                    0,
                                    PartialAnswers.unwanted());
            MetricsApi.warning(answer).ifPresent(warnings::add);
            return answer.series();
        }

        @Override
        public List<TraceMatch> search(Selection query, int limit) throws InterruptedException {
            SearchTask task =
                    new SearchTask(
                            new SearchTask.Question.TraceQlQuery(query.query()),
                            new SearchTask.Limits(
                                    query.startSeconds() * SECOND,
                                    query.endSeconds() * SECOND,
                                    limit,
                                    1,
                                    api.frontend().maxAnswerBytes()));
            return api.frontend()
                    .search(
                            context(QueryContext.Operation.SEARCH, query),
                            task,
                            PartialAnswers.unwanted())
                    .traces();
        }

        @Override
        public List<String> warnings() {
            return List.copyOf(warnings);
        }

        private QueryContext context(QueryContext.Operation operation, Selection query) {
            return new QueryContext(
                    caller, operation, query.query(), api.config().apiTimeout(), Explanation.NONE);
        }
    }
}
