package io.tempo.core.server;

import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.DecoratingHttpServiceFunction;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;

import io.netty.util.AttributeKey;

import java.util.Objects;

/**
 * Decides for every HTTP request and gRPC call whether it may use its route, and for which tenants.
 * It decorates a whole server; each route names its {@link Access}. Thread-safe.
 */
public final class Gate implements DecoratingHttpServiceFunction {

    private static final AttributeKey<Gate> KEY = AttributeKey.valueOf(Gate.class, "gate");

    private final boolean multitenancy;

    private Gate(boolean multitenancy) {
        this.multitenancy = multitenancy;
    }

    /**
     * A gate that asks for no credentials.
     *
     * @param multitenancy whether requests name their tenant; otherwise it is {@code single-tenant}
     */
    public static Gate open(boolean multitenancy) {
        return new Gate(multitenancy);
    }

    static Gate of(ServiceRequestContext ctx) {
        return Objects.requireNonNull(ctx.attr(KEY), "the server has no gate");
    }

    @Override
    public HttpResponse serve(HttpService next, ServiceRequestContext ctx, HttpRequest request)
            throws Exception {
        ctx.setAttr(KEY, this);
        return next.serve(ctx, request);
    }

    /** Passes a request on to its service, or refuses it without reading its body. */
    HttpResponse admit(
            Access access, HttpService service, ServiceRequestContext ctx, HttpRequest request)
            throws Exception {
        new Admission(access, multitenancy, request.headers()).attachTo(ctx);
        return service.serve(ctx, request);
    }
}
