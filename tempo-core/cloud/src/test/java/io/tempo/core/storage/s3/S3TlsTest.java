package io.tempo.core.storage.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.testing.S3Faults;
import io.tempo.core.testing.S3TestServer;
import io.tempo.core.testing.TestCertificates;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;

import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLServerSocket;
import javax.net.ssl.TrustManagerFactory;

/** TLS in front of the test server, with a certificate for another name that nobody else knows. */
@Tag("slow")
class S3TlsTest {

    @TempDir private static Path folder;
    private static KeyStore keys;

    private S3Faults server;
    private SSLServerSocket socket;
    private String bucket;

    @BeforeAll
    static void makeCertificate() {
        keys = TestCertificates.make(folder, "test", "dns:bucket.test").keys();
    }

    @BeforeEach
    void start() throws Exception {
        KeyManagerFactory own = KeyManagerFactory.getInstance("PKIX");
        own.init(keys, TestCertificates.PASSWORD.toCharArray());
        KeyStore trusted = KeyStore.getInstance("PKCS12");
        trusted.load(null, null);
        trusted.setCertificateEntry("client", keys.getCertificate("test"));
        TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
        trust.init(trusted);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(own.getKeyManagers(), trust.getTrustManagers(), null);
        socket =
                (SSLServerSocket)
                        context.getServerSocketFactory()
                                .createServerSocket(0, 50, InetAddress.getLoopbackAddress());
        bucket = S3TestServer.shared().newBucket();
        server = new S3Faults(S3TestServer.shared().port(), socket);
    }

    @AfterEach
    void stop() throws IOException {
        server.close();
    }

    private void use(String... tls) throws IOException {
        String yaml =
                S3TestServer.yaml(
                                server.port(),
                                bucket,
                                "retry_max_attempts: 3",
                                String.join(", ", tls))
                        .replace("insecure: true", "insecure: false");
        try (S3ObjectStore store =
                S3ObjectStore.open(
                        "storage.trace.s3", TestBucket.config(yaml), new SimpleMeterRegistry())) {
            store.put("t/x", new byte[10]);
            assertThat(store.get("t/x")).hasSize(10);
        }
    }

    private static String file(String key, String name) {
        return key + ": " + folder.resolve(name);
    }

    @Test
    void aCertificateIsTrustedByItsAuthorityAndName() throws IOException {
        use(file("tls_ca_path", "test.crt"), "tls_server_name: bucket.test");
        use(
                file("tls_ca_path", "test.crt"),
                "tls_server_name: bucket.test",
                "tls_min_version: VersionTLS13",
                "tls_cipher_suites: TLS_AES_128_GCM_SHA256");
    }

    @Test
    void anUnknownAuthorityOrNameIsRefused() {
        assertThatThrownBy(this::use)
                .isInstanceOf(IOException.class)
                .hasMessageContaining("cannot list s3://" + bucket);
        assertThatThrownBy(() -> use(file("tls_ca_path", "test.crt")))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("localhost");
    }

    @Test
    void nothingIsCheckedWhereThatIsWanted() throws IOException {
        use("tls_insecure_skip_verify: true");
    }

    @Test
    void aClientCertificateIsShown() throws IOException {
        socket.setNeedClientAuth(true);
        use(
                "tls_insecure_skip_verify: true",
                file("tls_cert_path", "test.crt"),
                file("tls_key_path", "test.key"));
        assertThatThrownBy(() -> use("tls_insecure_skip_verify: true"))
                .isInstanceOf(IOException.class);
    }

    @Test
    void refusesFilesAndSuitesThatAreNone() throws IOException {
        Files.writeString(folder.resolve("junk.pem"), "junk");
        assertThatThrownBy(() -> use(file("tls_ca_path", "missing.pem")))
                .hasMessageStartingWith("storage.trace.s3.tls_ca_path: ")
                .hasMessageEndingWith("missing.pem: there is no such file or folder");
        assertThatThrownBy(() -> use(file("tls_ca_path", "junk.pem")))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("storage.trace.s3.tls_ca_path")
                .hasMessageContaining("junk.pem");
        assertThatThrownBy(
                        () ->
                                use(
                                        file("tls_cert_path", "test.crt"),
                                        file("tls_key_path", "junk.pem")))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("junk.pem");
        assertThatThrownBy(() -> use(file("tls_cert_path", "test.crt")))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("must both be set");
        assertThatThrownBy(() -> use("tls_cipher_suites: NO_SUCH_SUITE"))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("NO_SUCH_SUITE");
    }
}
