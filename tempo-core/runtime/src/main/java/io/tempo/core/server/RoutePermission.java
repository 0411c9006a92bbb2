package io.tempo.core.server;

import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceConfig;
import com.linecorp.armeria.server.ServiceRequestContext;
import com.linecorp.armeria.server.SimpleDecoratingHttpService;

import java.util.Optional;
import java.util.function.Function;

/**
 * The permission that a route requires. Every route declares one, or its server does not start:
 *
 * <pre>{@code
 * server.service(path, Access.READ.apply(service));
 * server.service(grpcService, Access.INTERNAL);
 * }</pre>
 *
 * <p>The server's {@link AuthGate} checks each request before the service sees it. The service then
 * takes its tenants from {@link Requester#of}. A {@link CorsDecorator} decorator goes outside,
 * since a preflight request has no credentials.
 */
public enum RoutePermission implements Function<HttpService, HttpService> {

    /** Needs no credentials: readiness, the version, and the files of the UI. */
    OPEN,

    /** The process's own metrics: open, unless the configuration protects them. */
    METRICS,

    /** Sends spans of a tenant. */
    WRITE,

    /** Reads traces, series or limits of tenants. */
    READ,

    /**
     * Like {@link #READ}, but refused to pages of other sites, as the MCP specification requires.
     */
    MCP,

    /** Changes the limits of a tenant, or reads its redactions. */
    ADMIN,

    /**
     * Like {@link #ADMIN}, but also admits the role {@code read}. The service decides whether that
     * is enough for the tenant, with {@link Requester#requireAdmin}.
     */
    ADMIN_OR_READ,

    /**
     * Like {@link #ADMIN}, for a route that deletes traces permanently: {@link
     * PermanentDeletionPolicy} must allow the request too.
     */
    PERMANENT_DELETION,

    /**
     * Like {@link #ADMIN_OR_READ}, for a route that deletes permanently only if a pin is the last
     * copy of a span. In that case the service calls {@link PermanentDeletionPolicy#authorize}.
     */
    UNPIN,

    /**
     * Shows or controls the whole process: requires the admin role, with multitenancy for all
     * tenants. A link on any page can cause a GET, so a route that changes something must not
     * accept that method.
     */
    OPERATOR,

    /** Calls between components and between peers, made through {@link GrpcChannels}. */
    INTERNAL;

    /** Returns the service, guarded by this requirement. */
    @Override
    public HttpService apply(HttpService service) {
        return new Guarded(service, this);
    }

    /** The requirement that a route has declared, if any. */
    public static Optional<RoutePermission> of(ServiceConfig route) {
        return Optional.ofNullable(route.service().as(Guarded.class)).map(found -> found.access);
    }

    private static final class Guarded extends SimpleDecoratingHttpService {

        private final RoutePermission access;

        Guarded(HttpService service, RoutePermission access) {
            super(service);
            this.access = access;
        }

        @Override
        public HttpResponse serve(ServiceRequestContext ctx, HttpRequest request) throws Exception {
            return AuthGate.of(ctx).admit(access, (HttpService) unwrap(), ctx, request);
        }
    }
}
