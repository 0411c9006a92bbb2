package io.tempo.integration.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.handler.ssl.JdkSslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import io.tempo.app.process.TempoProcess;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.S3TestServer;
import io.tempo.core.testing.SharedBroker;
import io.tempo.core.testing.TestCertificates;
import io.tempo.integration.DistributedConfig;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

import javax.net.ssl.SSLContext;

/** Components all of whose listeners speak TLS, and only with clients that have a certificate. */
@Timeout(300)
@ResourceLock(SharedBroker.LOCK)
@FullSuite
final class ComponentTlsTest {

    private static final String SPAN =
            """
            {"resourceSpans": [{"scopeSpans": [{"spans": [{
              "traceId": "0af7651916cd43dd8448eb211c80319c", "spanId": "b7ad6b7169203331",
              "name": "secret", "startTimeUnixNano": "%1$d000000000",
              "endTimeUnixNano": "%1$d500000000"}]}]}]}
            """;

    @TempDir private Path folder;

    private TestCertificates.Pair server;
    private TestCertificates.Pair client;
    private DistributedConfig config;
    private final Map<String, TempoProcess> processes = new LinkedHashMap<>();

    @Test
    void aSpanIsSentAndFoundAndWhoHasNoCertificateIsRefused() throws Exception {
        server = TestCertificates.make(folder, "server", "dns:localhost");
        client = TestCertificates.make(folder, "client", "dns:client");
        S3TestServer s3 = S3TestServer.shared();
        try (HttpClient known = https(true);
                HttpClient unknown = https(false)) {
            String kafka = SharedBroker.get().address();
            config = new DistributedConfig(folder, kafka, s3, s3.newBucket());
            try {
                check(known, unknown);
            } finally {
                List.copyOf(processes.values()).reversed().forEach(TempoProcess::close);
            }
        }
    }

    private void check(HttpClient known, HttpClient unknown) throws Exception {
        for (String target : List.of("distributor", "live-store", "query-frontend")) {
            start(target);
        }
        config.frontend("localhost:" + processes.get("query-frontend").grpcPort());
        start("querier");
        for (TempoProcess process : processes.values()) {
            await(known, get(process.httpPort(), "/ready"), "");
        }
        TempoProcess distributor = processes.get("distributor");
        HttpRequest span =
                HttpRequest.newBuilder(uri(distributor.otlpHttpPort(), "/v1/traces"))
                        .header("Content-Type", "application/json")
                        .POST(
                                HttpRequest.BodyPublishers.ofString(
                                        SPAN.formatted(Instant.now().getEpochSecond())))
                        .build();
        assertThat(send(known, span).statusCode()).isEqualTo(200);
        int api = processes.get("query-frontend").httpPort();
        await(
                known,
                get(api, "/api/search?q=%7Bname%3D%22secret%22%7D"),
                "af7651916cd43dd8448eb211");

        for (int port : ports()) {
            assertThatThrownBy(() -> send(unknown, get(port, "/ready")))
                    .as("port " + port)
                    .isInstanceOf(IOException.class);
        }
    }

    /** Of all listeners. */
    private List<Integer> ports() {
        List<Integer> ports = new ArrayList<>();
        for (TempoProcess process : processes.values()) {
            ports.add(process.httpPort());
            ports.add(process.grpcPort());
        }
        ports.add(processes.get("distributor").otlpHttpPort());
        ports.add(processes.get("distributor").otlpGrpcPort());
        return ports;
    }

    private void start(String target) throws Exception {
        String listener =
                ("{cert_file: %s, key_file: %s, client_auth_type: RequireAndVerifyClientCert,"
                                + " client_ca_file: %s}")
                        .formatted(server.certificate(), server.key(), client.certificate());
        String receiver =
                "          tls: {cert_file: %s, key_file: %s, client_ca_file: %s}"
                        .formatted(server.certificate(), server.key(), client.certificate());
        String asking =
                "grpc_client_config: {tls_enabled: true, tls_ca_path: %s, tls_cert_path: %s, tls_key_path: %s}"
                        .formatted(server.certificate(), client.certificate(), client.key());
        processes.put(
                target,
                TempoProcess.start(
                        config.load(
                                target,
                                "server:\n  http_tls_config: "
                                        + listener
                                        + "\n  grpc_tls_config: "
                                        + listener,
                                "        grpc:\n" + receiver,
                                "        http:\n" + receiver,
                                "  frontend_worker:\n    " + asking,
                                "live_store_client:\n  " + asking)));
    }

    private HttpClient https(boolean withCertificate) throws IOException {
        SslContextBuilder builder =
                SslContextBuilder.forClient()
                        .sslProvider(SslProvider.JDK)
                        .trustManager(server.certificate().toFile());
        if (withCertificate) {
            builder.keyManager(client.certificate().toFile(), client.key().toFile());
        }
        SSLContext context = ((JdkSslContext) builder.build()).context();
        return HttpClient.newBuilder().sslContext(context).build();
    }

    private static URI uri(int port, String path) {
        return URI.create("https://localhost:" + port + path);
    }

    private static HttpRequest get(int port, String path) {
        return HttpRequest.newBuilder(uri(port, path)).build();
    }

    private static HttpResponse<String> send(HttpClient http, HttpRequest request)
            throws IOException, InterruptedException {
        return http.send(request, HttpResponse.BodyHandlers.ofString());
    }

    private static void await(HttpClient http, HttpRequest request, String text) {
        Eventually.passes(
                request.uri() + " answers as it should",
                () -> {
                    HttpResponse<String> answer = send(http, request);
                    assertThat(answer.body()).contains(text);
                    assertThat(answer.statusCode()).isEqualTo(200);
                });
    }
}
