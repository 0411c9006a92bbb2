package io.tempo.app;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.app.config.ServerConfigLoader;
import io.tempo.core.testing.Checkout;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.util.List;

final class ComposeFilesTest {

    /** Their Grafana makes everyone an administrator. */
    @ParameterizedTest
    @ValueSource(strings = {"compose.yaml", "compose.peers.yaml", "compose.distributed.yaml"})
    void publishPortsOnlyToTheirOwnMachine(String name) throws IOException {
        assertThat(Files.readAllLines(Checkout.find("docker/" + name).orElseThrow()))
                .filteredOn(line -> line.contains("ports:"))
                .isNotEmpty()
                .allMatch(line -> line.matches(" *ports: \\[(\"127\\.0\\.0\\.1:[\\d:]+\"(, )?)+]"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"compose.yaml", "compose.peers.yaml", "compose.distributed.yaml"})
    void acceptRedactionsFromTheirMachine(String name) {
        String flag = "-redaction-enabled=true";
        assertThat(Checkout.find("docker/" + name).orElseThrow()).content().contains(flag);
        assertThat(ServerConfigLoader.load(List.of(flag)).config().redactionEnabled())
                .contains(true);
    }
}
