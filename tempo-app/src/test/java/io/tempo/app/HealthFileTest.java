package io.tempo.app;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.app.config.ServerConfigLoader;
import io.tempo.app.process.TempoProcess;
import io.tempo.core.config.loader.LoadedConfig;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.TestCertificates;
import io.tempo.launcher.ImageJvmOptions;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

import java.io.File;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.util.Optional;

/** The image's health check finds the server of its container. */
@Isolated("sets a system property")
final class HealthFileTest {

    @TempDir private Path folder;

    @BeforeEach
    void imitateTheImage() {
        System.setProperty(
                ImageJvmOptions.HEALTH_FOLDERS,
                folder.resolve("missing") + File.pathSeparator + folder);
    }

    @AfterEach
    void leaveTheImage() {
        System.clearProperty(ImageJvmOptions.HEALTH_FOLDERS);
    }

    private TempoProcess start(String serverKeys, String more) throws Exception {
        String yaml =
                """
                server: {http_listen_address: 127.0.0.1, http_listen_port: 0, grpc_listen_address: localhost, grpc_listen_port: 0, %2$s}
                distributor: {receivers: {otlp: {protocols: {grpc: {endpoint: "localhost:0"}}}}}
                storage: {trace: {backend: local, local: {path: '%1$s/traces'}}}
                live_store: {wal: {path: '%1$s/recent'}}
                %3$s
                """
                        .formatted(folder, serverKeys, more);
        LoadedConfig loaded = ServerConfigLoader.loadYaml("tempo.yaml", yaml);
        TempoProcess process = TempoProcess.start(loaded);
        HealthFile.ofImage().orElseThrow().write(HealthTarget.of(loaded.config(), process));
        return process;
    }

    private static void awaitHealthy() {
        Eventually.passes("healthy", () -> assertThat(Outcome.of("-health").code()).isZero());
    }

    private String mutualTls(Path clientCa) {
        var own = TestCertificates.make(folder, "own", "dns:tempo.test");
        return "http_tls_config: {cert_file: '%s', key_file: '%s', client_auth_type: RequireAndVerifyClientCert, client_ca_file: '%s'}"
                .formatted(own.certificate(), own.key(), clientCa);
    }

    @Test
    void findsAnyPortButAGivenUrlWins() throws Exception {
        try (TempoProcess tempo = start("", "http_api_prefix: /tempo")) {
            awaitHealthy();
            String missing = "http://127.0.0.1:" + tempo.httpPort() + "/tempo/api/missing";
            assertThat(Outcome.of("-health", "-health.url=" + missing).code()).isOne();
        }
        assertThat(Outcome.of("-health").code()).isOne();
    }

    @Test
    @FullSuite
    void presentsTheServersCertificateAndVerifiesOnlyAGivenUrl() throws Exception {
        try (TempoProcess tempo = start(mutualTls(folder.resolve("own.crt")), "")) {
            awaitHealthy();
            String same = "https://127.0.0.1:" + tempo.httpPort() + "/ready";
            assertThat(HealthProbe.run(Optional.of(same))).isOne();
        }
    }

    @Test
    @FullSuite
    void asksTheInternalServerIfClientsNeedACertificate() throws Exception {
        Path clientCa = TestCertificates.make(folder, "clients", "dns:clients.test").certificate();
        String tls = mutualTls(clientCa);
        int port;
        try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            port = free.getLocalPort();
        }
        String internal =
                """
                internal_server:
                  enable: true
                  http_listen_address: 127.0.0.1
                  http_listen_port: %d
                """
                        .formatted(port);
        try (var _ = start(tls, internal)) {
            awaitHealthy();
        }
    }

    @Test
    void thereIsNoFileOutsideTheImage() {
        leaveTheImage();
        assertThat(HealthFile.ofImage()).isEmpty();
    }
}
