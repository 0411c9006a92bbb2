package io.tempo.core.ingest.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.config.IngestConfig;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.testing.kafka.SimulatedKafka;

import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

final class ReplicationCheckTest {

    private static final IngestConfig.Kafka KAFKA =
            ConfigLoader.fromYaml("ingest: {kafka: {topic: spans}}").ingest().kafka();

    private static SpanLogTopic topic(int replicas) {
        return new SpanLogTopic(Uuid.ONE_UUID, 12, replicas);
    }

    @Test
    void warnsOnlyOfOneReplicaAmongSeveralBrokers() {
        ReplicationCheck check = new ReplicationCheck(KAFKA);
        assertThat(check.warning(topic(1), 3).orElseThrow())
                .startsWith("topic spans has a replication factor of 1, although there are 3");
        assertThat(check.warning(topic(1), 1)).isEmpty();
        assertThat(check.warning(topic(2), 3)).isEmpty();
    }

    @Test
    void countsTheBrokersOnce() throws Exception {
        List<String> calls = new CopyOnWriteArrayList<>();
        try (SimulatedKafka kafka = SimulatedKafka.threaded();
                SpanLogAdmin admin = new SpanLogAdmin(KAFKA, kafka)) {
            kafka.beforeEachCall((_, method) -> calls.add(method));
            assertThat(admin.ensureTopic().replicas()).isOne();
            admin.ensureTopic();
        }
        assertThat(calls).containsOnlyOnce("describeCluster");
    }
}
