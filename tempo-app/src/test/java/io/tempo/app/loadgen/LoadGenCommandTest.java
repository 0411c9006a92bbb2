package io.tempo.app.loadgen;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.common.HttpData;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.common.MediaType;
import com.linecorp.armeria.server.Server;

import io.tempo.app.config.ServerConfigLoader;
import io.tempo.app.process.TempoProcess;
import io.tempo.core.testing.FullSuite;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import picocli.CommandLine;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.util.List;

/** Both protocols, and boundary values of options. */
@FullSuite
final class LoadGenCommandTest {

    private final StringWriter out = new StringWriter();

    private int run(String... arguments) {
        PrintWriter writer = new PrintWriter(out, true);
        return new CommandLine(new LoadGenCommand())
                .setOut(writer)
                .setErr(writer)
                .execute(arguments);
    }

    @Test
    void sendsLargeTracesInRequestsThatServersTake() {
        try (Server server =
                Server.builder()
                        .http(0)
                        .maxRequestLength(20 << 20)
                        .service(
                                "/v1/traces",
                                (ctx, request) ->
                                        HttpResponse.of(
                                                request.aggregate()
                                                        .thenApply(body ->
                                                                HttpResponse.of(
                                                                        HttpStatus.OK,
                                                                        MediaType.PROTOBUF,
                                                                        HttpData.empty()))))
                        .build()) {
            server.start().join();
            int status =
                    run(
                            "--endpoint",
                            "localhost:" + server.activeLocalPort(),
                            "--connections=1",
                            "--spans=20000",
                            "--spans-per-trace=20000");
            assertThat(out.toString()).contains("failed requests 0");
            assertThat(status).isZero();

            out.getBuffer().setLength(0);
            run("--endpoint", "localhost:" + server.activeLocalPort(), "--spans=1000");
            assertThat(out.toString()).containsPattern("^spans 10\\d\\d,");
        }
    }

    @Test
    void sendsOverGrpcWithTenantAndCompression(@TempDir Path folder) throws Exception {
        String yaml =
                """
                multitenancy_enabled: true
                server:
                  http_listen_address: 127.0.0.1
                  http_listen_port: 0
                  grpc_listen_address: 127.0.0.1
                  grpc_listen_port: 0
                distributor: {receivers: {otlp: {protocols: {grpc: {endpoint: "127.0.0.1:0"}}}}}
                storage: {trace: {backend: local, local: {path: '%1$s/traces'}}}
                live_store: {wal: {path: '%1$s/recent'}}
                metrics_generator: {storage: {path: '%1$s/generator'}}
                """
                        .formatted(folder);
        try (TempoProcess tempo =
                TempoProcess.start(ServerConfigLoader.loadYaml("tempo.yaml", yaml))) {
            String common =
                    "--protocol=grpc --connections=1 --spans=100 --endpoint=127.0.0.1:"
                            + tempo.otlpGrpcPort();
            for (String shape : List.of("bulk", "fleet")) {
                out.getBuffer().setLength(0);
                int status = run((common + " --tenant=shop --shape=" + shape).split(" "));
                assertThat(out.toString())
                        .containsPattern("^spans [1-9]\\d{2,},")
                        .contains("rejected spans 0, failed requests 0");
                assertThat(status).isZero();
            }

            assertThat(run(common.split(" "))).as("without a tenant").isEqualTo(1);
            assertThat(out.toString()).containsPattern("first failure: .*grpc-status \\d+: .*org");
        }
    }

    @Test
    void namesTheOtherProtocolIfThePortHasNoHttpReceiver() {
        try (Server server =
                Server.builder()
                        .http(0)
                        .service("/", (ctx, request) -> HttpResponse.of(HttpStatus.OK))
                        .build()) {
            server.start().join();
            run("--endpoint", "localhost:" + server.activeLocalPort(), "--spans=1");
            assertThat(out.toString()).contains("--protocol=grpc");
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "--spans-per-trace=2000000000 | lower --connections, --traces-per-request",
                "--traces-per-request=2000000000 | lower --connections, --traces-per-request",
                "--rate=NaN | --rate 0 or more",
                "--tenants=5 | --tenants applies only to --shape=tenants",
                "--shape=round | fleet",
                "--spans=0 | take positive numbers",
                "--connections=0 | --connections takes 1 to 10000",
                "--endpoint=localhost:70000 | --endpoint takes host:port",
                "--tenant=a/b | --tenant: "
            })
    void refusesWhatCannotBeDone(String option, String message) {
        assertThat(run(option)).isEqualTo(CommandLine.ExitCode.USAGE);
        assertThat(out.toString()).contains(message).doesNotContain("\tat ");
    }
}
