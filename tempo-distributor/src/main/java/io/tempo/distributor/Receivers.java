package io.tempo.distributor;

import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.ServerBuilder;

import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.ChannelOption;
import io.tempo.core.config.CorsConfig;
import io.tempo.core.server.Access;
import io.tempo.core.server.CrossOrigin;
import io.tempo.core.server.Gate;
import io.tempo.core.server.ListenerTls;
import io.tempo.core.server.MemoryBudget;
import io.tempo.core.server.NotFound;
import io.tempo.core.server.Servers;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * The listeners that applications send spans to. Requests are checked and stored on virtual
 * threads, at most as many as the memory budget of their bodies allows.
 */
public final class Receivers implements AutoCloseable {

    private static final String OTLP_HTTP_PATH = "/v1/traces";
    private static final String OTLP_GRPC_PATH =
            "/opentelemetry.proto.collector.trace.v1.TraceService/Export";

    private static final WireFormat PROTOBUF = new OtlpProtobufFormat();
    private static final WireFormat JSON = new OtlpJsonFormat();

    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration IDLE_TIMEOUT = Duration.ofMinutes(2);
    private static final Duration STOP_TIME = Duration.ofSeconds(3);

    /** Bodies are read in pieces of up to this size; each passes through all of the HTTP stack. */
    private static final int PIECE_BYTES = 1 << 18;

    private final ExecutorService workers =
            Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("ingest-", 0).factory());
    private final List<Server> servers = new ArrayList<>();

    private final Distributor distributor;
    private final Gate gate;
    private final MemoryBudget budget;

    /**
     * Receivers that store nothing until {@link #startHttp} and {@link #startGrpc}.
     *
     * @param gate checks requests and finds their tenants
     * @param budget bytes of request bodies held at the same time
     */
    public Receivers(Distributor distributor, Gate gate, MemoryBudget budget) {
        this.distributor = distributor;
        this.gate = gate;
        this.budget = budget;
    }

    /**
     * Listens for OTLP over HTTP; gives the port in use.
     *
     * @param maxBodyLength most bytes of a body, packed or not
     * @param cors which web pages may send spans; absent for none
     * @throws IOException naming a port that is taken
     */
    public int startHttp(
            InetSocketAddress address,
            ListenerTls tls,
            int maxBodyLength,
            Optional<CorsConfig> cors)
            throws IOException {
        ServerBuilder builder = builder(address, tls);
        builder.service(
                OTLP_HTTP_PATH,
                new HttpReceiver(
                                distributor,
                                budget,
                                maxBodyLength,
                                workers,
                                List.of(PROTOBUF, JSON))
                        .decorate(Access.WRITE)
                        .decorate(CrossOrigin.forSpans(cors)));
        return start(builder);
    }

    /**
     * Listens for OTLP over gRPC; gives the port in use.
     *
     * @param maxMessageLength most bytes of a message, packed or not
     * @throws IOException naming a port that is taken
     */
    public int startGrpc(InetSocketAddress address, ListenerTls tls, int maxMessageLength)
            throws IOException {
        ServerBuilder builder = builder(address, tls);
        builder.service(
                OTLP_GRPC_PATH,
                new GrpcReceiver(distributor, budget, maxMessageLength, workers, PROTOBUF)
                        .decorate(Access.WRITE));
        return start(builder);
    }

    private ServerBuilder builder(InetSocketAddress address, ListenerTls tls) {
        return Servers.builder(address, tls, gate, STOP_TIME)
                .maxRequestLength(0)
                .http1MaxChunkSize(PIECE_BYTES)
                .childChannelOption(
                        ChannelOption.RECVBUF_ALLOCATOR,
                        new AdaptiveRecvByteBufAllocator(
                                AdaptiveRecvByteBufAllocator.DEFAULT_MINIMUM,
                                AdaptiveRecvByteBufAllocator.DEFAULT_INITIAL,
                                PIECE_BYTES))
                .requestTimeout(REQUEST_TIMEOUT)
                .idleTimeout(IDLE_TIMEOUT)
                // A client that is still sending a refused body gets to read why.
                .requestAutoAbortDelay(Duration.ofSeconds(1));
    }

    private int start(ServerBuilder builder) throws IOException {
        builder.serviceUnder(
                "/",
                Access.OPEN.apply((ctx, req) -> NotFound.answer(req.headers()).toHttpResponse()));
        Server server = builder.build();
        servers.add(server);
        return Servers.start(server);
    }

    /** Stops listening, and waits for the requests that had come whole. */
    @Override
    public void close() {
        Servers.stop(servers);
        workers.close();
    }
}
