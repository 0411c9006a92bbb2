package io.tempo.app.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.linecorp.armeria.client.WebClient;
import com.linecorp.armeria.common.AggregatedHttpResponse;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;

import io.tempo.app.config.ServerConfigLoader;
import io.tempo.core.server.RoutePermission;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

class ShellTest {

    @TempDir private Path folder;

    private Shell shell() throws IOException {
        String yaml =
                """
                server:
                  {http_listen_address: 127.0.0.1, http_listen_port: 0,
                   grpc_listen_address: 127.0.0.1, grpc_listen_port: 0}
                distributor: {receivers: {otlp: {protocols: {http: {endpoint: '127.0.0.1:0'}}}}}
                storage: {trace: {backend: local, local: {path: 'FOLDER/blocks'}}}
                live_store: {wal: {path: 'FOLDER/wal'}, shutdown_marker_dir: 'FOLDER/markers'}
                """;
        return new Shell(
                ServerConfigLoader.loadYaml("test", yaml.replace("FOLDER", folder.toString())));
    }

    private static AggregatedHttpResponse get(Shell shell, String path) {
        return WebClient.of("http://127.0.0.1:" + shell.httpPort()).blocking().get(path);
    }

    @Test
    void probesAreAnsweredDuringRecoveryAndQueriesRefused() throws IOException {
        try (Shell shell = shell()) {
            List<AggregatedHttpResponse> answers = new ArrayList<>();
            shell.http()
                    .service(
                            "/data",
                            RoutePermission.READ.apply((_, _) -> HttpResponse.of("spans")));
            shell.onStart(
                    "recovering",
                    () -> answers.addAll(List.of(get(shell, "/ready"), get(shell, "/data"))));
            shell.listen();
            shell.started();

            assertThat(answers)
                    .extracting(AggregatedHttpResponse::status)
                    .containsExactly(
                            HttpStatus.SERVICE_UNAVAILABLE, HttpStatus.SERVICE_UNAVAILABLE);
            assertThat(answers.getFirst().contentUtf8()).contains("The server is recovering");
            assertThat(get(shell, "/ready").status()).isEqualTo(HttpStatus.OK);
            assertThat(get(shell, "/data").contentUtf8()).isEqualTo("spans");
            assertThatThrownBy(shell::http).hasMessageContaining("before listen()");
        }
    }

    /** No span is accepted after the live-store has flushed, which needs the store. */
    @Test
    void aSingleProcessStopsInTheOrderInWhichSpansFlow() throws IOException {
        try (Shell shell = shell()) {
            new AllInOne().start(shell);
            assertThat(shell.stopOrder())
                    .containsSubsequence(
                            "distributor",
                            "backend-worker",
                            "metrics-generator-input",
                            "metrics-generator",
                            "live-store",
                            "queries",
                            "server",
                            "backend-scheduler",
                            "query-frontend",
                            "job-queue",
                            "querier",
                            "blocklist-poller",
                            "store",
                            "overrides");
        }
    }
}
