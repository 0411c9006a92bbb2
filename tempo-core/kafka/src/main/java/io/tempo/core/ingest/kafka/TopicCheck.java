package io.tempo.core.ingest.kafka;

import io.tempo.core.config.IngestConfig;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.LongSupplier;

/**
 * Looks for settings of the topic that lose acknowledged spans: compaction, and a single replica in
 * a cluster of several brokers. It never waits for Kafka, since a component may lack the permission
 * to read them. Thread-safe.
 */
final class TopicCheck {

    private static final Logger LOG = LoggerFactory.getLogger(TopicCheck.class);

    static final Duration INTERVAL = Duration.ofMinutes(1);

    private final IngestConfig.Kafka kafka;
    private final LongSupplier nanoTime;
    private volatile Uuid topicId;
    private long dueNanos;
    private boolean hasCountedBrokers;
    private boolean hasLoggedFailure;
    private Optional<String> problem = Optional.empty();

    TopicCheck(IngestConfig.Kafka kafka, LongSupplier nanoTime) {
        this.kafka = kafka;
        this.nanoTime = nanoTime;
        dueNanos = nanoTime.getAsLong();
    }

    /** Returns a warning if the last successful check found that the topic is compacted. */
    synchronized Optional<String> problem() {
        return problem;
    }

    /** The topic's ID at the last check; null if that has failed. */
    Uuid topicId() {
        return topicId;
    }

    /** Begins a check, unless the last one began within {@link #INTERVAL}. */
    void runIfDue(Admin admin, SpanLogTopic topic) {
        if (!takeTurn()) {
            return;
        }
        ConfigResource resource = new ConfigResource(ConfigResource.Type.TOPIC, kafka.topic());
        try {
            var _ =
                    admin.describeConfigs(List.of(resource))
                            .values()
                            .get(resource)
                            .whenComplete(this::checkCleanup);
            // A busy producer does not describe the topic again when it is recreated.
            var _ =
                    admin.describeTopics(List.of(kafka.topic()))
                            .topicNameValues()
                            .get(kafka.topic())
                            .whenComplete(
                                    (found, _) -> topicId = found == null ? null : found.topicId());
            if (topic.replicas() == 1 && isFirstCount()) {
                var _ =
                        admin.describeCluster()
                                .nodes()
                                .thenApply(brokers -> replicationWarning(brokers.size()))
                                .whenComplete((warning, failure) -> {
                                    if (failure == null) {
                                        warning.ifPresent(LOG::warn);
                                    }
                                });
            }
        } catch (KafkaException e) {
            checkCleanup(null, e);
        }
    }

    private synchronized boolean takeTurn() {
        long now = nanoTime.getAsLong();
        if (now - dueNanos < 0) {
            return false;
        }
        dueNanos = now + INTERVAL.toNanos();
        return true;
    }

    private synchronized boolean isFirstCount() {
        boolean isFirst = !hasCountedBrokers;
        hasCountedBrokers = true;
        return isFirst;
    }

    private synchronized void checkCleanup(Config settings, Throwable failure) {
        if (failure != null) {
            if (!hasLoggedFailure) {
                LOG.info(
                        "cannot check that topic {} is not compacted: {}",
                        kafka.topic(),
                        SpanLogTopic.describe(failure));
            }
            hasLoggedFailure = true;
            return;
        }
        Optional<String> found =
                Optional.ofNullable(settings.get(TopicConfig.CLEANUP_POLICY_CONFIG))
                        .map(ConfigEntry::value)
                        .filter(policy -> policy.contains(TopicConfig.CLEANUP_POLICY_COMPACT))
                        .map(this::compactionProblem);
        if (!found.equals(problem)) {
            found.ifPresent(LOG::error);
        }
        problem = found;
    }

    private String compactionProblem(String policy) {
        return ("topic %s has cleanup.policy=%s, so Kafka deletes acknowledged spans before they"
                        + " are in blocks; set cleanup.policy=delete on the topic")
                .formatted(kafka.topic(), policy);
    }

    /** Returns the warning for a topic with a single replica. */
    Optional<String> replicationWarning(int brokers) {
        if (brokers < 2) {
            return Optional.empty();
        }
        return Optional.of(
                ("topic %s has a replication factor of 1, although there are %d brokers. Unless"
                     + " they keep their data in object storage, the loss of one stops ingest and"
                     + " can lose acknowledged spans; use 3 replicas with min.insync.replicas=2")
                        .formatted(kafka.topic(), brokers));
    }
}
