package io.tempo.querier.api;

import io.tempo.core.config.QueryFrontendConfig;
import io.tempo.core.model.TenantId;
import io.tempo.querier.frontend.Caller;
import io.tempo.querier.frontend.QueryFrontend;

import java.time.Clock;
import java.util.function.Function;

/** What the parts of the query API share. Thread-safe. */
record ApiContext(
        QueryFrontend frontend,
        QueryFrontendConfig config,
        Function<TenantId, QueryLimits> tenantLimits,
        Clock clock) {

    /** A query of several tenants has the limits of the first. */
    QueryLimits limits(Caller caller) {
        return tenantLimits.apply(caller.first());
    }
}
