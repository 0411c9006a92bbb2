package io.tempo.app;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.app.config.ServerConfigLoader;
import io.tempo.app.process.TempoProcess;
import io.tempo.core.config.loader.LoadedConfig;
import io.tempo.core.testing.FixedPorts;
import io.tempo.core.testing.FullSuite;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/** Keys of {@code server} and {@code internal_server} on a running process. */
@Timeout(300)
@FullSuite
final class ListenerKeysTest {

    /** The preface of an HTTP/2 connection and empty settings. */
    private static final String HTTP2 = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0";

    /** The header of a PING frame. */
    private static final String PING = "\0\0\10\6\0\0\0\0\0";

    @TempDir private static Path folder;
    @AutoClose private static TempoProcess tempo;
    private static int internalPort;

    @BeforeAll
    static void start() throws Exception {
        internalPort = FixedPorts.next();
        String yaml =
                """
                server: {http_listen_address: localhost, http_listen_port: 0,
                  grpc_listen_address: localhost, grpc_listen_port: 0,
                  http_server_read_timeout: 1s, http_server_write_timeout: 1h,
                  grpc_server_keepalive_time: 1s, grpc_server_keepalive_timeout: 10s}
                internal_server: {enable: true, http_listen_address: localhost, http_listen_port: %2$d}
                distributor: {receivers: {otlp: {protocols: {http: {endpoint: "localhost:0"}}}}}
                live_store: {wal: {path: "%1$s/live"}}
                storage: {trace: {backend: local, local: {path: "%1$s/blocks"}}}
                """
                        .formatted(folder, internalPort);
        LoadedConfig loaded = ServerConfigLoader.loadYaml("test.yaml", yaml);
        assertThat(loaded.warnings()).isEmpty();
        tempo = TempoProcess.start(loaded);
    }

    /** Sends bytes, and reads until the server closes the connection. */
    private static String exchange(int port, String request) throws IOException {
        try (Socket socket = new Socket("localhost", port)) {
            socket.setSoTimeout(60_000);
            socket.getOutputStream().write(request.getBytes(StandardCharsets.ISO_8859_1));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.ISO_8859_1);
        }
    }

    private static String request(String line, String rest) {
        return line + " HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n" + rest;
    }

    @Test
    void theInternalServerHasOnlyPagesForOperators() throws IOException {
        assertThat(exchange(internalPort, request("GET /metrics", "\r\n")))
                .contains("tempo_build_info");
        assertThat(exchange(internalPort, request("GET /ready", "\r\n"))).contains("ready");
        assertThat(exchange(internalPort, request("GET /api/search", "\r\n")))
                .startsWith("HTTP/1.1 404");
    }

    @Test
    void aBodyThatDoesNotArriveEndsItsRequest() throws IOException {
        String stalled = request("POST /api/redactions", "Content-Length: 100\r\n\r\n{");
        assertThat(exchange(tempo.httpPort(), stalled)).startsWith("HTTP/1.1 408");
    }

    @Test
    void aSilentGrpcClientIsPingedAndThenDisconnected() throws IOException {
        assertThat(exchange(tempo.grpcPort(), HTTP2)).contains(PING);
    }
}
