package io.tempo.app.process;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.app.config.ServerConfigLoader;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;

final class ListenAddressesTest {

    @Test
    void aConfiguredServerPrintsOnlyTheAddressesThatItHas(@TempDir Path folder) throws Exception {
        String yaml =
                """
                server:
                  http_listen_address: 127.0.0.1
                  http_listen_port: 0
                  grpc_listen_address: localhost
                  grpc_listen_port: 0
                distributor: {receivers: {otlp: {protocols: {grpc: {endpoint: "localhost:0"}}}}}
                storage: {trace: {backend: local, local: {path: '%1$s/traces'}}}
                live_store: {wal: {path: '%1$s/recent'}}
                metrics_generator: {storage: {path: '%1$s/generator'}}
                """
                        .formatted(folder);
        try (TempoProcess tempo =
                TempoProcess.start(ServerConfigLoader.loadYaml("tempo.yaml", yaml))) {
            assertThat(tempo.addresses())
                    .containsExactly(
                            "look at traces  http://127.0.0.1:" + tempo.httpPort(),
                            "send spans to   localhost:" + tempo.otlpGrpcPort() + " (OTLP/gRPC)");
            assertThat(tempo.dataLocation().orElseThrow())
                    .contains(folder.resolve("traces").toString());
        }
    }
}
