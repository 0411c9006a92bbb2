package io.tempo.querier.frontend.context;

import com.linecorp.armeria.common.logging.RequestLogProperty;
import com.linecorp.armeria.server.ServiceRequestContext;

import io.netty.channel.Channel;
import io.tempo.core.model.TenantId;
import io.tempo.core.search.Caveats;

import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;

/**
 * The caller of one API request: who is waiting for the response, and the warnings that its queries
 * have collected. Thread-safe.
 *
 * @param tenants whose data is asked for, sorted, each once
 * @param gone whether the client has gone, or its time is over
 * @param answered completes when the client has all of the answer, or will not get it
 */
public record Caller(
        List<TenantId> tenants,
        BooleanSupplier gone,
        CompletionStage<?> answered,
        AtomicReference<Caveats> reported,
        boolean isAuxiliary) {

    public Caller(List<TenantId> tenants, BooleanSupplier gone, CompletionStage<?> answered) {
        this(tenants, gone, answered, new AtomicReference<>(Caveats.NONE), false);
    }

    public static Caller of(ServiceRequestContext ctx, List<TenantId> tenants) {
        // Armeria cancels a request of HTTP/1 only a second after its connection has closed.
        Channel connection = ctx.log().partial().channel();
        return of(ctx, tenants, () -> ctx.isCancelled() || !connection.isActive());
    }

    public static Caller of(ServiceRequestContext ctx, List<TenantId> tenants, BooleanSupplier gone) {
        return new Caller(
                tenants, gone, ctx.log().whenAvailable(RequestLogProperty.RESPONSE_END_TIME));
    }

    /** The tenant whose limits count. */
    public TenantId first() {
        return tenants.getFirst();
    }

    /**
     * Returns the caller for a helper query of the same request. Unreadable data still makes the
     * response partial, but the helper query's limits are not reported.
     */
    public Caller auxiliary() {
        return new Caller(tenants, gone, answered, reported, true);
    }

    /** Adds to {@link #caveats}. Every query does so when it ends. */
    public void report(Caveats more) {
        reported.accumulateAndGet(
                isAuxiliary ? new Caveats(more.partial(), List.of(), List.of()) : more,
                Caveats::plus);
    }

    /** Returns the response's warnings so far. */
    public Caveats caveats() {
        return reported.get();
    }
}
