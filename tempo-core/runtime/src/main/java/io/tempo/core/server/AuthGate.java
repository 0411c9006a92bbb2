package io.tempo.core.server;

import com.linecorp.armeria.common.HttpMethod;
import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.RequestHeaders;
import com.linecorp.armeria.common.util.Exceptions;
import com.linecorp.armeria.server.DecoratingHttpServiceFunction;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.ServiceRequestContext;

import io.grpc.Status;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.netty.channel.Channel;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.util.AttributeKey;
import io.netty.util.concurrent.GlobalEventExecutor;
import io.tempo.core.auth.AuthenticationException;
import io.tempo.core.auth.Authenticator;
import io.tempo.core.auth.Identity;
import io.tempo.core.auth.InternalToken;
import io.tempo.core.tasks.OutcomeCounter;
import io.tempo.core.tasks.RateLimitedLogger;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Decides for every HTTP request and gRPC call whether it may use its route, and for which tenants.
 * It decorates a whole server; each route names its {@link RoutePermission}. Only headers are
 * examined, in this order: the origin, the token, its role, its tenants. Thread-safe.
 */
public final class AuthGate implements DecoratingHttpServiceFunction {

    private static final Logger log = LoggerFactory.getLogger(AuthGate.class);
    private static final AttributeKey<AuthGate> KEY = AttributeKey.valueOf(AuthGate.class, "gate");

    /**
     * The rules of a gate.
     *
     * @param multitenancy whether requests name their tenant; otherwise it is {@code single-tenant}
     * @param allowedHosts names of the server besides the local ones
     * @param tokens checks the tokens of clients; empty if they need none
     * @param internalToken required of other components, if there is one
     * @param protectMetrics whether routes with {@link RoutePermission#METRICS} need a token
     * @param redactionEnabled the key {@code redaction_enabled}; see {@link
     *     PermanentDeletionPolicy}
     */
    public record Rules(
            boolean multitenancy,
            List<String> allowedHosts,
            Optional<Authenticator> tokens,
            InternalToken internalToken,
            boolean protectMetrics,
            Optional<Boolean> redactionEnabled) {}

    /** A count of refused requests, with the time and the reason of the last. */
    public record RefusedSenders(long requests, Instant last, String reason) {}

    private final AtomicReference<RefusedSenders> refusedSenders = new AtomicReference<>();
    private final RateLimitedLogger warnings = new RateLimitedLogger(AuthGate.class);
    private final Rules rules;
    private final RequestOrigins origins;
    private final MeterRegistry metrics;
    private final OutcomeCounter pushes;
    private final List<Server> servers = new CopyOnWriteArrayList<>();
    private volatile boolean draining;

