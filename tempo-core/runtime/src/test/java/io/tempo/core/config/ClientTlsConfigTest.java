package io.tempo.core.config;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

class ClientTlsConfigTest {

    @TempDir private Path folder;

    private static ClientTlsConfig files(Object cert, Object key, Object ca, boolean skipVerify) {
        return new ClientTlsConfig(
                cert.toString(), key.toString(), ca.toString(), "", skipVerify, List.of(), "");
    }

    private static void assertRefused(ClientTlsConfig tls, String message) {
        assertThatThrownBy(() -> tls.checkFiles("ingest.kafka"))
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
        assertThatThrownBy(() -> files("", "", "a\0b", false).checkFiles("ingest.kafka"))
                .isInstanceOf(IOException.class)
                .hasMessageStartingWith("ingest.kafka.tls_ca_path: ");
        assertThatCode(() -> files(there, there, there, false).checkFiles("ingest.kafka"))
                .doesNotThrowAnyException();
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
    void whatNobodyReadsMayBeMissing() {
        assertThatCode(() -> files("", "", folder.resolve("absent"), true).checkFiles("x"))
                .doesNotThrowAnyException();
        assertThatCode(() -> files("", "", "", false).checkFiles("x")).doesNotThrowAnyException();
    }
}
