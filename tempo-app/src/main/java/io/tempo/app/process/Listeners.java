package io.tempo.app.process;

import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.ServerBuilder;

import io.tempo.core.config.InternalServerConfig;
import io.tempo.core.config.ListenerTlsConfig;
import io.tempo.core.config.ReceiversConfig;
import io.tempo.core.config.ServerConfig;
import io.tempo.core.server.AuthGate;
import io.tempo.core.server.Keepalive;
import io.tempo.core.server.ListenAddress;
import io.tempo.core.server.ListenerTls;
import io.tempo.core.server.PlainTextErrorHandler;
import io.tempo.core.server.RequestDurations;
import io.tempo.core.server.ServerDefaults;
import io.tempo.core.server.Timeouts;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** The servers of the process itself: HTTP, gRPC and, if enabled, the internal one. */
final class Listeners implements AutoCloseable {

    /** More than the longest accepted query takes, each byte of it percent-encoded. */
    private static final int MAX_URL_BYTES = 1 << 20;

    /** Armeria takes no longer times than half of what a long has of nanoseconds. */
    private static final Duration FOREVER = Duration.ofDays(3650);

    /** Queries have ended before; this is for pages for operators. */
    private static final Duration STOP_TIME = Duration.ofSeconds(1);

    /** Tempo's default, which leaves {@link Keepalive} in effect. */
    private static final Duration DEFAULT_KEEPALIVE = Duration.ofHours(2);

    private final ServerBuilder http;
    private final ServerBuilder grpc;
    private final Optional<ServerBuilder> internal;
    private final List<Server> servers = new ArrayList<>();
    private int httpPort;
    private int grpcPort;

    /**
     * Servers that do not listen yet.
     *
     * @throws IOException naming the key, and the file, of a certificate or key that cannot be used
     */
    Listeners(ServerConfig config, InternalServerConfig second, AuthGate gate, RequestDurations durations)
            throws IOException {
        http =
                listener(
                                ListenAddress.of(
                                        config.httpListenAddress(), config.httpListenPort()),
                                tls("http", config, config.httpTlsConfig()),
                                gate,
                                config.httpListenConnLimit())
                        .idleTimeout(config.httpServerIdleTimeout())
                        .requestTimeout(config.httpServerWriteTimeout());
        grpc =
                listener(
                                ListenAddress.of(
                                        config.grpcListenAddress(), config.grpcListenPort()),
                                tls("grpc", config, config.grpcTlsConfig()),
                                gate,
                                config.grpcListenConnLimit())
                        // Streams have limits of their own; nothing else on this port takes long.
                        .requestTimeout(Duration.ZERO)
                        .idleTimeout(unlessForever(config.grpcServerMaxConnectionIdle()));
        Duration pings = config.grpcServerKeepaliveTime();
        if (pings.equals(DEFAULT_KEEPALIVE) || !pings.isPositive()) {
            grpc.childChannelPipelineCustomizer(Keepalive::addTo);
        }
        Timeouts.keepalive(
                grpc,
                new ReceiversConfig.ServerParameters(
                        unlessForever(config.grpcServerMaxConnectionIdle()),
                        unlessForever(config.grpcServerMaxConnectionAge()),
                        unlessForever(config.grpcServerMaxConnectionAgeGrace()),
                        pings.equals(DEFAULT_KEEPALIVE) ? Duration.ZERO : pings,
                        config.grpcServerKeepaliveTimeout()));
        if (config.httpServerReadTimeout().isPositive()) {
            http.decorator(Timeouts.forBodies(config.httpServerReadTimeout()));
        }
        http.decorator(durations);
        grpc.decorator(durations);
        internal = second.enable() ? Optional.of(internal(second, gate)) : Optional.empty();
        if (config.grpcServerMaxConcurrentStreams() > 0) {
            grpc.http2MaxStreamsPerConnection(config.grpcServerMaxConcurrentStreams());
        }
    }

    /**
     * How one of the two speaks.
     *
     * @param which {@code http} or {@code grpc}
     * @throws IOException naming the key, and the file, of a certificate or key that cannot be used
     */
    static ListenerTls tls(String which, ServerConfig server, ListenerTlsConfig config)
            throws IOException {
        return ListenerTls.of(
                "server." + which + "_tls_config",
                config,
                server.tlsCipherSuites(),
                server.tlsMinVersion());
    }

    /** The same for the internal server. */
    static ListenerTls tls(InternalServerConfig config) throws IOException {
        return ListenerTls.of(
                "internal_server.http_tls_config",
                config.httpTlsConfig(),
                config.tlsCipherSuites(),
                config.tlsMinVersion());
    }

    private static ServerBuilder internal(InternalServerConfig config, AuthGate gate)
            throws IOException {
        InetSocketAddress address =
                ListenAddress.of(config.httpListenAddress(), config.httpListenPort());
        return listener(address, tls(config), gate, 0);
    }

    private static ServerBuilder listener(
            InetSocketAddress address, ListenerTls tls, AuthGate gate, int maxConnections) {
        ServerBuilder server =
                ServerDefaults.builder(address, tls, gate, STOP_TIME)
                        .maxRequestLength(1 << 20)
                        .http1MaxInitialLineLength(MAX_URL_BYTES)
                        .http2MaxHeaderListSize(MAX_URL_BYTES)
                        .errorHandler(new PlainTextErrorHandler());
        return maxConnections > 0 ? server.maxNumConnections(maxConnections) : server;
    }

    /** The time, or zero, which stands for no limit, if it is hundreds of years. */
    private static Duration unlessForever(Duration time) {
        return time.compareTo(FOREVER) > 0 ? Duration.ZERO : time;
    }

    /** The HTTP server, to add routes to before it listens. */
    ServerBuilder http() {
        return http;
    }

    /** The internal server, if enabled, to add routes to before it listens. */
    Optional<ServerBuilder> internal() {
        return internal;
    }

    /** The gRPC server, to add services to before it listens. */
    ServerBuilder grpc() {
        return grpc;
    }

    /**
     * Starts to listen for HTTP.
     *
     * @throws IOException naming a port that is taken
     */
    void openHttp() throws IOException {
        httpPort = open(http);
        if (internal.isPresent()) {
            open(internal.get());
        }
    }

    /** As {@link #openHttp}, for gRPC. */
    void openGrpc() throws IOException {
        grpcPort = open(grpc);
    }

    private int open(ServerBuilder builder) throws IOException {
        Server server = builder.build();
        servers.add(server);
        return ServerDefaults.start(server);
    }

    int httpPort() {
        return httpPort;
    }

    int grpcPort() {
        return grpcPort;
    }

    @Override
    public void close() {
        ServerDefaults.stop(servers);
    }
}
