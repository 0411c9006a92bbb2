package io.tempo.distributor;

import static io.tempo.distributor.KafkaReceiverSettings.BROKER_TIME;

import com.google.common.collect.Sets;
import com.google.common.util.concurrent.Uninterruptibles;

import io.tempo.core.config.BackoffConfig;
import io.tempo.core.config.KafkaReceiverConfig;
import io.tempo.core.ingest.kafka.client.KafkaClients;
import io.tempo.core.model.SizeSettings;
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
import java.util.concurrent.Executor;
import java.util.function.LongSupplier;

/**
 * Consumes topics whose records are messages of spans, as an OpenTelemetry Collector's Kafka
 * exporter writes them. Offsets are committed after the spans are stored, so a crash loses nothing,
 * and records that are read again are recognized as retries. A record that can never be stored is
 * skipped, counted and logged.
 *
 * <p>Records that a limit holds back wait in a {@link KafkaBacklog}. With one tenant, their
 * partition is paused; with several, the others read on ({@link TenantOffsets}). The consumer keeps
 * polling meanwhile, or it would be removed from its group and could commit nothing.
 */
final class KafkaReceiver implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(KafkaReceiver.class);

    private static final Duration POLL_TIME = Duration.ofMillis(500);
    private static final Duration POLL_TIME_WITH_BACKLOG = Duration.ofMillis(100);
    private static final Duration TOPIC_CHECK_INTERVAL = Duration.ofMinutes(1);
    private static final BackoffConfig RETRIES =
            new BackoffConfig(Duration.ofMillis(100), Duration.ofSeconds(10));

    /**
     * What a simulation replaces.
     *
     * @param nanoClock as {@link System#nanoTime}
     * @param maxMetadataLength of a commit, in characters
     */
    record Environment(KafkaClients clients, LongSupplier nanoClock, int maxMetadataLength) {

        /** Brokers refuse more than 4,096 by default ({@code offset.metadata.max.bytes}). */
        static final Environment REAL =
                new Environment(
                        KafkaClients.REAL,
                        System::nanoTime,
                        SizeSettings.get("commitMetadataLength", 4_000));
    }

    private final String key;
    private final Map<String, Object> settings;
    private final KafkaTopics topics;
    private final KafkaTenants tenants;
    private final Inlet inlet;
    private final Executor workers;
    private final Environment environment;
    private final CountDownLatch stop = new CountDownLatch(1);
    private final Thread thread;
    private int failures;

    /** Null before the first step, and after a failure. */
    private Session session;

    /**
     * A receiver that has not connected yet.
     *
     * @param key of the receiver's block
     * @throws IOException as {@link #check}
     */
    KafkaReceiver(
            String key,
            KafkaReceiverConfig config,
            KafkaTenants tenants,
            Inlet inlet,
            Executor workers,
            Environment environment)
            throws IOException {
        this.key = key;
        this.settings = KafkaReceiverSettings.of(key, config);
        this.topics = new KafkaTopics(key, config);
        this.tenants = tenants;
        this.inlet = inlet;
        this.workers = workers;
        this.environment = environment;
        thread = Thread.ofPlatform().name("kafka-receiver").daemon().unstarted(this::run);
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

    /** Starts to consume in a thread of its own; does not wait for the brokers. */
    KafkaReceiver start() {
        thread.start();
        return this;
    }

    private void run() {
        try {
            Duration pause = Duration.ZERO;
            while (!Uninterruptibles.awaitUninterruptibly(stop, pause)) {
                pause = step();
            }
        } finally {
            disconnect();
        }
    }

    /**
     * Polls once, stores what the limits allow, and commits. Connects first if necessary. Only for
     * a receiver that is not {@linkplain #start started}.
     *
     * @return how long to wait before the next step; zero unless this one has failed
     */
    Duration step() {
        try {
            if (session == null) {
                session = new Session(environment.clients().consumer(settings));
                topics.subscribe(session.consumer, session);
            }
            session.consume();
            return Duration.ZERO;
        } catch (RuntimeException e) {
            // A new consumer resumes at the committed offsets.
            log.warn(
                    "consuming spans from Kafka topics {} failed, will retry: {}",
                    topics,
                    e.toString());
            disconnect();
            return RETRIES.after(++failures);
        }
    }

    private void disconnect() {
        Session ended = session;
        session = null;
        try {
            if (ended != null) {
                ended.consumer.close(CloseOptions.timeout(BROKER_TIME));
            }
        } catch (RuntimeException e) {
            log.warn("closing the consumer of Kafka topics {} failed: {}", topics, e.toString());
        }
    }

    private long nanos() {
        return environment.nanoClock().getAsLong();
    }

    /** The work of one consumer. */
    private final class Session implements ConsumerRebalanceListener {

        private final Consumer<byte[], byte[]> consumer;
        private final KafkaBacklog backlog =
                new KafkaBacklog(inlet, workers, environment.nanoClock());
        private final Map<TopicPartition, OffsetAndMetadata> committed = new HashMap<>();
        private final Map<TopicPartition, TenantOffsets> offsets = new HashMap<>();

        /** The first check comes when the consumer has had time to join its group. */
        private long topicCheckNanos = nanos() + BROKER_TIME.toNanos();

        Session(Consumer<byte[], byte[]> consumer) {
            this.consumer = consumer;
        }

        void consume() {
            boolean idle =
                    backlog.isEmpty()
                            && offsets.values().stream().noneMatch(TenantOffsets::anyBehind);
            consumer.poll(idle ? POLL_TIME : POLL_TIME_WITH_BACKLOG).forEach(this::add);
            backlog.store();
            Map<TopicPartition, Map<TenantId, Long>> waiting = backlog.firstOffsets();
            commit(waiting);
            offsets.keySet().forEach(this::takeTurns);
            Set<TopicPartition> assigned = consumer.assignment();
            Set<TopicPartition> paused =
                    backlog.isFull() ? assigned : tenants.isSingle() ? waiting.keySet() : Set.of();
            consumer.pause(paused);
            consumer.resume(Sets.difference(consumer.paused(), paused));
            if (nanos() - topicCheckNanos > 0) {
                warnOfMissingTopics();
                topicCheckNanos = nanos() + TOPIC_CHECK_INTERVAL.toNanos();
            }
        }

        private void add(ConsumerRecord<byte[], byte[]> record) {
            TopicPartition partition = new TopicPartition(record.topic(), record.partition());
            byte[] value = record.value() == null ? new byte[0] : record.value();
            TenantOffsets positions = offsets.get(partition);
            // Problems of a record are reported once, although it may be read several times.
            boolean report = positions.isNew(record.offset());
            try {
                TenantId tenant = tenants.of(record.headers());
                boolean hasRoom = tenants.isSingle() || backlog.hasRoom(tenant);
                if (!positions.take(tenant, record.offset(), value.length, hasRoom)) {
                    return;
                }
                report = true;
                WireFormat.OtlpRequest request =
                        inlet.format().toOtlp(value, value.length, OtlpAssembler.Memory.UNLIMITED);
                // Here the error can name the offset.
                OtlpScanner.scan(request.bytes(), 0, request.length());
                backlog.add(tenant, partition, record.offset(), request);
            } catch (RequestException | OtlpException | IllegalArgumentException e) {
                if (report) {
                    inlet.refused(
                            "skipped offset %d of %s: %s"
                                    .formatted(record.offset(), partition, e.getMessage()));
                }
            }
        }

        /** Goes back for the records of tenants that were passed over, or on to new ones. */
        private void takeTurns(TopicPartition partition) {
            boolean atEnd =
                    offsets.get(partition).anyBehind()
                            && consumer.currentLag(partition).orElse(1) <= 0;
            offsets.get(partition)
                    .nextSeek(backlog::isEmpty, atEnd)
                    .ifPresent(offset -> seek(partition, offset));
        }

        private void seek(TopicPartition partition, long offset) {
            // Before the first record, the consumer would be reset and might skip to the end.
            long first = consumer.beginningOffsets(Set.of(partition), BROKER_TIME).get(partition);
            if (first > offset) {
                inlet.refused(
                        "Kafka deleted offsets %d to %d of %s before all were stored; raise the topic's retention or the tenants' limits"
                                .formatted(offset, first - 1, partition));
            }
            consumer.seek(partition, Math.max(first, offset));
        }

        /**
         * Commits each partition up to its first waiting record. A new partition is committed
         * without records too: with {@code initial_offset: latest}, a restart would otherwise skip
         * the records that came in between.
         */
        private void commit(Map<TopicPartition, Map<TenantId, Long>> waiting) {
            Map<TopicPartition, OffsetAndMetadata> changed = new HashMap<>();
            for (TopicPartition partition : consumer.assignment()) {
                Optional<Long> position = position(partition);
                if (position.isPresent()) {
                    offsets.get(partition).readUpTo(position.get());
                    OffsetAndMetadata offset =
                            offsets.get(partition)
                                    .toCommit(waiting.getOrDefault(partition, Map.of()));
                    if (!offset.equals(committed.get(partition))) {
                        changed.put(partition, offset);
                    }
                }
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
                        "{}: no answer from the brokers at {}, will retry: {}",
                        key,
                        settings.get(ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG),
                        environment.clients().explainTimeout(settings));
            }
        }

        @Override
        public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
            backlog.remove(partitions);
            partitions.forEach(committed::remove);
            partitions.forEach(offsets::remove);
        }

        @Override
        public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
            Map<TopicPartition, OffsetAndMetadata> commits =
                    consumer.committed(Set.copyOf(partitions), BROKER_TIME);
            for (TopicPartition partition : partitions) {
                TenantOffsets positions =
                        new TenantOffsets(
                                tenants.mapping(),
                                environment.maxMetadataLength(),
                                commits.get(partition));
                offsets.put(partition, positions);
                positions.nextSeek(_ -> false, false).ifPresent(offset -> seek(partition, offset));
            }
        }
    }

    /** Stops after the records that are being stored, and leaves the consumer group. */
    @Override
    public void close() {
        stop.countDown();
        Uninterruptibles.joinUninterruptibly(thread);
        disconnect();
    }
}
