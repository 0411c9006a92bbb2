package io.tempo.app.process;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;

import io.tempo.core.config.DistributorConfig;
import io.tempo.core.ingest.SpanSink;
import io.tempo.core.server.MemoryBudget;
import io.tempo.core.server.StatusPage;
import io.tempo.distributor.Distributor;
import io.tempo.distributor.Receivers;
import io.tempo.distributor.forward.Forwarders;

import java.io.IOException;
import java.util.function.IntSupplier;

/** The distributor of a process: receivers, limits and forwarders in front of a sink. */
final class Intake {

    /** The queues of forwarders get this share of the memory for requests, if there are any. */
    private static final int FORWARDED_ONE_IN = 4;

    private final Shell shell;
    private Receivers receivers;

    /** Null until {@link #start}. */
    private volatile Distributor distributor;

    /** Adds the status page; call before {@link Shell#listen}. */
    Intake(Shell shell) {
        this.shell = shell;
        shell.page(new StatusPage("/status/ingest", "Spans received", this::status));
    }

    private JsonNode status() {
        return distributor == null ? JsonNodeFactory.instance.objectNode() : distributor.status();
    }

    /**
     * Starts to receive; call after {@link Shell#listen}.
     *
     * @param distributors how many share a global rate limit now
     * @throws IOException naming a port that is taken, or a key that is wrong
     */
    void start(SpanSink sink, IntSupplier distributors) throws IOException {
        DistributorConfig config = shell.config().distributor();
        long memory = shell.memory().requestBodyBytes();
        long forwarded = config.forwarders().isEmpty() ? 0 : memory / FORWARDED_ONE_IN;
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
        distributor =
                new Distributor(
                        forwarders,
                        tenant -> shell.tenants().ingestionLimits(tenant, distributors),
                        config,
                        shell.metrics());
        receivers = new Receivers(distributor, shell.gate(), new MemoryBudget(memory - forwarded));
        shell.intake("distributor", receivers)
                .start(config.receivers(), shell.config().multitenancyEnabled());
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
