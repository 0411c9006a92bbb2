package io.tempo.querier.frontend.context;

import com.linecorp.armeria.common.logging.RequestLogProperty;
import com.linecorp.armeria.server.ServiceRequestContext;

import io.tempo.core.model.TenantId;

import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;

/**
 * Who waits for an answer.
 *
 * @param tenants whose data is asked for, sorted, each once
 * @param gone whether the client has gone, or its time is over
 * @param answered completes when the client has all of the answer, or will not get it
 */
public record Caller(List<TenantId> tenants, BooleanSupplier gone, CompletionStage<?> answered) {

    public static Caller of(ServiceRequestContext ctx, List<TenantId> tenants) {
        return of(ctx, tenants, ctx::isCancelled);
    }

    public static Caller of(ServiceRequestContext ctx, List<TenantId> tenants, BooleanSupplier gone) {
        return new Caller(
                tenants, gone, ctx.log().whenAvailable(RequestLogProperty.RESPONSE_END_TIME));
    }

    /** The tenant whose limits count. */
    public TenantId first() {
        return tenants.getFirst();
    }
}
