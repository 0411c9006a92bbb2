package io.tempo.integration.api;

import io.tempo.app.process.StartException;
import io.tempo.core.testing.FullSuite;
import io.tempo.integration.SplitOrders;
import io.tempo.integration.TempoClient;
import io.tempo.integration.TestTempo;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;

/** {@link SplitOrders} without Kafka; {@code ClusterContract} has the separate components. */
@FullSuite
final class SplitOrdersTest {

    @TempDir private Path folder;

    @Test
    void inOneProcess() throws Exception {
        try (TestTempo tempo = start("one", "");
                TempoClient client = tempo.client()) {
            client.awaitReady();
            new SplitOrders().check(client, client);
        }
    }

    @Test
    void inIdenticalInstances() throws Exception {
        String peers = "peers: {enabled: true, log: local, heartbeat_timeout: 5m}";
        try (TestTempo first = start("first", peers);
                TestTempo second = start("second", peers);
                TempoClient receiver = first.client();
                TempoClient frontend = second.client()) {
            receiver.awaitReady();
            frontend.awaitReady();
            new SplitOrders().check(receiver, frontend);
        }
    }

    private TestTempo start(String name, String yaml) throws StartException {
        return TestTempo.startOn(
                "backend: local\n    blocklist_poll: 1s\n    local: {path: \"%s/blocks\"}"
                        .formatted(folder),
"""
live_store:
  wal: {path: "%s/%s", ingestion_time_range_slack: 2h}
  max_block_duration: 2s
  max_trace_idle: 200ms
  flush_check_period: 100ms
%s
%s
"""
                        .formatted(folder, name, SplitOrders.LIMITS, yaml));
    }
}
