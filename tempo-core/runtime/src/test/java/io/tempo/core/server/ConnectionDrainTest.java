package io.tempo.core.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.client.BlockingWebClient;
import com.linecorp.armeria.client.ClientFactory;
import com.linecorp.armeria.client.WebClient;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.HttpService;
import com.linecorp.armeria.server.Server;

import io.tempo.core.testing.Eventually;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/** The routes answer with the client's port, which identifies its connection. */
final class ConnectionDrainTest {

    private final AuthGate gate = AuthGate.open(false);
    private final CompletableFuture<Void> slowQueryBegan = new CompletableFuture<>();
    private final CompletableFuture<Void> slowQueryMayEnd = new CompletableFuture<>();
    @AutoClose private Server server;

    /** Neither end closes a connection for being idle. */
    @AutoClose
    private final ClientFactory connections = ClientFactory.builder().idleTimeoutMillis(0).build();

    @BeforeEach
    void start() throws IOException {
        HttpService port = (ctx, _) -> HttpResponse.of("%d", ctx.remoteAddress().getPort());
        InetSocketAddress address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
        server =
                ServerDefaults.builder(address, ListenerTls.NONE, gate, Duration.ZERO)
                        .idleTimeoutMillis(0)
                        .service("/push", RoutePermission.WRITE.apply(port))
                        .service("/slow", RoutePermission.READ.apply((_, _) -> slowQuery()))
                        .service("/query", RoutePermission.READ.apply(port))
                        .service("/internal", RoutePermission.INTERNAL.apply(port))
                        .build();
        ServerDefaults.start(server);
    }

    private WebClient client(String protocol) {
        return WebClient.builder(protocol + "://127.0.0.1:" + server.activeLocalPort())
                .factory(connections)
                .build();
    }

    @ParameterizedTest
    @ValueSource(strings = {"h1c", "h2c"})
    void sendersAreAnsweredAndThenReconnectWhileComponentsStay(String protocol) {
        BlockingWebClient client = client(protocol).blocking();
        String connection = client.get("/push").contentUtf8();
        assertThat(client.get("/push").contentUtf8()).isEqualTo(connection);

        gate.drainConnections();

        assertThat(client.get("/internal").contentUtf8()).isEqualTo(connection);
        assertThat(client.get("/push").contentUtf8()).isEqualTo(connection);
        Eventually.until(
                "the client has a new connection",
                () -> !client.get("/internal").contentUtf8().equals(connection));
    }

    @ParameterizedTest
    @ValueSource(strings = {"h1c", "h2c"})
    void aConnectionThatIsIdleAfterAQueryIsClosed(String protocol) {
        client(protocol).blocking().get("/query");

        gate.drainConnections();

        Eventually.until("the connection is closed", () -> server.numConnections() == 0);
    }

    @ParameterizedTest
    @ValueSource(strings = {"h1c", "h2c"})
    void aRunningQueryIsAnsweredBeforeItsConnectionIsClosed(String protocol) {
        WebClient client = client(protocol);
        client.blocking().get("/query");
        var running = client.get("/slow").aggregate();
        slowQueryBegan.join();
        // With HTTP/2, this one shares the connection.
        client.blocking().get("/query");

        gate.drainConnections();
        slowQueryMayEnd.complete(null);

        assertThat(running.join().contentUtf8()).isEqualTo("done");
        Eventually.until("the connections are closed", () -> server.numConnections() == 0);
    }

    /** Outlasts the time for which a closing HTTP/2 connection still accepts requests. */
    private HttpResponse slowQuery() {
        slowQueryBegan.complete(null);
        return HttpResponse.of(
                slowQueryMayEnd.thenApplyAsync(
                        _ -> HttpResponse.of("done"),
                        CompletableFuture.delayedExecutor(300, TimeUnit.MILLISECONDS)));
    }
}
