package io.tempo.querier.api;

import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.server.ServiceRequestContext;

import io.grpc.Status;
import io.tempo.core.config.QueryFrontendConfig;
import io.tempo.core.model.TenantId;
import io.tempo.core.server.RequestException;
import io.tempo.core.server.Requester;
import io.tempo.querier.api.request.ApiException;
import io.tempo.querier.api.request.MetricsParameters;
import io.tempo.querier.api.request.Parameters;
import io.tempo.querier.api.request.QueryLimits;
import io.tempo.querier.api.request.SearchParameters;
import io.tempo.querier.frontend.QueryFrontend;
import io.tempo.querier.frontend.context.Caller;
import io.tempo.querier.frontend.context.ExplainListener;
import io.tempo.querier.frontend.context.QueryContext;
import io.tempo.querier.frontend.context.QueryContext.Operation;

import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.function.Function;

/**
 * Holds the services that all routes of the query API use, such as the query-frontend and the
 * limits. Thread-safe.
 */
record ApiContext(
        QueryFrontend frontend,
        QueryFrontendConfig config,
        Function<TenantId, QueryLimits> tenantLimits,
        Clock clock) {

    /** Returns a caller's query limits. A query of several tenants has the limits of the first. */
    QueryLimits limits(Caller caller) {
        return tenantLimits.apply(caller.first());
    }

    /** The tenants of a request, sorted, each once. */
    List<TenantId> tenants(ServiceRequestContext ctx) throws ApiException {
        Requester requester = Requester.of(ctx);
        try {
            return config.multiTenantQueriesEnabled()
                    ? requester.tenants()
                    : List.of(requester.tenant());
        } catch (RequestException e) {
            // Tempo ends only this message with a line break.
            String end = e.code() == Status.Code.UNAUTHENTICATED ? "\n" : "";
            throw new ApiException(HttpStatus.valueOf(e.httpStatus()), e.getMessage() + end);
        }
    }

    /** Creates the context of a query that begins now, with the timeout of its kind. */
    QueryContext query(
            Caller caller, Operation operation, String text, ExplainListener explanation) {
        Duration own = operation == Operation.SEARCH ? config.search().timeout() : Duration.ZERO;
        return new QueryContext(
                caller, operation, text, own.isZero() ? config.apiTimeout() : own, explanation);
    }

    QueryContext query(Caller caller, Operation operation, String text) {
        return query(caller, operation, text, ExplainListener.NONE);
    }

    /** Reads and checks the parameters of a search, within the caller's limits. */
    SearchParameters search(Parameters parameters, Caller caller) throws ApiException {
        return SearchParameters.parse(
                parameters, config, limits(caller).maxSearchDuration(), clock.instant());
    }

    /** Reads and checks the parameters of a metrics query, within the caller's limits. */
    MetricsParameters metrics(Parameters parameters, boolean instant, Caller caller)
            throws ApiException {
        QueryLimits limits = limits(caller);
        MetricsParameters parsed =
                MetricsParameters.parse(
                        parameters, instant, config, limits.maxMetricsDuration(), clock.instant());
        return limits.extrapolates() ? parsed.extrapolatingByDefault() : parsed;
    }
}
