package io.tempo.core.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import com.linecorp.armeria.client.WebClient;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.Server;

import io.netty.util.NetUtil;
import io.tempo.core.testing.FixedPorts;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;

/** A listener on localhost has both loopback addresses, and no other. */
class LocalhostTest {

    private static final InetAddress IPV6 = InetAddress.ofLiteral("::1");

    @BeforeEach
    void needsIpv6() throws IOException {
        assumeThat(NetworkInterface.getByInetAddress(IPV6)).as("an interface with ::1").isNotNull();
    }

    @ParameterizedTest
    @CsvSource({"localhost, 2", "127.0.0.1, 1"})
    void onlyLocalhostIsBoundTwice(String host, int addresses) throws IOException {
        int port = FixedPorts.next();
        Server server = server(host, port);
        try {
            assertThat(ServerDefaults.start(server)).isEqualTo(port);
            assertThat(server.activePorts().keySet())
                    .hasSize(addresses)
                    .allMatch(one -> one.getAddress().isLoopbackAddress());
            for (InetSocketAddress bound : server.activePorts().keySet()) {
                String uri =
                        "http://"
                                + NetUtil.toSocketAddressString(
                                        bound.getAddress().getHostAddress(), port);
                assertThat(WebClient.of(uri).blocking().get("/").contentUtf8()).isEqualTo("ok");
            }
        } finally {
            ServerDefaults.stop(List.of(server));
        }
    }

    @Test
    void aPortThatIsTakenOnlyAtTheSecondAddressDoesNotStopTheStart() throws IOException {
        try (ServerSocket taken = new ServerSocket(0, 1, IPV6)) {
            assertThat(server("localhost", taken.getLocalPort()).config().ports()).hasSize(1);
        }
    }

    private static Server server(String host, int port) {
        return ServerDefaults.builder(
                        ListenAddress.of(host, port),
                        ListenerTls.NONE,
                        AuthGate.open(false),
                        Duration.ZERO)
                .service("/", RoutePermission.OPEN.apply((_, _) -> HttpResponse.of("ok")))
                .build();
    }
}
