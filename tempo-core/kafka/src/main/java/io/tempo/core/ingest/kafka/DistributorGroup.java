package io.tempo.core.ingest.kafka;

import io.tempo.core.config.BackoffConfig;
import io.tempo.core.config.IngestConfig;
import io.tempo.core.ingest.kafka.client.KafkaClientSettings;
import io.tempo.core.ingest.kafka.client.KafkaClients;

import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerGroupMetadata;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Assignment;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.GroupSubscription;
import org.apache.kafka.common.Cluster;
import org.apache.kafka.common.Configurable;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.InterruptException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Counts the running distributors, for {@code rate_strategy: global}. They join a consumer group
 * that reads nothing; each rebalance tells its members how many they are. While Kafka is
 * unavailable, the last count stays. Thread-safe.
 */
public final class DistributorGroup implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(DistributorGroup.class);
    private static final String COUNT_CONFIG = "tempo.distributor.count";
    private static final int SESSION_MILLIS = 20_000;
    private static final int HEARTBEAT_MILLIS = 1_000;
    private static final Duration POLL = Duration.ofSeconds(10);
    private static final Duration LEAVE_TIME = Duration.ofSeconds(1);
    private static final BackoffConfig RETRIES =
            new BackoffConfig(Duration.ofSeconds(1), Duration.ofMinutes(1));

    private final AtomicInteger count = new AtomicInteger(1);
    private final String topic;
    private final String group;
    private final Map<String, Object> settings;
    private final Thread thread;

    /**
     * Joins the group, in the background.
     *
     * @throws IllegalArgumentException naming the key of {@code ingest.kafka} that is wrong
     */
    public DistributorGroup(IngestConfig.Kafka kafka) {
        topic = kafka.topic();
        group = ConsumerGroups.distributors(kafka);
        settings = KafkaClientSettings.reader(kafka, group);
        settings.put(ConsumerConfig.PARTITION_ASSIGNMENT_STRATEGY_CONFIG, List.of(Counting.class));
        settings.put(ConsumerConfig.SESSION_TIMEOUT_MS_CONFIG, SESSION_MILLIS);
        settings.put(ConsumerConfig.HEARTBEAT_INTERVAL_MS_CONFIG, HEARTBEAT_MILLIS);
        settings.put(COUNT_CONFIG, count);
        thread = Thread.ofPlatform().daemon().name("distributor-group").start(this::run);
    }

    /** The number of distributors, including this one; 1 until it has joined. */
    public int count() {
        return count.get();
    }

    private void run() {
        for (int failures = 1; ; failures++) {
            try {
                stayInGroup();
            } catch (InterruptException closed) {
                return;
            } catch (KafkaException e) {
                LOG.warn(
                        "cannot join consumer group {}, so the global rate limit assumes {}"
                                + " distributors; will retry: {}",
                        group,
                        count(),
                        e.getMessage());
            }
            try {
                Thread.sleep(RETRIES.after(failures));
            } catch (InterruptedException closed) {
                return;
            }
        }
    }

    private void stayInGroup() {
        Consumer<byte[], byte[]> consumer = KafkaClients.REAL.consumer(settings);
        try {
            consumer.subscribe(List.of(topic));
            while (true) {
                consumer.poll(POLL);
            }
        } finally {
            // An interrupted thread could not tell the group that it leaves.
            boolean interrupted = Thread.interrupted();
            try {
                consumer.close(CloseOptions.timeout(LEAVE_TIME));
            } finally {
                if (interrupted) {
                    Thread.currentThread().interrupt();
                }
            }
        }
    }

    /** Leaves the group. */
    @Override
    public void close() throws InterruptedException {
        thread.interrupt();
        thread.join(LEAVE_TIME.multipliedBy(3));
    }

    /** Assigns no partitions, only the number of members. Public because Kafka instantiates it. */
    public static final class Counting implements ConsumerPartitionAssignor, Configurable {
        private AtomicInteger count;

        @Override
        public void configure(Map<String, ?> configs) {
            count = (AtomicInteger) configs.get(COUNT_CONFIG);
        }

        @Override
        public String name() {
            return "tempo-count";
        }

        @Override
        public GroupAssignment assign(Cluster metadata, GroupSubscription subscriptions) {
            int members = subscriptions.groupSubscription().size();
            Map<String, Assignment> assignments = new HashMap<>();
            for (String member : subscriptions.groupSubscription().keySet()) {
                ByteBuffer data = ByteBuffer.allocate(Integer.BYTES).putInt(0, members);
                assignments.put(member, new Assignment(List.of(), data));
            }
            return new GroupAssignment(assignments);
        }

        @Override
        public void onAssignment(Assignment assignment, ConsumerGroupMetadata metadata) {
            int members = assignment.userData().duplicate().getInt();
            if (count.getAndSet(members) != members) {
                LOG.info("global rate limits are now divided among {} distributors", members);
            }
        }
    }
}
