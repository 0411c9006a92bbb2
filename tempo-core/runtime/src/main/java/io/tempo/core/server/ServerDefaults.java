package io.tempo.core.server;

import com.google.common.base.Throwables;
import com.linecorp.armeria.common.ContentTooLargeException;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.SessionProtocol;
import com.linecorp.armeria.common.util.EventLoopGroups;
import com.linecorp.armeria.common.util.Exceptions;
import com.linecorp.armeria.server.RequestTimeoutException;
import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.ServerBuilder;
import com.linecorp.armeria.server.ServerListener;
import com.linecorp.armeria.server.ServiceConfig;
import com.linecorp.armeria.server.ServiceRequestContext;

import io.grpc.Status;
import io.netty.channel.EventLoopGroup;
import io.netty.util.NetUtil;
import io.netty.util.concurrent.DefaultThreadFactory;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * Builds Armeria servers with the settings that all listeners share: limits, TLS, authentication
 * and graceful shutdown.
 */
public final class ServerDefaults {

    private static final Logger log = LoggerFactory.getLogger(ServerDefaults.class);

    /** The quiet period of a graceful shutdown, in which finished requests can clean up. */
    private static final Duration QUIET = Duration.ofMillis(20);

    /**
     * The time for requests that are already in flight while their client is told that the server
     * is stopping.
     */
    private static final Duration DRAIN = Duration.ofMillis(100);

    /** The most connections on one port. Each holds about 10 kB of heap, even while it is idle. */
    private static final int MAX_CONNECTIONS =
            Math.clamp(Runtime.getRuntime().maxMemory() >> 16, 1_000, Integer.MAX_VALUE);

    /**
     * The size limit of all headers of a request. Grafana sends two single sign-on tokens, which
     * list the user's groups and may have 64 KiB each, and proxies add their cookies.
     */
    private static final int MAX_HEADER_BYTES = 256 << 10;

    private ServerDefaults() {}

    /**
     * Returns the builder of a server that listens at an address.
     *
     * @param gate checks all its requests
     * @param stopTime how long running requests may take to finish once the server is stopping
     * @throws IllegalArgumentException if the address has a host that there is not
     */
    public static ServerBuilder builder(
            InetSocketAddress address, ListenerTls tls, AuthGate gate, Duration stopTime) {
        if (address.isUnresolved()) {
            throw new IllegalArgumentException(
                    "cannot listen at %s: unknown host".formatted(address(address)));
        }
        ServerBuilder server =
                Server.builder()
                        // Never shown; finding the machine's name would load tables of Unicode.
                        .defaultHostname("localhost")
                        .maxNumConnections(MAX_CONNECTIONS)
                        .http1MaxHeaderSize(MAX_HEADER_BYTES)
                        .http2MaxHeaderListSize(MAX_HEADER_BYTES)
                        .absoluteUriTransformer(AbsoluteUrlHandler::path)
                        .bossGroupFactory(ServerDefaults::acceptor)
                        .gracefulShutdownTimeout(QUIET, atLeast(stopTime, QUIET))
                        .connectionDrainDuration(DRAIN)
                        .disableServerHeader()
                        .errorHandler(ServerDefaults::quietLimits)
                        .serverListener(ServerListener.builder().whenStarted(gate::started).build())
                        .decorator(gate);
        tls.listen(server, address, gate.metrics());
        SessionProtocol protocol = tls.enabled() ? SessionProtocol.HTTPS : SessionProtocol.HTTP;
        ListenAddress.otherLoopback(address)
                .filter(other -> canAlsoListen(address, other))
                .ifPresent(other -> server.port(other, protocol));
        if (!tls.enabled()) {
            server.childChannelPipelineCustomizer(HttpUpgrades::refuse);
        }
        // With TLS, browsers check the name against the certificate.
        if (!tls.enabled() && address.getAddress().isLoopbackAddress()) {
            server.decorator(gate.localNamesOnly(address.getHostString()));
        }
        return server;
    }

    /** The second address of localhost is optional, so a port in use there is only a warning. */
    private static boolean canAlsoListen(InetSocketAddress first, InetSocketAddress other) {
        Optional<String> problem = bindFailure(other);
        // If the first is in use too, the start fails with a message of its own.
        if (problem.isPresent() && bindFailure(first).isEmpty()) {
            log.warn(
                    "cannot also listen at [{}]:{}: {}",
                    NetUtil.toAddressString(other.getAddress()),
                    other.getPort(),
                    problem.get());
        }
        return problem.isEmpty();
    }

    private static Optional<String> bindFailure(InetSocketAddress address) {
        try (ServerSocket attempt = new ServerSocket()) {
            attempt.bind(address);
            return Optional.empty();
        } catch (IOException e) {
            return Optional.of(reason(e));
        }
    }

    /** A request over a limit is answered and counted, and clients may cancel calls; a stack trace would suggest a defect. */
    private static HttpResponse quietLimits(ServiceRequestContext ctx, Throwable cause) {
        if (cause instanceof RequestTimeoutException
                || Exceptions.isStreamCancelling(cause)
                || Status.fromThrowable(cause).getCode() == Status.Code.CANCELLED
                || Throwables.getRootCause(cause) instanceof ContentTooLargeException) {
            ctx.setShouldReportUnloggedExceptions(false);
        }
        return null; // the next handler answers
    }

    private static Duration atLeast(Duration time, Duration least) {
        return time.compareTo(least) < 0 ? least : time;
    }

    /**
     * Starts a server; gives its port.
     *
     * @throws IOException saying where it cannot listen, and why: the port is taken
     * @throws IllegalStateException if a route has declared no {@link RoutePermission}
     */
    public static int start(Server server) throws IOException {
        for (ServiceConfig route : server.serviceConfigs()) {
            if (RoutePermission.of(route).isEmpty()) {
                throw new IllegalStateException(
                        "route " + route.route().patternString() + " declares no access");
            }
        }
        try {
            server.start().join();
        } catch (CompletionException e) {
            throw new IOException(
                    "cannot listen at %s: %s"
                            .formatted(
                                    address(server.config().ports().getFirst().localAddress()),
                                    reason(Throwables.getRootCause(e))),
                    e.getCause());
        }
        return server.activePort().localAddress().getPort();
    }

    private static String address(InetSocketAddress address) {
        boolean everywhere = !address.isUnresolved() && address.getAddress().isAnyLocalAddress();
        return (everywhere ? "port " : address.getHostString() + ":") + address.getPort();
    }

    private static String reason(Throwable failure) {
        String message = failure.getMessage();
        if (message == null) {
            return failure.toString();
        }
        // Netty's native transports report: bind(..) failed with error(-98): Address already…
        int system = message.startsWith("bind(") ? message.indexOf("): ") + 3 : 0;
        return message.substring(system);
    }

    /** Stops servers, all at the same time; returns when they have. */
    public static void stop(List<Server> servers) {
        CompletableFuture.allOf(
                        servers.stream().map(Server::stop).toArray(CompletableFuture[]::new))
                .join();
    }

    /** The thread that accepts connections. By default it would stop only after two idle seconds. */
    private static EventLoopGroup acceptor(String name) {
        return EventLoopGroups.builder()
                .numThreads(1)
                .threadFactory(new DefaultThreadFactory(name))
                .gracefulShutdown(Duration.ZERO, Duration.ofSeconds(1))
                .build();
    }
}
