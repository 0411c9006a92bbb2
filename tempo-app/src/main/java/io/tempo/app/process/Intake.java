package io.tempo.app.process;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.ServiceRequestContext;

import io.tempo.core.auth.Identity;
import io.tempo.core.config.DistributorConfig;
import io.tempo.core.ingest.RecentRequests;
import io.tempo.core.ingest.SpanSink;
import io.tempo.core.memory.MemoryAccount;
import io.tempo.core.server.AdminRoutes;
import io.tempo.core.server.ErrorResponses;
import io.tempo.core.server.RequestException;
import io.tempo.core.server.Requester;
import io.tempo.core.server.RoutePermission;
import io.tempo.core.server.StatusPage;
import io.tempo.distributor.Distributor;
import io.tempo.distributor.Receivers;
import io.tempo.distributor.forward.Forwarders;
import io.tempo.distributor.usage.UsageTracker;

import java.io.IOException;
import java.util.Optional;
import java.util.function.IntSupplier;

/** The distributor of a process: receivers, limits and forwarders in front of a sink. */
final class Intake {

    /** The queues of forwarders get this share of the memory for requests, if there are any. */
    private static final int FORWARDED_ONE_IN = 4;

    /** The series of cost attribution get this share of it. */
    private static final int USAGE_ONE_IN = 8;

    private final Shell shell;
    private Receivers receivers;

    /** Null until {@link #start}. */
    private volatile Distributor distributor;

    /** Null until {@link #start}, and without cost attribution. */
    private volatile UsageTracker usage;

    /** Adds the status page; call before {@link Shell#listen}. */
    Intake(Shell shell) {
        this.shell = shell;
        shell.page(new StatusPage("/status/ingest", "Spans received", this::status));
        if (shell.config().distributor().usage().costAttribution().enabled()) {
            HttpService page =
                    (ctx, _) -> HttpResponse.of(() -> usage(ctx), ctx.blockingTaskExecutor());
            shell.http().route().get("/usage_metrics").build(RoutePermission.READ.apply(page));
        }
    }

    /** Labels are values of attributes, so a token sees only those of its own tenants. */
    private HttpResponse usage(ServiceRequestContext ctx) {
        try {
            shell.gate().checkViewer(ctx.request().headers());
        } catch (RequestException e) {
            return ErrorResponses.answer(ctx.request().headers(), e);
        }
        Optional<Identity> caller = Requester.of(ctx).identity();
        return HttpResponse.of(
                HttpStatus.OK,
                AdminRoutes.PROMETHEUS_TEXT,
                usage == null
                        ? ""
                        : usage.page(tenant -> caller.isEmpty() || caller.get().has(tenant)));
    }

    private JsonNode status() {
        ObjectNode status = JsonNodeFactory.instance.objectNode();
        if (distributor != null) {
            status.setAll((ObjectNode) distributor.status());
        }
        shell.gate()
                .refusedSenders()
                .ifPresent(
                        refused ->
                                status.putObject("refusedTokens")
                                        .put("requests", refused.requests())
                                        .put("lastRefused", refused.last().toString())
                                        .put("lastRefusal", refused.reason()));
        return status;
    }

    /**
     * Starts to receive; call after {@link Shell#listen}.
     *
     * @param requests recognizes retries, before they are forwarded or counted as usage
     * @param distributors how many share a global rate limit now
     * @throws IOException naming a port that is taken, or a key that is wrong
     */
    void start(SpanSink sink, RecentRequests requests, IntSupplier distributors) throws IOException {
        DistributorConfig config = shell.config().distributor();
        MemoryAccount bodies = shell.memory().account(MemoryShare.REQUEST_BODIES);
        long memory = bodies.limit();
        long forwarded = config.forwarders().isEmpty() ? 0 : bodies.setAside(memory / FORWARDED_ONE_IN);
        Forwarders forwarders =
                new Forwarders(
                        config.forwarders(),
                        tenant -> shell.tenants().overrides().forTenant(tenant).forwarders(),
                        sink,
                        forwarded,
                        shell.metrics());
        if (!config.forwarders().isEmpty()) {
            shell.intake("forwarders", forwarders);
        }
        DistributorConfig.CostAttribution costs = config.usage().costAttribution();
        if (costs.enabled()) {
            MemoryAccount series = new MemoryAccount(bodies.setAside(memory / USAGE_ONE_IN));
            usage =
                    new UsageTracker(
                            forwarders,
                            costs,
                            t -> shell.tenants().overrides().forTenant(t).costAttribution(),
                            series,
                            shell.clock(),
                            shell.metrics());
        }
        SpanSink counted = costs.enabled() ? usage : forwarders;
        distributor =
                new Distributor(
                        (tenant, batch) -> requests.pushOnce(tenant, batch, counted),
                        tenant -> shell.tenants().ingestionLimits(tenant, distributors),
                        config,
                        shell.metrics());
        shell.status().countServices(distributor::serviceTotals);
        receivers = new Receivers(distributor, shell.gate(), bodies);
        shell.intake("distributor", receivers)
                .start(config.receivers(), shell.config().multitenancyEnabled());
        AuthModule.warnIfUdpExposed(receivers.udpAddresses());
    }

    /** Of OTLP/HTTP; 0 if that is not configured. */
    int httpPort() {
        return receivers.port("otlp.protocols.http");
    }

    /** Of OTLP/gRPC; 0 if that is not configured. */
    int grpcPort() {
        return receivers.port("otlp.protocols.grpc");
    }
}
