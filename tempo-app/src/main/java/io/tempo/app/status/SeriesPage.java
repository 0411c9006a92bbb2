package io.tempo.app.status;

import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;

import io.grpc.Status;
import io.tempo.core.model.TenantId;
import io.tempo.core.overrides.Overrides;
import io.tempo.core.server.PlainTextResponses;
import io.tempo.core.server.RequestException;
import io.tempo.core.server.Requester;
import io.tempo.metricsgen.MetricsGenerator;
import io.tempo.metricsgen.scrape.ScrapeResponse;

/**
 * Serves {@code /generator/metrics}, a tenant's generated series, to Prometheus and to people. With
 * several tenants, {@code X-Scope-OrgID} or the parameter {@code tenant} selects one.
 */
public record SeriesPage(Overrides overrides, MetricsGenerator generator) implements HttpService {

    public static final String PATH = "/generator/metrics";

    /** Prometheus sends this header with each scrape. */
    private static final String SCRAPE_TIMEOUT_HEADER = "x-prometheus-scrape-timeout-seconds";

    @Override
    public HttpResponse serve(ServiceRequestContext ctx, HttpRequest request) {
        RequestHeaders headers = request.headers();
        TenantId tenant;
        try {
            tenant = Requester.of(ctx).tenantOr(ctx.queryParam("tenant"));
        } catch (RequestException e) {
            // A missing tenant is a 400 on this page.
            HttpStatus status =
                    e.code() == Status.Code.PERMISSION_DENIED
                            ? HttpStatus.FORBIDDEN
                            : HttpStatus.BAD_REQUEST;
            return PlainTextResponses.line(status, e.getMessage());
        }
        String traceIdLabel = overrides.forTenant(tenant).metricsGenerator().traceIdLabel();
        return ScrapeResponse.answer(
                headers,
                traceIdLabel,
                sink -> generator.show(tenant, sink, headers.contains(SCRAPE_TIMEOUT_HEADER)));
    }
}
