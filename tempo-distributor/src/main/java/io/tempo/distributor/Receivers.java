package io.tempo.distributor;

import com.linecorp.armeria.common.HttpRequest;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.ServerBuilder;

import io.tempo.core.config.ReceiversConfig;
import io.tempo.core.memory.MemoryAccount;
import io.tempo.core.memory.UsableProcessors;
import io.tempo.core.model.TenantId;
import io.tempo.core.server.AuthGate;
import io.tempo.core.server.CorsDecorator;
import io.tempo.core.server.NotFoundResponse;
import io.tempo.core.server.RoutePermission;
import io.tempo.core.server.ServerDefaults;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Runs the receivers that applications send spans to. Requests are checked and stored on {@link
 * IngestThreads}, at most as many as the memory budget of their bodies allows.
 */
public final class Receivers implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(Receivers.class);

    /** Enough for the requests that arrive during a pause of the collector. */
    private static final int MAX_PLATFORM_THREADS = Math.max(128, 8 * UsableProcessors.count());

    private final IngestThreads workers = new IngestThreads(MAX_PLATFORM_THREADS);
    private final List<Server> servers = new ArrayList<>();

    /** The receivers that are not servers. */
    private final List<AutoCloseable> others = new ArrayList<>();

    private final Map<String, Integer> ports = new HashMap<>();
    private final List<InetSocketAddress> udpAddresses = new ArrayList<>();

    private final Distributor distributor;
    private final AuthGate gate;
    private final MemoryAccount budget;
    private final ThrottledRequestQueue waiting;

    /**
     * Receivers that store nothing until {@link #start}.
     *
     * @param gate checks requests and finds their tenants
     * @param budget bytes of request bodies held at the same time
     */
    public Receivers(Distributor distributor, AuthGate gate, MemoryAccount budget) {
        this.distributor = distributor;
        this.gate = gate;
        this.budget = budget;
        this.waiting = new ThrottledRequestQueue(budget.limit() / 2);
    }

    /**
     * Finds what would keep receivers from starting, without listening or connecting.
     *
     * @param requiresTokens whether clients need a token
     * @param problems gets at most one for each receiver; it names the key
     */
    public static void check(ReceiversConfig config, boolean requiresTokens, Consumer<String> problems) {
        for (ReceiverSpec receiver : ReceiverSpec.all(config)) {
            try {
                switch (receiver) {
                    case ReceiverSpec.Http http -> ReceiverServers.tls(http, http.server().tls());
                    case ReceiverSpec.Grpc grpc -> ReceiverServers.tls(grpc, grpc.server().tls());
                    case ReceiverSpec.Kafka kafka ->
                            KafkaReceiver.check(kafka.key(), kafka.consumer(), requiresTokens);
                    case ReceiverSpec.Udp udp -> checkTenant(udp, udp.socket().tenant(), requiresTokens);
                }
            } catch (IOException | IllegalArgumentException e) {
                problems.accept(e.getMessage());
            }
        }
    }

    /**
     * Starts the configured receivers. After a failure, {@link #close} stops those that started.
     *
     * @param multitenancy whether UDP and Kafka receivers write to tenants of their own
     * @throws IOException naming a port that is taken, or a key whose file cannot be used
     */
    public void start(ReceiversConfig config, boolean multitenancy) throws IOException {
        for (ReceiverSpec receiver : ReceiverSpec.all(config)) {
            switch (receiver) {
                case ReceiverSpec.Http http -> start(http);
                case ReceiverSpec.Grpc grpc -> start(grpc);
                case ReceiverSpec.Udp udp -> start(udp, multitenancy);
                case ReceiverSpec.Kafka kafka -> start(kafka, multitenancy);
            }
        }
    }

    private void start(ReceiverSpec.Http http) throws IOException {
        ServerBuilder builder = ReceiverServers.http(http, gate);
        addRoute(http, builder);
        if (http.logs().isPresent() && distributor.takesLogs()) {
            if (http.logs().get().route().equals(http.route())) {
                throw new IOException(
                        http.key()
                                + ".logs_url_path is the same as traces_url_path: expected a path"
                                + " of its own");
            }
            addRoute(http.logs().get(), builder);
        }
        listen(http, builder, !http.route().startsWith("prefix:"));
    }

    private void addRoute(ReceiverSpec.Http http, ServerBuilder builder) {
        builder.service(
                http.route(),
                new HttpReceiver(http, distributor, waiting, budget, workers)
                        .decorate(RoutePermission.WRITE)
                        .decorate(CorsDecorator.forSpans(http.server().cors()))
                        .decorate(distributor.refusedOrigins().observer(http)));
    }

    private void start(ReceiverSpec.Grpc grpc) throws IOException {
        ServerBuilder builder = ReceiverServers.grpc(grpc, gate);
        addMethod(grpc, builder);
        if (distributor.takesLogs()) {
            grpc.logs().ifPresent(logs -> addMethod(logs, builder));
        }
        listen(grpc, builder, true);
    }

    private void addMethod(ReceiverSpec.Grpc grpc, ServerBuilder builder) {
        ReceiverEndpoint receiverEndpoint = new ReceiverEndpoint(distributor, grpc, "grpc", grpc.wire(), waiting);
        builder.service(
                grpc.method(),
                new GrpcReceiver(grpc, receiverEndpoint, budget, workers).decorate(RoutePermission.WRITE));
    }

    private void listen(ReceiverSpec receiver, ServerBuilder builder, boolean hasOtherPaths)
            throws IOException {
        if (hasOtherPaths) {
            String advice =
                    receiver instanceof ReceiverSpec.Http http
                            ? ": this port receives spans at " + http.route().replaceFirst("^exact:", "")
                            : ": this port receives spans over gRPC";
            HttpService notFound = (ctx, request) -> notFound(request, advice);
            builder.serviceUnder("/", RoutePermission.OPEN.apply(notFound));
        }
        Server server = builder.build();
        servers.add(server);
        ports.put(receiver.name(), ServerDefaults.start(server));
    }

    private HttpResponse notFound(HttpRequest request, String advice) {
        return UnsupportedSignalHandler.answer(request.headers(), distributor)
                .orElseGet(() -> NotFoundResponse.answer(request.headers(), advice).toHttpResponse());
    }

    private void start(ReceiverSpec.Udp udp, boolean multitenancy) throws IOException {
        Optional<TenantId> tenant = tenant(udp, udp.socket().tenant(), multitenancy);
        if (tenant.isPresent()) {
            ReceiverEndpoint receiverEndpoint = new ReceiverEndpoint(distributor, udp, udp.transport(), udp.wire(), waiting);
            UdpReceiver receiver = new UdpReceiver(udp.socket(), tenant.get(), receiverEndpoint, budget);
            others.add(receiver);
            ports.put(udp.name(), receiver.address().getPort());
            udpAddresses.add(receiver.address());
        }
    }

    private void start(ReceiverSpec.Kafka kafka, boolean multitenancy) throws IOException {
        KafkaTenants tenants =
                new KafkaTenants(
                        kafka.key(), kafka.consumer(), multitenancy, gate.requiresTokens());
        if (!tenants.isEmpty()) {
            ReceiverEndpoint receiverEndpoint = new ReceiverEndpoint(distributor, kafka, "kafka", kafka.wire(), waiting);
            KafkaReceiver.Environment real = KafkaReceiver.Environment.REAL;
            others.add(new KafkaReceiver(kafka.key(), kafka.consumer(), tenants, receiverEndpoint, workers, real).start());
        }
    }

    /**
     * The tenant of a receiver whose messages can name none and carry no token. Empty if it needs
     * one and has none: the configuration has warned of that, and the receiver stays off.
     */
    private Optional<TenantId> tenant(ReceiverSpec receiver, String configured, boolean multitenancy) throws IOException {
        checkTenant(receiver, configured, gate.requiresTokens());
        if (!multitenancy) {
            return Optional.of(TenantId.SINGLE_TENANT);
        }
        return configured.isEmpty() ? Optional.empty() : Optional.of(TenantId.parse(configured));
    }

    private static void checkTenant(ReceiverSpec receiver, String configured, boolean requiresTokens) throws IOException {
        if (configured.isEmpty() && requiresTokens) {
            throw new IOException(
                    receiver.key()
                            + ".tenant is required: this receiver cannot check tokens, so it must"
                            + " be given the tenant that all its senders write to");
        }
    }

    /** The addresses that UDP receivers listen at. */
    public List<InetSocketAddress> udpAddresses() {
        return List.copyOf(udpAddresses);
    }

    /**
     * The port that a receiver listens at; 0 if it does not.
     *
     * @param name its key below {@code distributor.receivers}, such as {@code otlp.protocols.http}
     */
    public int port(String name) {
        return ports.getOrDefault(name, 0);
    }

    /** Stops receiving, and waits for the messages that have arrived whole. */
    @Override
    public void close() {
        waiting.stop();
        ServerDefaults.stop(servers);
        for (AutoCloseable receiver : others) {
            try {
                receiver.close();
            } catch (Exception e) {
                log.warn("stopping a receiver failed", e);
            }
        }
        workers.close();
    }
}
