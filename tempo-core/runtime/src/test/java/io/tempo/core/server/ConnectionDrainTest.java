package io.tempo.core.server;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.client.BlockingWebClient;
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

/** The routes answer with the client's port, which identifies its connection. */
final class ConnectionDrainTest {

    private final Gate gate = Gate.open(false);
    @AutoClose private Server server;

    @BeforeEach
    void start() throws IOException {
        HttpService port = (ctx, _) -> HttpResponse.of("%d", ctx.remoteAddress().getPort());
        InetSocketAddress address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
        server =
                Servers.builder(address, ListenerTls.NONE, gate, Duration.ZERO)
                        .service("/query", Access.READ.apply(port))
                        .service("/internal", Access.INTERNAL.apply(port))
                        .build();
        Servers.start(server);
    }

    @ParameterizedTest
    @ValueSource(strings = {"h1c", "h2c"})
    void clientsAreAnsweredAndThenReconnectWhileComponentsStay(String protocol) {
        BlockingWebClient client =
                BlockingWebClient.of(protocol + "://127.0.0.1:" + server.activeLocalPort());
        String connection = client.get("/query").contentUtf8();
        assertThat(client.get("/query").contentUtf8()).isEqualTo(connection);

        gate.drainConnections();

        assertThat(client.get("/internal").contentUtf8()).isEqualTo(connection);
        assertThat(client.get("/query").contentUtf8()).isEqualTo(connection);
        Eventually.until(
                "the client has a new connection",
                () -> !client.get("/internal").contentUtf8().equals(connection));
    }
}
