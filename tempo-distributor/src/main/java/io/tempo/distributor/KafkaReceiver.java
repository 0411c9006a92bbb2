package io.tempo.distributor;

import static io.tempo.distributor.KafkaReceiverSettings.BROKER_TIME;

import com.google.common.collect.Sets;
import com.google.common.util.concurrent.Uninterruptibles;

import io.tempo.core.config.BackoffConfig;
import io.tempo.core.config.KafkaReceiverConfig;
import io.tempo.core.model.TenantId;
import io.tempo.core.otlp.OtlpException;
import io.tempo.core.otlp.OtlpScanner;
import io.tempo.core.server.RequestException;
import io.tempo.distributor.format.OtlpAssembler;

import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;

/**
 * Consumes topics whose records are messages of spans, as an OpenTelemetry Collector's Kafka
 * exporter writes them. Offsets are committed after the spans are stored, so delivery is at least
 * once. A record that can never be stored is skipped, counted and logged.
 *
 * <p>A partition whose records have to wait is paused. The consumer keeps polling meanwhile, or it
 * would be removed from its group and could commit nothing.
 */
final class KafkaReceiver implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(KafkaReceiver.class);

    private static final Duration POLL_TIME = Duration.ofMillis(500);
    private static final Duration POLL_TIME_WITH_BACKLOG = Duration.ofMillis(100);
    private static final Duration TOPIC_CHECK_INTERVAL = Duration.ofMinutes(1);
    private static final BackoffConfig RETRIES =
            new BackoffConfig(Duration.ofMillis(100), Duration.ofSeconds(10));

    private final String key;
    private final Map<String, Object> settings;
    private final KafkaTopics topics;
    private final KafkaTenants tenants;
    private final Inlet inlet;
    private final CountDownLatch stop = new CountDownLatch(1);
    private final Thread thread;
    private int failures;

    /**
     * Starts to consume; does not wait for the brokers.
     *
     * @param key of the receiver's block
     * @throws IOException as {@link #check}
     */
    KafkaReceiver(String key, KafkaReceiverConfig config, KafkaTenants tenants, Inlet inlet)
            throws IOException {
        this.key = key;
        this.settings = KafkaReceiverSettings.of(key, config);
        this.topics = new KafkaTopics(key, config);
        this.tenants = tenants;
        this.inlet = inlet;
        thread = Thread.ofPlatform().name("kafka-receiver").daemon().start(this::run);
    }

    /**
     * Checks a receiver's block without connecting.
     *
     * @throws IOException or {@link IllegalArgumentException} naming a key whose value cannot be
     *     used
     */
    static void check(String key, KafkaReceiverConfig config, boolean requiresTokens)
            throws IOException {
        var _ = new KafkaTenants(key, config, /* multitenancy= */ false, requiresTokens);
        var _ = new KafkaTopics(key, config);
        KafkaReceiverSettings.of(key, config);
    }

    private void run() {
        do {
            try {
                Consumer<byte[], byte[]> consumer = new KafkaConsumer<>(settings);
                try {
                    new Session(consumer).consume();
                } finally {
                    consumer.close(CloseOptions.timeout(BROKER_TIME));
                }
            } catch (RuntimeException e) {
                // A new consumer resumes at the committed offsets.
                log.warn(
                        "consuming spans from Kafka topics {} failed, will retry: {}",
                        topics,
                        e.toString());
            }
        } while (!Uninterruptibles.awaitUninterruptibly(stop, RETRIES.after(++failures)));
    }

    /** The work of one consumer. */
    private final class Session implements ConsumerRebalanceListener {

        private final Consumer<byte[], byte[]> consumer;
        private final KafkaBacklog backlog = new KafkaBacklog(inlet);
        private final Map<TopicPartition, OffsetAndMetadata> committed = new HashMap<>();

        /** The first check comes when the consumer has had time to join its group. */
        private long topicCheckNanos = System.nanoTime() + BROKER_TIME.toNanos();

        Session(Consumer<byte[], byte[]> consumer) {
            this.consumer = consumer;
        }

        void consume() {
            topics.subscribe(consumer, this);
            while (stop.getCount() > 0) {
                consumer.poll(backlog.isEmpty() ? POLL_TIME : POLL_TIME_WITH_BACKLOG)
                        .forEach(this::add);
                backlog.store();
                Map<TopicPartition, Long> waiting = backlog.firstOffsets();
                commit(waiting);
                Set<TopicPartition> assigned = consumer.assignment();
                Set<TopicPartition> paused = backlog.isFull() ? assigned : waiting.keySet();
                consumer.pause(paused);
                consumer.resume(Sets.difference(consumer.paused(), paused));
                if (System.nanoTime() - topicCheckNanos > 0) {
                    warnOfMissingTopics();
                    topicCheckNanos = System.nanoTime() + TOPIC_CHECK_INTERVAL.toNanos();
                }
            }
        }

        private void add(ConsumerRecord<byte[], byte[]> record) {
            TopicPartition partition = new TopicPartition(record.topic(), record.partition());
            byte[] value = record.value() == null ? new byte[0] : record.value();
            try {
                TenantId tenant = tenants.of(record.headers());
                WireFormat.OtlpRequest request =
                        inlet.format().toOtlp(value, value.length, OtlpAssembler.Memory.UNLIMITED);
                // A malformed request must not be joined with sound ones.
                OtlpScanner.scan(request.bytes(), 0, request.length());
                backlog.add(tenant, partition, record.offset(), request);
            } catch (RequestException | OtlpException | IllegalArgumentException e) {
                inlet.refused(
                        "skipped offset %d of %s: %s"
                                .formatted(record.offset(), partition, e.getMessage()));
            }
        }

        /**
         * Commits each partition up to its first waiting record. A new partition is committed
         * without records too: with {@code initial_offset: latest}, a restart would otherwise skip
         * the records that came in between.
         */
        private void commit(Map<TopicPartition, Long> waiting) {
            Map<TopicPartition, OffsetAndMetadata> changed = new HashMap<>();
            for (TopicPartition partition : consumer.assignment()) {
                position(partition)
                        .map(next -> new OffsetAndMetadata(waiting.getOrDefault(partition, next)))
                        .filter(offset -> !offset.equals(committed.get(partition)))
                        .ifPresent(offset -> changed.put(partition, offset));
            }
            if (!changed.isEmpty()) {
                consumer.commitSync(changed, BROKER_TIME);
                committed.putAll(changed);
                failures = 0;
            }
        }

        /** Empty while it is being looked up; a partition without a leader delays no other. */
        private Optional<Long> position(TopicPartition partition) {
            try {
                return Optional.of(consumer.position(partition, Duration.ZERO));
            } catch (TimeoutException unknown) {
                return Optional.empty();
            }
        }

        private void warnOfMissingTopics() {
            try {
                for (String topic : topics.missing(consumer, BROKER_TIME)) {
                    log.warn(
                            "{}: the brokers have no topic {}; it is consumed once it exists",
                            key,
                            topic);
                }
            } catch (TimeoutException e) {
                log.warn(
                        "{}: no answer from the brokers at {}, will retry",
                        key,
                        settings.get(ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG));
            }
        }

        @Override
        public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
            backlog.remove(partitions);
            partitions.forEach(committed::remove);
        }

        @Override
        public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
            // They are read from their committed offsets.
        }
    }

    /** Stops after the records that are being stored, and leaves the consumer group. */
    @Override
    public void close() {
        stop.countDown();
        Uninterruptibles.joinUninterruptibly(thread);
    }
}
