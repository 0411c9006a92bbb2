package io.tempo.core.ingest.kafka;

import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.core.config.IngestConfig;
import io.tempo.core.ingest.kafka.client.KafkaClientSettings;
import io.tempo.core.ingest.kafka.client.KafkaClients;
import io.tempo.core.retry.Backoff;
import io.tempo.core.tasks.PeriodicTask;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.KafkaFuture;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Knows which live-stores have which partitions of the span log: asks Kafka again and again for the
 * members of their consumer groups, on a thread of its own. While Kafka does not answer, what was
 * known last stays. Thread-safe.
 */
public final class PartitionOwners implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(PartitionOwners.class);

    private static final Duration INTERVAL = Duration.ofSeconds(2);
    private static final Duration COOLDOWN = Duration.ofMillis(200);
    private static final Duration LONGEST_BACKOFF = Duration.ofSeconds(10);
    private static final Duration ANSWER_TIME = Duration.ofSeconds(5);

    private final KafkaClients clients;
    private final IngestConfig.Kafka kafka;
    private final Map<String, Object> settings;
    private final PeriodicTask refresher;
    private final Backoff backoff = new Backoff(INTERVAL, LONGEST_BACKOFF);

    /** Null after a failure. */
    private volatile AdminSession session;

    private Duration pause = Duration.ZERO;
    private volatile PartitionOwnership ownership = PartitionOwnership.UNKNOWN;
    private volatile String problem = "Kafka has not been queried yet";

    /** As last described; only for the refresher. */
    private LiveStoreGroups groups = LiveStoreGroups.NONE;

    /**
     * Begins to ask.
     *
     * @throws IllegalArgumentException as {@link KafkaClientSettings#of} and {@link ConsumerGroups}
     */
    public PartitionOwners(IngestConfig.Kafka kafka, MeterRegistry metrics) {
        this(KafkaClients.REAL, kafka, metrics);
    }

    /** The same with other clients. */
    public PartitionOwners(KafkaClients clients, IngestConfig.Kafka kafka, MeterRegistry metrics) {
        this.clients = clients;
        this.kafka = kafka;
        this.settings = KafkaClientSettings.admin(kafka, ANSWER_TIME);
        ConsumerGroups.isLiveStores(kafka, ""); // complains now, not in the background
        this.refresher = new PeriodicTask("partition-owners", "finding the live-stores failed", metrics, this::refreshOrBackOff);
        refresher.start(() -> pause, COOLDOWN);
    }

    /** What was found out last. */
    public PartitionOwnership ownership() {
        return ownership;
    }

    /**
     * Why this is not, or not any more, as things are; empty if it is. Says nothing of partitions
     * without live-stores.
     */
    public Optional<String> unreadyReason() {
        String what = problem;
        return what == null
                ? Optional.empty()
                : Optional.of(
                        "cannot find the live-stores' partitions of %s at %s: %s"
                                .formatted(kafka.topic(), String.join(",", kafka.address()), what));
    }

    /** What is known has turned out to be wrong: asks again soon. */
    public void refreshSoon() {
        if (problem == null) {
            refresher.wake();
        }
    }

    private void refreshOrBackOff() {
        try {
            if (session == null) {
                session = new AdminSession(clients, settings);
            }
            refresh(session.admin());
            backoff.succeeded();
            pause = INTERVAL.minus(COOLDOWN);
            return;
        } catch (ExecutionException | KafkaException e) {
            problem(e.getCause() == null ? e : e.getCause());
        } catch (TimeoutException e) {
            problem(clients.explainTimeout(settings));
        } catch (InterruptedException closing) {
            return;
        }
        disconnect();
        pause = backoff.failed(Instant.now());
    }

    private void disconnect() {
        if (session != null) {
            session.close();
            session = null;
        }
    }

    private void problem(Throwable cause) {
        problem(SpanLogTopic.describe(cause));
    }

    private void problem(String what) {
        if (!what.equals(problem)) {
            problem = what;
            log.warn("{}; keeping the last known owners", unreadyReason().orElse(""));
        }
    }

    private void refresh(Admin admin)
            throws ExecutionException, TimeoutException, InterruptedException {
        TopicDescription topic =
                get(admin.describeTopics(List.of(kafka.topic())).allTopicNames())
                        .get(kafka.topic());
        groups = LiveStoreGroups.describe(admin, kafka, groups, PartitionOwners::get);
        PartitionOwnership now = groups.ownership(topic.partitions().size());
        if (!now.equals(ownership)) {
            ownership = now;
            log.info("live-stores by partition: {}", now);
        }
        problem = null;
    }

    private static <T> T get(KafkaFuture<T> future)
            throws ExecutionException, TimeoutException, InterruptedException {
        return future.get(2 * ANSWER_TIME.toMillis(), TimeUnit.MILLISECONDS);
    }

    @Override
    public void close() {
        refresher.close();
        disconnect();
    }
}
