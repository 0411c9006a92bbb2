package io.tempo.core.ingest.kafka;

import io.tempo.core.config.IngestConfig;

import org.apache.kafka.clients.admin.Admin;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Warns once if the topic has a single replica in a cluster of several brokers, which is Kafka's
 * default. Thread-safe.
 */
final class ReplicationCheck {

    private static final Logger LOG = LoggerFactory.getLogger(ReplicationCheck.class);

    private final IngestConfig.Kafka kafka;
    private final AtomicBoolean started = new AtomicBoolean();

    ReplicationCheck(IngestConfig.Kafka kafka) {
        this.kafka = kafka;
    }

    /** Checks in the background, since nothing may wait for advice. Later calls do nothing. */
    void start(Admin admin, SpanLogTopic topic) {
        if (topic.replicas() == 1 && !started.getAndSet(true)) {
            var _ =
                    admin.describeCluster()
                            .nodes()
                            .whenComplete(
                                    (brokers, failure) -> {
                                        if (failure == null) {
                                            warning(topic, brokers.size()).ifPresent(LOG::warn);
                                        }
                                    });
        }
    }

    Optional<String> warning(SpanLogTopic topic, int brokers) {
        if (topic.replicas() != 1 || brokers < 2) {
            return Optional.empty();
        }
        return Optional.of(
                ("topic %s has a replication factor of 1, although there are %d brokers. Unless"
                     + " they keep their data in object storage, the loss of one stops ingest and"
                     + " can lose acknowledged spans; use 3 replicas with min.insync.replicas=2")
                        .formatted(kafka.topic(), brokers));
    }
}
