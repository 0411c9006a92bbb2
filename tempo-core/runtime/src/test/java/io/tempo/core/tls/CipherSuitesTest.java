package io.tempo.core.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.linecorp.armeria.client.ClientFactory;
import com.linecorp.armeria.client.ClientFactoryBuilder;
import com.linecorp.armeria.client.WebClient;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.server.Server;

import io.tempo.core.config.ClientTlsConfig;
import io.tempo.core.config.ListenerTlsConfig;
import io.tempo.core.config.schema.Secret;
import io.tempo.core.server.AuthGate;
import io.tempo.core.server.ListenerTls;
import io.tempo.core.server.RoutePermission;
import io.tempo.core.server.ServerDefaults;
import io.tempo.core.testing.TestCertificates;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

import javax.net.ssl.SSLSocket;

/** Lists of cipher suites as Go's users write them. The certificate has an ECDSA key. */
final class CipherSuitesTest {

    private static final String AES_128 = "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256";
    private static final String AES_256 = "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384";
    private static final String CBC = "TLS_ECDHE_ECDSA_WITH_AES_128_CBC_SHA";
    private static final String RSA = "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256";
    private static final String DISABLED = "TLS_RSA_WITH_AES_128_GCM_SHA256";
    private static final String TLS_13 = "TLS_AES_128_GCM_SHA256";

    @TempDir private static Path folder;
    private static TestCertificates.Pair pair;

    @BeforeAll
    static void makeCertificate() {
        pair = TestCertificates.make(folder, "test", "ip:127.0.0.1");
    }

    /** The last column is the suite of a client of TLS 1.2, and empty if it is refused. */
    @ParameterizedTest
    @CsvSource({
        AES_128 + ", ''," + AES_128,
        AES_256 + ", ''," + AES_256,
        CBC + ", ''," + CBC,
        CBC + " " + RSA + " " + AES_256 + ", ''," + AES_256,
        RSA + " " + AES_128 + ", ''," + AES_128,
        DISABLED + " " + AES_256 + ", ''," + AES_256,
        RSA + ", '',",
        TLS_13 + ", '',",
        RSA + " " + AES_128 + ", VersionTLS13,",
    })
    void aListRestrictsTls12AndLeavesTls13On(String list, String minVersion, String ofTls12)
            throws IOException {
        List<String> suites = List.of(list.split(" ", -1));
        ClientFactoryBuilder clients = ClientFactory.builder();
        client(suites, minVersion).applyTo(clients);
        try (Server server = start(listener(suites, minVersion));
                ClientFactory factory = clients.build()) {
            WebClient sameList =
                    WebClient.builder("h2://127.0.0.1:" + server.activeLocalPort())
                            .factory(factory)
                            .build();
            assertThat(sameList.blocking().get("/").contentUtf8()).isEqualTo("TLSv1.3");

            if (ofTls12 == null) {
                assertThatThrownBy(() -> suiteOfTls12(server)).isInstanceOf(IOException.class);
            } else {
                assertThat(suiteOfTls12(server)).isEqualTo(ofTls12);
            }
        }
    }

    @Test
    void aListThatCannotWorkIsRefusedWithItsKey() {
        assertThatThrownBy(() -> listener(List.of(AES_128, "TLS_RSA_WITH_TYPO"), ""))
                .hasMessage(
                        "internal_server.tls_cipher_suites: unknown cipher suite"
                                + " TLS_RSA_WITH_TYPO");
        assertThatThrownBy(() -> listener(List.of(DISABLED), ""))
                .hasMessageStartingWith(
                        "internal_server.tls_cipher_suites has only suites that Java disables");
    }

    private static String suiteOfTls12(Server server) throws IOException {
        try (SSLSocket socket =
                (SSLSocket)
                        client(List.of(), "")
                                .context()
                                .getSocketFactory()
                                .createSocket(
                                        InetAddress.getLoopbackAddress(),
                                        server.activeLocalPort())) {
            socket.setEnabledProtocols(new String[] {"TLSv1.2"});
            socket.startHandshake();
            return socket.getSession().getCipherSuite();
        }
    }

    private static ClientTls client(List<String> suites, String minVersion) throws IOException {
        String authority = pair.certificate().toString();
        return ClientTls.of(
                "client", new ClientTlsConfig("", "", authority, "", false, suites, minVersion));
    }

    private static ListenerTls listener(List<String> suites, String minVersion) throws IOException {
        String certificate = pair.certificate().toString();
        return ListenerTls.of(
                "internal_server.http_tls_config",
                new ListenerTlsConfig(
                        "", new Secret(""), "", certificate, pair.key().toString(), "", ""),
                suites,
                minVersion);
    }

    private static Server start(ListenerTls tls) throws IOException {
        InetSocketAddress address = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
        Server server =
                ServerDefaults.builder(address, tls, AuthGate.open(false), Duration.ZERO)
                        .service(
                                "/",
                                RoutePermission.OPEN.apply((ctx, _) ->
                                        HttpResponse.of(ctx.sslSession().getProtocol())))
                        .build();
        ServerDefaults.start(server);
        return server;
    }
}
