package io.tempo.core.server;

import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceOptions;
import com.linecorp.armeria.server.ServiceRequestContext;
import com.linecorp.armeria.server.SimpleDecoratingHttpService;

/**
 * Lifts the listener's limit on the length of requests, for a service that has a limit of its own.
 * Changing the request's context would come too late: Armeria compares {@code Content-Length} with
 * the route's limit before any decorator runs.
 */
public final class RequestLengthOverride extends SimpleDecoratingHttpService {
    private static final ServiceOptions OPTIONS =
            ServiceOptions.builder().maxRequestLength(0).build();

    /** Decorates a service. */
    public RequestLengthOverride(HttpService service) {
        super(service);
    }

    @Override
    public ServiceOptions options() {
        return OPTIONS;
    }

    @Override
    public HttpResponse serve(ServiceRequestContext ctx, HttpRequest request) throws Exception {
        return unwrap().serve(ctx, request);
    }
}
