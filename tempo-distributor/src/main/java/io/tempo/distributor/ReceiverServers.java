package io.tempo.distributor;

import com.linecorp.armeria.server.ServerBuilder;

import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.handler.timeout.ReadTimeoutHandler;
import io.netty.util.concurrent.Future;
import io.tempo.core.config.ReceiversConfig;
import io.tempo.core.server.Gate;
import io.tempo.core.server.ListenAddress;
import io.tempo.core.server.ListenerTls;
import io.tempo.core.server.Servers;

import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** Sets up the servers of HTTP and gRPC receivers: address, TLS, time-outs and keep-alive. */
final class ReceiverServers {

    private static final Duration GRPC_REQUEST_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration GRPC_IDLE_TIMEOUT = Duration.ofMinutes(2);
    private static final Duration STOP_TIME = Duration.ofSeconds(3);

    /** The range of connection ages and ping intervals that Armeria accepts. */
    private static final Duration SHORTEST = Duration.ofSeconds(1);

    private static final Duration LONGEST = Duration.ofDays(3650);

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

    /** A server without routes. {@link HttpReceiver} applies {@code read_timeout}. */
    static ServerBuilder http(ReceiverSpec.Http receiver, Gate gate) throws IOException {
        ReceiversConfig.Http config = receiver.server();
        return builder(config.endpoint(), tls(receiver, config.tls()), gate)
                .requestTimeout(atMostLongest(config.writeTimeout()))
                .idleTimeout(atMostLongest(config.idleTimeout()))
                .maxNumRequestsPerConnection(config.keepAlivesEnabled() ? 0 : 1);
    }

    /** A server without routes. */
    static ServerBuilder grpc(ReceiverSpec.Grpc receiver, Gate gate) throws IOException {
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
                .ifPresent(parameters -> keepalive(server, parameters));
        return server;
    }

    private static void keepalive(ServerBuilder server, ReceiversConfig.ServerParameters config) {
        boolean pings = config.time().isPositive();
        if (pings || config.maxConnectionIdle().isPositive()) {
            server.idleTimeout(atMostLongest(config.maxConnectionIdle()));
        }
        if (pings) {
            Duration interval = inRange(config.time());
            server.pingInterval(interval);
            if (config.timeout().isPositive()) {
                Duration silence = interval.plus(atMostLongest(config.timeout()));
                server.childChannelPipelineCustomizer(
                        pipeline -> pipeline.addFirst(new SilenceLimit(silence)));
            }
        }
        if (config.maxConnectionAge().isPositive()) {
            Duration age = inRange(config.maxConnectionAge());
            server.maxConnectionAge(age);
            if (config.maxConnectionAgeGrace().isPositive()) {
                Duration life = age.plus(atMostLongest(config.maxConnectionAgeGrace()));
                server.childChannelPipelineCustomizer(
                        pipeline -> closeAfter(pipeline.channel(), life));
            }
        }
    }

    /** Closes a connection from which nothing comes, not even the answer to a ping. */
    private static final class SilenceLimit extends ReadTimeoutHandler {

        SilenceLimit(Duration silence) {
            super(silence.toMillis(), TimeUnit.MILLISECONDS);
        }

        @Override
        protected void readTimedOut(ChannelHandlerContext ctx) {
            ctx.close().addListener(closed -> {});
        }
    }

    /** Closes from the head of the pipeline, where HTTP/2 cannot wait for running calls. */
    private static void closeAfter(Channel channel, Duration time) {
        Runnable close = () -> channel.pipeline().firstContext().close().addListener(closed -> {});
        Future<?> scheduled =
                channel.eventLoop().schedule(close, time.toMillis(), TimeUnit.MILLISECONDS);
        channel.closeFuture().addListener(closed -> scheduled.cancel(false));
    }

    private static Duration inRange(Duration time) {
        return time.compareTo(SHORTEST) < 0 ? SHORTEST : atMostLongest(time);
    }

    static Duration atMostLongest(Duration time) {
        return time.compareTo(LONGEST) > 0 ? LONGEST : time;
    }

    private static ServerBuilder builder(String endpoint, ListenerTls tls, Gate gate) {
        return Servers.builder(ListenAddress.of(endpoint), tls, gate, STOP_TIME)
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
