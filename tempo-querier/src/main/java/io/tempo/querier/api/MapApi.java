package io.tempo.querier.api;

import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.QueryParams;

import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.model.TraceId;
import io.tempo.core.search.TraceMatch;
import io.tempo.core.traceql.metrics.Series;
import io.tempo.core.traceql.metrics.TimeAxis;
import io.tempo.querier.api.mcp.Tool;
import io.tempo.querier.diagnosis.SamplingReport;
import io.tempo.querier.diagnosis.Selection;
import io.tempo.querier.diagnosis.TraceSource;
import io.tempo.querier.frontend.Caller;
import io.tempo.querier.frontend.MetricsAnswer;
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
        return DiagnosisApi.response(build(call.parameters(), call.caller()));
    }

    Tool<Caller> tool() {
        return new Tool<>(
                "get-service-map",
                "Says which services call which services, databases and external servers, with the"
                    + " number of calls, the failed ones and their duration. Failing connections"
                    + " come first; unanswered calls mean that a service is down or unreachable.",
                McpRange.arguments(McpDiagnosis.QUERY),
                this::answer);
    }

    private Tool.Content answer(Map<String, String> arguments, Caller caller)
            throws ApiException, InterruptedException {
        QueryParams parameters = McpDiagnosis.selection(arguments, api.clock()).build();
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

        FrontendTraces source = new FrontendTraces(api, caller);
        boolean sampled =
                calls && SamplingReport.of(source, traces.everything()).withThreshold() > 0;
        MapBuilder map = new MapBuilder(new Queries(source.withWholeBudget(), sampled), traces);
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

    private static final class Queries implements MapSource {
        private final FrontendTraces source;
        private final String hints;
        private final Set<String> warnings = new LinkedHashSet<>();

        Queries(FrontendTraces source, boolean sampled) {
            this.source = source;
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
            MetricsAnswer answer = source.metrics(query.query() + hints, axis, 0);
            MetricsApi.warning(answer).ifPresent(warnings::add);
            return answer.series();
        }

        @Override
        public List<TraceMatch> search(Selection query, int limit) throws InterruptedException {
            return source.newest(new TraceSource.Search(query, limit, 1));
        }

        @Override
        public TracesData trace(TraceId id, Selection range) throws InterruptedException {
            return source.trace(id, range);
        }

        @Override
        public List<String> warnings() {
            return List.copyOf(warnings);
        }
    }
}
