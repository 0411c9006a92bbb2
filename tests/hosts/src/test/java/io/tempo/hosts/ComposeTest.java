package io.tempo.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;

import java.io.IOException;

/** The compose files and their configurations, unmodified. */
final class ComposeTest {

    @AutoClose private Network network;
    private Clients clients;

    @BeforeEach
    void open(TestInfo test) throws IOException {
        network = new Network(test.getTestMethod().orElseThrow().getName());
        clients = new Clients(network);
    }

    @Test
    void monolithicModeKeepsATraceInItsVolume() throws IOException {
        check(ComposeFile.up(network, "compose.yaml"), "tempo", "tempo");

        assertThat(network.volume("tempo-data"))
                .isDirectoryRecursivelyContaining("glob:**/meta.json");
    }

    @Test
    void replicasKeepATraceInTheBucket() throws IOException {
        ComposeFile compose = ComposeFile.up(network, "compose.peers.yaml");
        check(compose, "tempo", "tempo");

        compose.bucket().awaitBlock();
    }

    @Test
    void microservicesKeepATraceInKafkaAndTheBucket() throws IOException {
        ComposeFile compose = ComposeFile.up(network, "compose.distributed.yaml");
        check(compose, "distributor", "query-frontend");

        compose.bucket().awaitBlock();
    }

    private void check(ComposeFile compose, String receiver, String api) throws IOException {
        String trace = clients.push(receiver);
        clients.awaitTrace(api, trace);
        for (Host server : compose.servers()) {
            TempoImage.healthCheck(server).checked();
        }
        Host prometheus = compose.host("prometheus");
        Programs.awaitSeries(prometheus, "traces_spanmetrics_calls_total > 0");
        Programs.awaitSeries(prometheus, "sum(up{job='tempo'}) == " + compose.servers().size());

        compose.recreateServers();
        clients.awaitTrace(api, trace);
        clients.awaitTrace(api, clients.push(receiver));
    }
}
