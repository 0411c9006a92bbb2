package io.tempo.app;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.server.Server;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;

/** {@code tempo -health}. */
@Isolated("takes System.err")
final class HealthProbeTest {

    private static final InetSocketAddress FREE_PORT =
            new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0);

    private static Outcome probe(String url) {
        PrintStream standardError = System.err;
        ByteArrayOutputStream said = new ByteArrayOutputStream();
        System.setErr(new PrintStream(said, true, UTF_8));
        try {
            Outcome outcome = Outcome.of("-health", "-health.url=" + url);
            return new Outcome(outcome.code(), outcome.out(), said.toString(UTF_8));
        } finally {
            System.setErr(standardError);
        }
    }

    private static void assertFails(String url, String reason) {
        Outcome outcome = probe(url);
        assertThat(outcome.code()).isEqualTo(1);
        assertThat(outcome.err()).contains(url + " " + reason);
    }

    @Test
    void succeedsOnlyIfTheServerIsReady() {
        try (Server server =
                Server.builder()
                        .http(FREE_PORT)
                        .service("/ready", (_, _) -> HttpResponse.of("ready"))
                        .service(
                                "/starting",
                                (_, _) ->
                                        HttpResponse.of(
                                                HttpStatus.SERVICE_UNAVAILABLE,
                                                MediaType.PLAIN_TEXT,
                                                "replaying\n"))
                        .build()) {
            server.start().join();
            String url = "http://127.0.0.1:" + server.activeLocalPort();
            assertThat(probe(url + "/ready").code()).isZero();
            assertFails(url + "/starting", "answered 503: replaying");
        }
    }

    @Test
    void saysWhyAServerIsUnreachable() throws IOException {
        // Holds a port on which nothing listens.
        try (Socket closed = new Socket()) {
            closed.bind(FREE_PORT);
            String address = "127.0.0.1:" + closed.getLocalPort() + "/ready";
            assertFails("http://" + address, "is unreachable: ");
            assertFails(address, "is unreachable: ");
        }
    }
}