    /** Connections whose last request was a query. Once closed, it closes those that are added. */
    private final ChannelGroup idle = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE, true);

    /** Creates a gate that counts its refusals in the registry. */
    public AuthGate(Rules rules, MeterRegistry metrics) {
        this.rules = rules;
        this.origins = new RequestOrigins(rules.allowedHosts());
        this.metrics = metrics;
        this.pushes = OutcomeCounter.ofPushes(metrics);
    }

    /** Creates a gate that requires no credentials. */
    public static AuthGate open(boolean multitenancy) {
        return new AuthGate(
                new Rules(
                        multitenancy,
                        List.of(),
                        Optional.empty(),
                        InternalToken.NONE,
                        false,
                        Optional.empty()),
                new SimpleMeterRegistry());
    }

    /** Whether clients need a token. */
    public boolean requiresTokens() {
        return rules.tokens().isPresent();
    }

    Optional<Boolean> redactionEnabled() {
        return rules.redactionEnabled();
    }

    /** The credentials for calls to other components and peers. */
    public InternalToken internalToken() {
        return rules.internalToken();
    }

    /** The servers with this gate that have started: all listeners of a process. */
    public List<Server> servers() {
        return List.copyOf(servers);
    }

    /**
     * Starts draining: closes each client's connection after its next response, or at once if it is
     * idle after a query, since Grafana does not retry a refused query. Only then can a
     * connection-level load balancer, such as a Kubernetes service, move the client to another
     * instance.
     */
    public void drainConnections() {
        draining = true;
        var _ = idle.close();
    }

    /** The registry of the process that this gate guards. */
    MeterRegistry metrics() {
        return metrics;
    }

    void started(Server server) {
        servers.add(server);
    }

    static AuthGate of(ServiceRequestContext ctx) {
        return Objects.requireNonNull(
                ctx.attr(KEY), "the server was built without access control (Gate)");
    }

    @Override
    public HttpResponse serve(HttpService next, ServiceRequestContext ctx, HttpRequest request)
            throws Exception {
        ctx.setAttr(KEY, this);
        return next.serve(ctx, request);
    }

    /**
     * Returns a decorator that refuses non-local host names, for a plain-text listener on
     * localhost. Browsers use HTTP/2 only over TLS, so gRPC clients may use any name.
     */
    DecoratingHttpServiceFunction localNamesOnly(String listenHost) {
        return (next, ctx, request) -> {
            String host = Objects.requireNonNullElse(request.authority(), "localhost");
            if (ctx.sessionProtocol().isMultiplex() || origins.isLocalName(host, listenHost)) {
                return next.serve(ctx, request);
            }
            warnings.warn(
                    "host",
                    "refused a request for a host name that is not local; behind a proxy, add its"
                            + " name to server.allowed_hosts");
            return refuse(
                    request,
                    "host",
                    denied(
                            "this server listens on localhost and answers only to local host names;"
                                    + " behind a proxy, add its name to server.allowed_hosts"));
        };
    }

    /** Passes a request on to its service, or refuses it without reading its body. */
    HttpResponse admit(
            RoutePermission access,
            HttpService service,
            ServiceRequestContext ctx,
            HttpRequest request)
            throws Exception {
        Channel connection = Objects.requireNonNull(ctx.log().partial().channel());
        idle.remove(connection);
        if (draining && access != RoutePermission.INTERNAL) {
            var _ = ctx.initiateConnectionShutdown();
        } else if (access == RoutePermission.READ) {
            var _ = ctx.log().whenComplete().thenRun(() -> idle.add(connection));
        }
        RequestHeaders headers = request.headers();
        try {
            checkOrigin(access, ctx, headers);
        } catch (RequestException e) {
            countPush(access, request, e);
            return refuse(request, "origin", e);
        }
        if (access == RoutePermission.INTERNAL && !isInternal(headers)) {
            return refuse(
                    request,
                    "token",
                    unauthenticated("this method requires the server's auth.internal_token"));
        }
        if (access == RoutePermission.INTERNAL) {
            Keepalive.enforce(connection);
        }
        if (!needsToken(access)) {
            return enter(access, Optional.empty(), service, ctx, request);
        }
        CompletableFuture<Identity> identity = authenticate(headers);
        if (identity.state() == Future.State.SUCCESS) {
            return enter(access, Optional.of(identity.resultNow()), service, ctx, request);
        }
        return HttpResponse.of(
                identity.handleAsync(
                        (found, failure) ->
                                failure == null
                                        ? enter(access, Optional.of(found), service, ctx, request)
                                        : refuseToken(access, ctx, request, refusal(failure)),
                        ctx.eventLoop()));
    }

    private void checkOrigin(
            RoutePermission access, ServiceRequestContext ctx, RequestHeaders headers)
            throws RequestException {
        boolean reads = headers.method() == HttpMethod.GET || headers.method() == HttpMethod.HEAD;
        if (access == RoutePermission.OPERATOR || access == RoutePermission.METRICS) {
            checkViewer(headers);
        }
        switch (access) {
            // Browsers keep the answers from pages of other origins, unless CORS allows them.
            case OPEN, METRICS, READ -> {}
            case WRITE, MCP, INTERNAL -> {
                if (origins.isCrossOrigin(headers) && !CorsDecorator.isTrusted(ctx)) {
                    throw denied(
                            "request from a web page of another origin, which cors.allowed_origins"
                                    + " does not name");
                }
            }
            case ADMIN, ADMIN_OR_READ, PERMANENT_DELETION, UNPIN, OPERATOR -> {
                if (access == RoutePermission.OPERATOR && reads) {
                    return;
                }
                if (origins.isCrossOrigin(headers)) {
                    throw denied("this route does not accept requests from pages of other origins");
                }
                if (RequestOrigins.isFromGrafana(headers)) {
                    throw denied("this route does not accept requests through Grafana");
                }
            }
        }
    }

    /**
     * Checks a request for a page that shows all tenants. Every viewer can send one through a data
     * source of Grafana, which is set up for one tenant.
     *
     * @throws RequestException PERMISSION_DENIED if it comes through Grafana, with multitenancy
     */
    public void checkViewer(RequestHeaders headers) throws RequestException {
        if (rules.multitenancy() && RequestOrigins.isFromGrafana(headers)) {
            throw denied(
                    "this page shows all tenants, and does not accept requests through Grafana");
        }
    }

    private boolean isInternal(RequestHeaders headers) {
        InternalToken token = rules.internalToken();
        return token.secret().isEmpty()
                ? !requiresTokens()
                : RequestTokens.authorization(headers).filter(token::accepts).isPresent();
    }

    private boolean needsToken(RoutePermission access) {
        return requiresTokens()
                && switch (access) {
                    case OPEN, INTERNAL -> false;
                    case METRICS -> rules.protectMetrics();
                    case WRITE, READ, MCP, OPERATOR -> true;
                    case ADMIN, ADMIN_OR_READ, PERMANENT_DELETION, UNPIN -> true;
                };
    }

    private CompletableFuture<Identity> authenticate(RequestHeaders headers) {
        Authenticator tokens = rules.tokens().orElseThrow();
        Optional<String> secret = RequestTokens.authorization(headers);
        if (secret.isEmpty()) {
            secret = RequestTokens.cookie(headers);
            // SameSite is not enough: another port or subdomain counts as the same site.
            if (secret.isPresent() && origins.isCrossOrigin(headers)) {
                return CompletableFuture.failedFuture(
                        unauthenticated(
                                "the sign-in is not valid for a page of another origin; behind a"
                                    + " proxy that changes the Host header, add the page's host to"
                                    + " server.allowed_hosts"));
            }
        }
        if (secret.isEmpty()) {
            return CompletableFuture.failedFuture(
                    unauthenticated(
                            "a token is required: send it as Authorization: Bearer, or as the"
                                    + " password of basic authentication"));
        }
        CompletableFuture<Identity> identity = tokens.authenticate(secret.get());
        return RequestTokens.idToken(headers)
                .map(id -> identity.exceptionallyCompose(failure -> tokens.authenticate(id)))
                .orElse(identity);
    }

    private HttpResponse enter(
            RoutePermission access,
            Optional<Identity> identity,
            HttpService service,
            ServiceRequestContext ctx,
            HttpRequest request) {
        Requester requester =
                new Requester(access, identity, rules.multitenancy(), request.headers());
        try {
            requester.authorize();
            if (access == RoutePermission.PERMANENT_DELETION) {
                PermanentDeletionPolicy.authorize(requester, ctx);
            }
        } catch (RequestException e) {
            // Collectors and proxies do not always show the answer to anyone.
            warnings.warn(requester.caller(), "refused a request: {}", e.getMessage());
            countSender(access, e);
            countPush(access, request, e);
            return refuse(request, "permission", e);
        }
        requester.attachTo(ctx);
        try {
            return service.serve(ctx, request);
        } catch (Exception e) {
            return HttpResponse.ofFailure(e);
        }
    }

    /** Logs only senders and scrapers: a browser that is not signed in is refused all the time. */
    private HttpResponse refuseToken(
            RoutePermission access,
            ServiceRequestContext ctx,
            HttpRequest request,
            RequestException refusal) {
        if (access == RoutePermission.METRICS && refusal.code() == Status.Code.UNAUTHENTICATED) {
            String message =
                    refusal.getMessage()
                            + ". Metrics need the role read for all tenants, unless"
                            + " auth.protect_metrics is false";
            // Prometheus shows only the status of a failed scrape.
            warnings.warn(
                    "metrics",
                    "refused a scrape from {}: {}",
                    ctx.clientAddress().getHostAddress(),
                    message);
            return refuse(request, "token", unauthenticated(message));
        }
        if (access == RoutePermission.WRITE) {
            warnings.warn(
                    "token",
                    "refused spans from {}: {}",
                    ctx.clientAddress().getHostAddress(),
                    refusal.getMessage());
        }
        countSender(access, refusal);
        countPush(access, request, refusal);
        return refuse(request, "token", refusal);
    }

    /** Health checks and scanners use other methods, or send no body. */
    private void countPush(RoutePermission access, HttpRequest request, RequestException refusal) {
        if (access == RoutePermission.WRITE
                && request.method() == HttpMethod.POST
                && !request.isEmpty()) {
            pushes.failed(refusal.getMessage());
        }
    }

    private void countSender(RoutePermission access, RequestException refusal) {
        if (access == RoutePermission.WRITE) {
            refusedSenders.updateAndGet(before ->
                    new RefusedSenders(
                            before == null ? 1 : before.requests + 1,
                            Instant.now(),
                            refusal.getMessage()));
        }
    }

    /** The requests with spans that were refused for their token; empty if there were none. */
    public Optional<RefusedSenders> refusedSenders() {
        return Optional.ofNullable(refusedSenders.get());
    }

    private HttpResponse refuse(HttpRequest request, String reason, RequestException refusal) {
        metrics.counter("tempo_auth_refused_requests", "reason", reason).increment();
        return ErrorResponses.answer(request.headers(), refusal);
    }

    private static RequestException refusal(Throwable failure) {
        if (Exceptions.peel(failure) instanceof AuthenticationException e) {
            // Senders drop their spans after a 401, and retry after a 503.
            return e.isTemporary()
                    ? new RequestException(Status.Code.UNAVAILABLE, e.getMessage())
                    : unauthenticated(e.getMessage());
        }
        return RequestException.of(failure, log);
    }

    private static RequestException unauthenticated(String message) {
        return new RequestException(Status.Code.UNAUTHENTICATED, message);
    }

    static RequestException denied(String message) {
        return new RequestException(Status.Code.PERMISSION_DENIED, message);
    }
}
