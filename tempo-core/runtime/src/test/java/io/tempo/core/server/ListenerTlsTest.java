package io.tempo.core.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import static java.nio.file.StandardCopyOption.REPLACE_EXISTING;

import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.Server;

import io.tempo.core.config.ClientTlsConfig;
import io.tempo.core.config.ListenerTlsConfig;
import io.tempo.core.config.schema.Secret;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.TestCertificates;
import io.tempo.core.tls.ClientTls;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

import javax.net.ssl.HttpsURLConnection;

class ListenerTlsTest {

    @TempDir private static Path folder;
    private static TestCertificates.Pair old;
    private static TestCertificates.Pair renewed;

    private final AuthGate gate = AuthGate.open(false);

    @BeforeAll
    static void makeCertificates() {
        old = TestCertificates.make(folder, "old", "ip:127.0.0.1");
        renewed = TestCertificates.make(folder, "renewed", "ip:127.0.0.1");
    }

    private Server start(Path certificate, Path key, Object authorities, String clientAuth)
            throws IOException {
        ListenerTlsConfig config =
                new ListenerTlsConfig(
                        "",
                        new Secret(""),
                        "",
                        certificate.toString(),
                        key.toString(),
                        authorities.toString(),
                        clientAuth);
        Server server =
                ServerDefaults.builder(
                                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                                ListenerTls.of("tls", config, List.of(), ""),
                                gate,
                                Duration.ZERO)
                        .service("/", RoutePermission.OPEN.apply((_, _) -> HttpResponse.of(200)))
                        .build();
        ServerDefaults.start(server);
        return server;
    }

    /** Both sides show this certificate, and the client trusts only it. */
    private static int status(Server server, TestCertificates.Pair pair) throws IOException {
        return status(server, pair, pair);
    }

    private static int status(
            Server server, TestCertificates.Pair trusted, TestCertificates.Pair shown)
            throws IOException {
        ClientTlsConfig config =
                new ClientTlsConfig(
                        shown.certificate().toString(),
                        shown.key().toString(),
                        trusted.certificate().toString(),
                        "",
                        false,
                        List.of(),
                        "");
        URI url = URI.create("https://127.0.0.1:" + server.activeLocalPort() + "/");
        HttpsURLConnection connection = (HttpsURLConnection) url.toURL().openConnection();
        connection.setSSLSocketFactory(ClientTls.of("test", config).context().getSocketFactory());
        return connection.getResponseCode();
    }

    @Test
    void withoutAuthoritiesAnyCertificateOfAClientWillDo() throws IOException {
        try (Server server = start(old.certificate(), old.key(), "", "RequireAnyClientCert")) {
            assertThat(status(server, old, renewed)).isEqualTo(200);
        }
    }

    @Test
    void aConnectionWithoutAHandshakeDoesNotDelayTheStop() throws Exception {
        ListenerTlsConfig config =
                new ListenerTlsConfig(
                        "",
                        new Secret(""),
                        "",
                        old.certificate().toString(),
                        old.key().toString(),
                        "",
                        "");
        CompletableFuture<Void> accepted = new CompletableFuture<>();
        Server server =
                ServerDefaults.builder(
                                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0),
                                ListenerTls.of("tls", config, List.of(), ""),
                                gate,
                                Duration.ofDays(1))
                        .idleTimeoutMillis(0)
                        .childChannelPipelineCustomizer(_ -> accepted.complete(null))
                        .service("/", RoutePermission.OPEN.apply((_, _) -> HttpResponse.of(200)))
                        .build();
        try (Socket silent =
                new Socket(InetAddress.getLoopbackAddress(), ServerDefaults.start(server))) {
            accepted.join();

            Eventually.until("the server has stopped", server.stop()::isDone);

            assertThat(silent.getInputStream().read()).isEqualTo(-1);
        }
    }

    @Test
    void renewedFilesAreUsedOnceKeyAndCertificateMatch() throws Exception {
        Path certificate = Files.copy(old.certificate(), folder.resolve("tls.crt"));
        Path key = Files.copy(old.key(), folder.resolve("tls.key"));
        try (Server server = start(certificate, key, certificate, "RequireAndVerifyClientCert")) {
            assertThat(status(server, old)).isEqualTo(200);
            assertThatThrownBy(() -> status(server, old, renewed)).isInstanceOf(IOException.class);

            Files.copy(renewed.certificate(), certificate, REPLACE_EXISTING);
            Eventually.until(
                    "the certificate without its key is refused",
                    () ->
                            gate.metrics()
                                            .get("tempo_periodic_task_failures_total")
                                            .counter()
                                            .count()
                                    > 0);
            assertThat(status(server, old)).isEqualTo(200);

            Files.copy(renewed.key(), key, REPLACE_EXISTING);
            Eventually.passes(
                    "the new pair is in use",
                    () -> assertThatCode(() -> status(server, renewed)).doesNotThrowAnyException());
            assertThat(status(server, renewed)).isEqualTo(200);
            assertThatThrownBy(() -> status(server, renewed, old)).isInstanceOf(IOException.class);
        }
    }
}
