package io.tempo.querier.api;

import com.linecorp.armeria.common.HttpResponse;

import io.tempo.core.config.QueryFrontendConfig;
import io.tempo.core.traceql.TraceQl;
import io.tempo.querier.api.request.ApiException;
import io.tempo.querier.api.request.MetricsParameters;
import io.tempo.querier.api.request.Parameters;
import io.tempo.querier.api.request.SearchParameters;

/**
 * Serves {@code /api/query/explain}, which runs a search or a metrics query, and reports which data
 * it read, which it skipped, and why. A metrics query is a range query, or an instant query with
 * {@code instant=true}.
 */
final class ExplainApi {

    private final SearchApi search;
    private final MetricsApi metrics;
    private final QueryFrontendConfig config;

    ExplainApi(SearchApi search, MetricsApi metrics, QueryFrontendConfig config) {
        this.search = search;
        this.metrics = metrics;
        this.config = config;
    }

    HttpResponse explain(ApiCall call) throws Exception {
        String query = MetricsParameters.queryText(call.parameters());
        // A search reads only q, and would otherwise run unfiltered.
        Parameters parameters = call.parameters().with("q", query);
        boolean instant = parameters.bool("instant", false);
        ExplainedResult explained =
                isMetrics(query)
                        ? metrics.explained(parameters, instant, call.caller())
                        : search.explained(parameters, call.caller());
        return explained.report(call.format());
    }

    private boolean isMetrics(String query) throws ApiException {
        if (query.isEmpty()) {
            return false;
        }
        SearchParameters.checkSize(query, config);
        return TraceQl.parse(query).isMetrics();
    }
}
