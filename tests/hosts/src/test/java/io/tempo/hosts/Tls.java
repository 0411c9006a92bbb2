package io.tempo.hosts;

import io.tempo.core.testing.TestCertificates;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import java.util.Optional;

/**
 * Mutual TLS between the components and with Kafka, and TLS to the bucket. All hosts share one
 * self-signed certificate.
 *
 * @param folder has the certificate's files; empty without TLS
 */
record Tls(Optional<Path> folder) {

    static final Tls NONE = new Tls(Optional.empty());

    private static final String TEMPO =
            """
            server:
              grpc_tls_config: {cert_file: /tls/all.crt, key_file: /tls/all.key,
                client_auth_type: RequireAndVerifyClientCert, client_ca_file: /tls/all.crt}
            querier: {frontend_worker: {grpc_client_config: {%1$s, tls_server_name: tempo}}}
            live_store_client: {grpc_client_config: {%1$s, tls_server_name: tempo}}
            backend_scheduler_client: {grpc_client_config: {%1$s, tls_server_name: tempo}}
            ingest: {kafka: {%1$s}}
            storage: {trace: {s3: {tls_ca_path: /tls/all.crt}}}
            """
                    .formatted(
                            "tls_enabled: true, tls_ca_path: /tls/all.crt,"
                                    + " tls_cert_path: /tls/all.crt, tls_key_path: /tls/all.key");

    static Tls create(Network network) throws IOException {
        Path folder = network.volume("tls");
        TestCertificates.make(
                folder, "all", "dns:tempo,dns:minio,dns:kafka-1,dns:kafka-2,dns:kafka-3");
        try (DirectoryStream<Path> files = Files.newDirectoryStream(folder)) {
            for (Path file : files) {
                Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rw-r--r--"));
            }
        }
        return new Tls(Optional.of(folder));
    }

    boolean isEnabled() {
        return folder.isPresent();
    }

    Container mountIn(Container container) {
        folder.ifPresent(files -> container.mount("/tls", files));
        return container;
    }

    /** The keys to add to Tempo's configuration. */
    String yaml() {
        return isEnabled() ? TEMPO : "{}";
    }

    Map<String, String> brokerSettings() {
        return isEnabled()
                ? Map.of(
                        "ssl.keystore.type", "PKCS12",
                        "ssl.keystore.location", "/tls/all.p12",
                        "ssl.keystore.password", TestCertificates.PASSWORD,
                        "ssl.truststore.type", "PEM",
                        "ssl.truststore.location", "/tls/all.crt",
                        "ssl.client.auth", "required")
                : Map.of();
    }

    String s3Settings(int port) {
        return isEnabled()
                ? """
                s3proxy.secure-endpoint=https://0.0.0.0:%d
                s3proxy.keystore-path=/tls/all.p12
                s3proxy.keystore-password=%s
                """
                        .formatted(port, TestCertificates.PASSWORD)
                : "";
    }
}
