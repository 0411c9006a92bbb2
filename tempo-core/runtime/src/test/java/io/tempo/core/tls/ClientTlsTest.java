package io.tempo.core.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tempo.core.config.ClientTlsConfig;
import io.tempo.core.testing.TestCertificates;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.List;

import javax.net.ssl.X509KeyManager;

class ClientTlsTest {

    @TempDir private Path folder;

    private static ClientTlsConfig files(Object cert, Object key, Object ca, boolean skipVerify) {
        return new ClientTlsConfig(
                cert.toString(), key.toString(), ca.toString(), "", skipVerify, List.of(), "");
    }

    private static void assertRefused(ClientTlsConfig tls, String message) {
        assertThatThrownBy(() -> ClientTls.of("ingest.kafka", tls))
                .isInstanceOf(IOException.class)
                .hasMessage(message);
    }

    @Test
    void aFileThatCannotBeReadIsNamedWithItsKeyAndTheReason() throws IOException {
        Path there = Files.writeString(folder.resolve("there.pem"), "");
        Path absent = folder.resolve("absent.pem");
        assertRefused(
                files(absent, there, "", false),
                "ingest.kafka.tls_cert_path: " + absent + ": there is no such file or folder");
        assertRefused(
                files(there, absent, "", false),
                "ingest.kafka.tls_key_path: " + absent + ": there is no such file or folder");
        assertRefused(
                files("", "", folder, false),
                "ingest.kafka.tls_ca_path: " + folder + " is a folder, expected a file");
        assertThatThrownBy(() -> ClientTls.of("ingest.kafka", files("", "", "a\0b", false)))
                .isInstanceOf(IOException.class)
                .hasMessageStartingWith("ingest.kafka.tls_ca_path: ");
    }

    @Test
    void aCertificateNeedsItsKey() throws IOException {
        Path there = Files.writeString(folder.resolve("there.pem"), "");
        String message =
                "ingest.kafka: tls_cert_path and tls_key_path must both be set, but only one is";
        assertRefused(files(there, "", "", false), message);
        assertRefused(files("", there, "", false), message);
    }

    @Test
    void whatNobodyReadsMayBeMissing() throws IOException {
        assertThat(ClientTls.of("x", files("", "", folder.resolve("absent"), true)).authorities())
                .isEmpty();
        assertThat(ClientTls.of("x", files("", "", "", false))).isEqualTo(ClientTls.DEFAULT);
    }

    @Test
    void theKeyMustBelongToTheCertificateAndMayShareItsFile() throws IOException {
        TestCertificates.Pair own = TestCertificates.make(folder, "own", "dns:own.test");
        Path other = TestCertificates.make(folder, "other", "dns:other.test").key();
        assertRefused(
                files(own.certificate(), other, "", false),
                "ingest.kafka.tls_key_path %s is not the key of ingest.kafka.tls_cert_path %s"
                        .formatted(other, own.certificate()));

        Path both =
                Files.writeString(
                        folder.resolve("both.pem"),
                        "Bag Attributes\n"
                                + Files.readString(own.key())
                                + Files.readString(own.certificate()));
        ClientTls tls = ClientTls.of("x", files(both, both, both, false));
        assertThat(chainOf(tls)).hasSize(1).isEqualTo(authoritiesOf(tls));
    }

    @Test
    void renewedFilesAreUsedOnceTheCertificateAndItsKeyMatch() throws IOException {
        TestCertificates.Pair own = TestCertificates.make(folder, "own", "dns:own.test");
        TestCertificates.Pair renewed = TestCertificates.make(folder, "renewed", "dns:own.test");
        ClientTls tls =
                ClientTls.of("x", files(own.certificate(), own.key(), own.certificate(), false));

        Files.writeString(own.certificate(), "-----BEGIN CERT");
        assertThat(subject(chainOf(tls))).isEqualTo("CN=own");
        assertThat(subject(authoritiesOf(tls))).isEqualTo("CN=own");

        Files.write(own.certificate(), Files.readAllBytes(renewed.certificate()));
        assertThat(subject(chainOf(tls))).isEqualTo("CN=own");
        assertThat(subject(authoritiesOf(tls))).isEqualTo("CN=renewed");

        Files.write(own.key(), Files.readAllBytes(renewed.key()));
        assertThat(subject(chainOf(tls))).isEqualTo("CN=renewed");
    }

    private static X509Certificate[] chainOf(ClientTls tls) {
        X509KeyManager keys = tls.identity().orElseThrow();
        return keys.getCertificateChain(keys.chooseClientAlias(new String[] {"EC"}, null, null));
    }

    private static X509Certificate[] authoritiesOf(ClientTls tls) {
        return tls.authorities().orElseThrow().getAcceptedIssuers();
    }

    private static String subject(X509Certificate[] certificates) {
        return certificates[0].getSubjectX500Principal().getName();
    }
}
