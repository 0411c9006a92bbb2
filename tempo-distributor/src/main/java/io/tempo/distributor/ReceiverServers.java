package io.tempo.distributor;

import com.linecorp.armeria.server.ServerBuilder;

import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.ChannelOption;
import io.tempo.core.config.ReceiversConfig;
import io.tempo.core.server.AuthGate;
import io.tempo.core.server.ListenAddress;
import io.tempo.core.server.ListenerTls;
import io.tempo.core.server.ServerDefaults;
import io.tempo.core.server.Timeouts;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;

/** Sets up the servers of HTTP and gRPC receivers: address, TLS, time-outs and keep-alive. */
final class ReceiverServers {

    private static final Duration GRPC_REQUEST_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration GRPC_IDLE_TIMEOUT = Duration.ofMinutes(2);
    private static final Duration STOP_TIME = Duration.ofSeconds(3);

    /** Bodies are read in pieces of up to this size; each passes through all of the HTTP stack. */
    private static final int PIECE_BYTES = 1 << 18;

    private ReceiverServers() {}

    /**
     * @throws IOException naming the key, and the file, of a certificate or key that cannot be used
     */
    static ListenerTls tls(ReceiverSpec receiver, Optional<ReceiversConfig.Tls> tls)
            throws IOException {
        return tls.isEmpty()
                ? ListenerTls.NONE
                : ListenerTls.of(receiver.key() + ".tls", tls.get());
    }

    /**
     * Returns the builder of an HTTP server without routes. {@link HttpReceiver} applies {@code
     * read_timeout}.
     */
    static ServerBuilder http(ReceiverSpec.Http receiver, AuthGate gate) throws IOException {
        ReceiversConfig.Http config = receiver.server();
        return builder(config.endpoint(), tls(receiver, config.tls()), gate)
                .requestTimeout(Timeouts.atMostLongest(config.writeTimeout()))
                .idleTimeout(Timeouts.atMostLongest(config.effectiveIdleTimeout()))
                .maxNumRequestsPerConnection(config.keepAlivesEnabled() ? 0 : 1);
    }

    /** Returns the builder of a gRPC server without routes. */
    static ServerBuilder grpc(ReceiverSpec.Grpc receiver, AuthGate gate) throws IOException {
        ReceiversConfig.Grpc config = receiver.server();
        ServerBuilder server =
                builder(config.endpoint(), tls(receiver, config.tls()), gate)
                        .requestTimeout(GRPC_REQUEST_TIMEOUT)
                        .idleTimeout(GRPC_IDLE_TIMEOUT);
        if (config.maxConcurrentStreams() > 0) {
            server.http2MaxStreamsPerConnection(config.maxConcurrentStreams());
        }
        config.keepalive()
                .flatMap(ReceiversConfig.Keepalive::serverParameters)
                .ifPresent(parameters -> Timeouts.keepalive(server, parameters));
        return server;
    }

    private static ServerBuilder builder(String endpoint, ListenerTls tls, AuthGate gate) {
        return ServerDefaults.builder(ListenAddress.of(endpoint), tls, gate, STOP_TIME)
                .maxRequestLength(0)
                .http1MaxChunkSize(PIECE_BYTES)
                .childChannelOption(
                        ChannelOption.RECVBUF_ALLOCATOR,
                        new AdaptiveRecvByteBufAllocator(
                                AdaptiveRecvByteBufAllocator.DEFAULT_MINIMUM,
                                AdaptiveRecvByteBufAllocator.DEFAULT_INITIAL,
                                PIECE_BYTES))
                // A client that is still sending a refused body gets to read why.
                .requestAutoAbortDelay(Duration.ofSeconds(1));
    }
}
