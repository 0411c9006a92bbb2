package io.tempo.core.server;

import com.google.common.base.Throwables;
import com.linecorp.armeria.client.ClientFactory;
import com.linecorp.armeria.client.ClientFactoryBuilder;
import com.linecorp.armeria.client.ClientFactoryOptions;
import com.linecorp.armeria.client.Endpoint;
import com.linecorp.armeria.client.endpoint.DynamicEndpointGroup;
import com.linecorp.armeria.client.endpoint.EndpointGroup;
import com.linecorp.armeria.client.grpc.GrpcClientBuilder;
import com.linecorp.armeria.client.grpc.GrpcClients;
import com.linecorp.armeria.common.Scheme;
import com.linecorp.armeria.common.SessionProtocol;
import com.linecorp.armeria.common.auth.AuthToken;
import com.linecorp.armeria.common.grpc.GrpcSerializationFormats;
import com.linecorp.armeria.common.stream.ClosedStreamException;

import io.grpc.Codec;
import io.netty.channel.ChannelPipeline;
import io.tempo.core.auth.InternalToken;
import io.tempo.core.config.GrpcClientConfig;
import io.tempo.core.tls.ClientTls;

import java.io.IOException;
import java.time.Duration;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * Creates the gRPC clients with which one component calls another, from a {@code
 * grpc_client_config}: TLS, a client certificate if the server asks for one, and a limit on the
 * size of responses. Calls have only the timeouts that callers set. {@link Keepalive} closes a
 * connection whose other end goes silent, which fails its calls. Thread-safe.
 */
public final class GrpcChannels implements AutoCloseable {

    private static final Consumer<ChannelPipeline> KEEPALIVE =
            pipeline -> {
                Keepalive.addTo(pipeline);
                Keepalive.enforce(pipeline.channel());
            };

    private static final Duration DEFAULT_CONNECT_TIMEOUT = Duration.ofSeconds(5);

    private final GrpcClientConfig config;
    private final InternalToken token;
    private final ClientFactory connections;
    private final ConnectedHosts connected;

    private GrpcChannels(
            GrpcClientConfig config,
            InternalToken token,
            ClientFactory connections,
            ConnectedHosts connected) {
        this.config = config;
        this.token = token;
        this.connections = connections;
        this.connected = connected;
    }

    /**
     * Creates channels for calls without credentials; see {@link #of(String, GrpcClientConfig,
     * InternalToken)}.
     */
    public static GrpcChannels of(String key, GrpcClientConfig config) throws IOException {
        return of(key, config, InternalToken.NONE);
    }

    /**
     * Channels as configured.
     *
     * @param key the configuration key, for errors: {@code querier.frontend_worker...}
     * @param token sent with every call, for routes with {@link RoutePermission#INTERNAL}
     * @throws IOException naming the key of a file of certificates or keys that cannot be used
     */
    public static GrpcChannels of(String key, GrpcClientConfig config, InternalToken token)
            throws IOException {
        ConnectedHosts connected = new ConnectedHosts();
        ClientFactoryBuilder builder =
                ClientFactory.builder()
                        .connectTimeout(connectTimeout(config))
                        .option(ClientFactoryOptions.CHANNEL_PIPELINE_CUSTOMIZER, KEEPALIVE)
                        .connectionPoolListener(connected)
                        .idleTimeout(Duration.ofMinutes(1));
        if (config.tlsEnabled()) {
            ClientTls.of(key, config.tls()).applyTo(builder);
        }
        try {
            return new GrpcChannels(config, token, builder.build(), connected);
        } catch (IllegalArgumentException | IllegalStateException e) {
            throw new IOException(key + ": TLS cannot be set up: " + reason(e), e);
        }
    }

    private static Duration connectTimeout(GrpcClientConfig config) {
        return config.connectTimeout().isZero() ? DEFAULT_CONNECT_TIMEOUT : config.connectTimeout();
    }

    private static String reason(Throwable e) {
        return e.getCause() == null ? e.getMessage() : e.getMessage() + ": " + e.getCause();
    }

    /**
     * A client of one server; cheap, as clients share connections. A host without an address is
     * looked up for each call. Without an open connection to it, the call fails as unavailable if the
     * host is not found within {@code connect_timeout}.
     *
     * @param server where it is; with TLS, its certificate must be for the host's name even where
     *     the address is given, or for {@code tls_server_name}
     * @param stub the generated class
     */
    public <T> T client(Endpoint server, Class<T> stub) {
        SessionProtocol protocol = config.tlsEnabled() ? SessionProtocol.H2 : SessionProtocol.H2C;
        GrpcClientBuilder builder =
                GrpcClients.builder(
                                Scheme.of(GrpcSerializationFormats.PROTO, protocol), named(server))
                        .factory(connections)
                        .responseTimeout(Duration.ZERO)
                        .writeTimeout(Duration.ZERO)
                        .maxResponseLength(0)
                        .maxResponseMessageLength(config.maxRecvMsgSize());
        token.secret().ifPresent(secret -> builder.auth(AuthToken.ofOAuth2(secret)));
        if (config.grpcCompression().equals("gzip")) {
            builder.compressor(new Codec.Gzip());
        }
        return builder.build(stub);
    }

    /** The server under the name that its certificate must have. */
    private EndpointGroup named(Endpoint server) {
        String name = config.tls().tlsServerName();
        Endpoint named =
                config.tlsEnabled() && !name.isEmpty() ? Endpoint.of(name, server.port()) : server;
        return server.hasIpAddr()
                ? named.withIpAddr(server.ipAddr())
                : new DynamicEndpointGroup(
                        _ -> new HostLookup(server.host(), named, connectTimeout(config), connected));
    }

    /**
     * The largest message that may be sent, in bytes. Callers look to it: they know what to say
     * instead of a message that is larger.
     */
    public int maxSendBytes() {
        return config.maxSendMsgSize();
    }

    /** The largest message that is taken, in bytes. */
    public int maxReceiveBytes() {
        return config.maxRecvMsgSize();
    }

    @Override
    public void close() {
        connections.close();
    }

    /** Why a call has failed, in a few words. A status itself prints its cause's stack trace. */
    public static String describe(Throwable failure) {
        String reason = failure.getClass().getSimpleName();
        for (Throwable cause : Throwables.getCausalChain(failure)) {
            reason =
                    cause instanceof ClosedStreamException
                            ? "the connection was closed, or pings went unanswered"
                            : Objects.toString(cause.getMessage(), reason);
        }
        // Netty writes "finishConnect(..) failed with error(-111): Connection refused".
        return reason.replaceFirst("^\\w+\\(\\.\\.\\) failed.*?: ", "");
    }
}
