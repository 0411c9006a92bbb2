package io.tempo.integration.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.app.Outcome;
import io.tempo.app.config.ServerConfigLoader;
import io.tempo.app.process.StartException;
import io.tempo.app.process.TempoProcess;
import io.tempo.core.ingest.kafka.PartitionCheckpoint;
import io.tempo.core.storage.LocalObjectStore;
import io.tempo.core.storage.ObjectStore;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.SharedBroker;
import io.tempo.integration.Load;
import io.tempo.integration.TempoClient;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;

/** A redaction of spans that are still in Kafka, whose partitions then stay idle. */
@ResourceLock(SharedBroker.LOCK)
@FullSuite
@Timeout(300)
class ClusterRedactionTest {

    @TempDir private Path folder;

    private final Deque<TempoProcess> processes = new ArrayDeque<>();

    @AfterEach
    void stop() {
        processes.forEach(TempoProcess::close);
    }

    private TempoProcess start(String target, int schedulerPort) throws StartException {
        String yaml =
                """
                target: %s
                server:
                  http_listen_address: localhost
                  http_listen_port: 0
                  grpc_listen_address: localhost
                  grpc_listen_port: 0
                distributor: {receivers: {otlp: {protocols: {http: {endpoint: "localhost:0"}}}}}
                ingest:
                  kafka:
                    address: %s
                    topic: redaction
                    consumer_group: redaction
                    auto_create_topic_default_partitions: 3
                block_builder:
                  instance_id: block-builder-0
                  partitions_per_instance: 3
                  consume_cycle_duration: 1s
                live_store: {complete_block_timeout: 1s, block_reclaim_grace: 0s}
                backend_worker:
                  backend_scheduler_addr: localhost:%d
                  backoff: {max_period: 200ms}
                  compaction: {compacted_block_retention: 1s}
                storage: {trace: {backend: local, blocklist_poll: 250ms, local: {path: '%s'}}}
                """
                        .formatted(target, SharedBroker.get().address(), schedulerPort, folder);
        processes.push(TempoProcess.start(ServerConfigLoader.loadYaml("test.yaml", yaml)));
        return processes.getFirst();
    }

    @Test
    void idlePartitionsDoNotStallIt() throws Exception {
        TempoProcess scheduler = start("backend-scheduler", 1);
        TempoProcess distributor = start("distributor", 1);
        start("block-builder", 1);
        start("backend-worker", scheduler.grpcPort());
        Load load = new Load(5);
        try (TempoClient client =
                new TempoClient(distributor.httpPort(), distributor.otlpHttpPort())) {
            Eventually.until(
                    "the distributor has connected and accepts spans",
                    () -> {
                        load.send(client);
                        return load.acknowledgedRequests() > 0;
                    });
        }
        String url = "--url=http://localhost:" + scheduler.httpPort();
        // The partition then ends with a tick, which no block-builder commits.
        Eventually.until(
                "a partition is idle",
                () -> {
                    try (ObjectStore objects = new LocalObjectStore(folder)) {
                        return PartitionCheckpoint.read(objects, "redaction", 0)
                                .filter(checkpoint -> checkpoint.idleEnd() > checkpoint.offset())
                                .isPresent();
                    }
                });

        Outcome outcome = Outcome.of("redact", "{ }", "--yes", "--wait", url);

        assertThat(outcome.out()).containsPattern("\\([1-9]\\d* found\\)");
        Eventually.passes(
                "the redaction is done",
                () -> assertThat(Outcome.of("redact", url).out()).contains("gone"));
        try (ObjectStore objects = new LocalObjectStore(folder)) {
            assertThat(objects.list("")).noneMatch(object -> object.key().endsWith(".parquet"));
        }
    }
}
