package io.tempo.app;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.storage.DirectoryLock;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.Logger;

/** What is wrong with a configuration is said in one line, and the process ends. */
@Isolated("takes System.err")
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class StartFailureTest {

    private static final Logger ROOT = Logger.getLogger("");

    @TempDir private Path folder;

    private final PrintStream standardError = System.err;
    private final ByteArrayOutputStream said = new ByteArrayOutputStream();
    private final List<Handler> handlers = Arrays.asList(ROOT.getHandlers());
    private final Level level = ROOT.getLevel();

    @BeforeEach
    void listen() {
        System.setErr(new PrintStream(said, true, StandardCharsets.UTF_8));
    }

    @AfterEach
    void restore() {
        System.setErr(standardError);
        for (Handler handler : ROOT.getHandlers()) {
            if (!handlers.contains(handler)) {
                ROOT.removeHandler(handler);
            }
        }
        ROOT.setLevel(level);
    }

    /** Runs the command line, which must fail; gives what it says, without warnings. */
    private String failure(String... arguments) {
        int code = Main.commandLineFor(arguments).execute(arguments);
        String all = said.toString(StandardCharsets.UTF_8);
        assertThat(code).as(all).isNotZero();
        assertThat(all).doesNotContain("\tat ");
        List<String> lines = new ArrayList<>(all.lines().toList());
        lines.removeIf(line -> line.startsWith("warning: ") || line.startsWith("ts="));
        assertThat(lines).as(all).hasSize(1);
        return lines.getFirst();
    }

    /** A target on this configuration, beside the keys that every one needs. */
    private String failureOf(String target, String yaml) throws IOException {
        String base =
                """
                target: %s
                ingest: {kafka: {address: "localhost:1", topic: tempo}}
                storage: {trace: {backend: local, local: {path: %s/blocks}}}
                live_store: {wal: {path: %s/live}}
                block_builder: {instance_id: b-0}
                """
                        .formatted(target, folder, folder);
        StringBuilder merged = new StringBuilder();
        base.lines()
                .filter(line -> !yaml.contains(line.substring(0, line.indexOf(':') + 1)))
                .forEach(line -> merged.append(line).append('\n'));
        if (!yaml.contains("server:")) {
            merged.append(
                    "server: {http_listen_address: localhost, http_listen_port: 0,"
                            + " grpc_listen_address: localhost, grpc_listen_port: 0}\n");
        }
        Path file = Files.writeString(folder.resolve("tempo.yaml"), merged + yaml);
        return failure("-config.file=" + file);
    }

    @Test
    void aTargetThatThereIsNot() {
        assertThat(failure("-target=ingester"))
                .contains("-target")
                .contains("'ingester'")
                .contains("live-store");
    }

    @Test
    void noBackendScheduler() throws IOException {
        assertThat(failureOf("backend-worker", ""))
                .contains("backend_worker.backend_scheduler_addr is required");
        said.reset();
        assertThat(
                        failureOf(
                                "backend-worker",
                                "backend_worker: {backend_scheduler_addr: scheduler}"))
                .contains("backend_worker.backend_scheduler_addr: expected host:port");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"distributor", "live-store", "block-builder", "query-frontend", "querier"})
    void noBrokers(String target) throws IOException {
        assertThat(
                        failureOf(
                                target,
                                """
                                ingest: {kafka: {address: "", topic: tempo}}
                                querier: {frontend_worker: {frontend_address: "localhost:9095"}}
                                """))
                .contains("ingest.kafka.address")
                .contains("target is " + target);
    }

    @Test
    void aQuerierWithoutQueryFrontends() throws IOException {
        assertThat(failureOf("querier", "")).contains("querier.frontend_worker.frontend_address");
    }

    @ParameterizedTest
    @ValueSource(strings = {"block-builder", "query-frontend", "all"})
    void noBucket(String target) throws IOException {
        assertThat(failureOf(target, "storage: {trace: {backend: s3, s3: {endpoint: 'x:1'}}}\n"))
                .contains("storage.trace.s3.bucket is required");
    }

    @Test
    void aBackendWithoutItsBucket() throws IOException {
        assertThat(failureOf("query-frontend", "storage: {trace: {backend: gcs}}\n"))
                .contains("storage.trace.gcs.bucket_name is required");
    }

    @Test
    void aPortThatIsTaken() throws IOException {
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            for (String listener : List.of("http", "grpc")) {
                said.reset();
                String other = listener.equals("http") ? "grpc" : "http";
                assertThat(
                                failureOf(
                                        "distributor",
                                        """
                                        server:
                                          http_listen_address: localhost
                                          grpc_listen_address: localhost
                                          %s_listen_port: %d
                                          %s_listen_port: 0
                                        """
                                                .formatted(listener, taken.getLocalPort(), other)))
                        .contains("cannot listen at localhost:" + taken.getLocalPort())
                        .contains("in use", "-server." + listener + "-listen-port=");
            }
        }
    }

    @Test
    void aPortOfAReceiverThatIsTaken() throws IOException {
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            assertThat(
                            failureOf(
                                    "all",
                                    """
                                    distributor:
                                      receivers:
                                        otlp: {protocols: {http: {endpoint: "localhost:%d"}}}
                                    """
                                            .formatted(taken.getLocalPort())))
                    .contains("cannot listen at localhost:" + taken.getLocalPort())
                    .contains("-distributor.receivers.otlp.http.endpoint=");
        }
    }

    @Test
    void aFolderOfARunningServer() throws IOException {
        try (var _ = DirectoryLock.take("live_store.wal.path", folder.resolve("live"))) {
            assertThat(failureOf("all", ""))
                    .contains("Is Tempo already running?", "-live-store.wal.path=");
        }
    }

    @Test
    void aMistypedFlag() {
        assertThat(failure("-confg.file=x")).endsWith("did you mean -config.file?");
    }

    @Test
    void anAddressThatThereIsNot() throws IOException {
        assertThat(
                        failureOf(
                                "distributor",
                                "server: {http_listen_address: no-such-host.invalid,"
                                        + " http_listen_port: 0, grpc_listen_port: 0}\n"))
                .contains("no-such-host.invalid")
                .contains("unknown host");
    }

    @Test
    void filesOfCertificatesThatCannotBeRead() throws IOException {
        Path missing = folder.resolve("missing.crt");
        assertThat(
                        failureOf(
                                "querier",
                                """
                                server:
                                  http_listen_port: 0
                                  grpc_listen_port: 0
                                  http_tls_config: {cert_file: %s, key_file: %s}
                                querier: {frontend_worker: {frontend_address: "localhost:9095"}}
                                """
                                        .formatted(missing, missing)))
                .contains("server.http_tls_config")
                .contains(missing.toString());
        said.reset();
        assertThat(
                        failureOf(
                                "querier",
                                """
                                querier:
                                  frontend_worker:
                                    frontend_address: "localhost:9095"
                                    grpc_client_config: {tls_enabled: true, tls_ca_path: %s}
                                """
                                        .formatted(missing)))
                .contains("querier.frontend_worker.grpc_client_config")
                .contains(missing.toString());
        said.reset();
        assertThat(
                        failureOf(
                                "live-store",
                                """
                                ingest:
                                  kafka:
                                    address: localhost:1
                                    topic: tempo
                                    tls_enabled: true
                                    tls_ca_path: %s
                                """
                                        .formatted(missing)))
                .contains("ingest.kafka")
                .contains(missing.toString());
    }

    @Test
    void aFolderThatCannotBeUsed() throws IOException {
        Path file = Files.writeString(folder.resolve("file"), "");
        for (String target : List.of("live-store", "all")) {
            said.reset();
            assertThat(failureOf(target, "live_store: {wal: {path: %s/live}}\n".formatted(file)))
                    .contains("live_store.wal.path: " + file)
                    .containsAnyOf("is a file", "Not a directory");
        }
    }
}
