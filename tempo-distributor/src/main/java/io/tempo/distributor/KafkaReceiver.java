package io.tempo.distributor;

import static io.tempo.distributor.KafkaReceiverSettings.BROKER_TIME;

import com.google.common.collect.Sets;
import com.google.common.util.concurrent.Uninterruptibles;

import io.micrometer.core.instrument.Counter;
import io.tempo.core.config.BackoffConfig;
import io.tempo.core.config.KafkaReceiverConfig;
import io.tempo.core.ingest.kafka.LogPositionCheck;
import io.tempo.core.ingest.kafka.client.KafkaClients;
import io.tempo.core.model.SizeThresholds;
import io.tempo.core.model.TenantId;
import io.tempo.core.otlp.OtlpException;
import io.tempo.core.otlp.OtlpScanner;
import io.tempo.core.server.RequestException;
import io.tempo.core.tasks.OutcomeCounter;
import io.tempo.distributor.format.OtlpAssembler;

import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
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
 * skipped, counted and logged, and so are records that Kafka deletes before they are stored. A
 * partition without a commit is read from its beginning; see {@link InitialOffsets}. After Kafka
 * has lost records, reading resumes by the rule of {@link LogPositionCheck}.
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
    private static final Duration CONTACT_INTERVAL = Duration.ofSeconds(10);
    private static final BackoffConfig RETRIES =
            new BackoffConfig(Duration.ofMillis(100), Duration.ofSeconds(10));

    /**
     * The dependencies that a simulation replaces.
     *
     * @param nanoClock a monotonic clock, such as {@link System#nanoTime}
     * @param maxMetadataLength the length limit of a commit's metadata, in characters
     */
    record Environment(KafkaClients clients, LongSupplier nanoClock, int maxMetadataLength) {

        /**
         * The real dependencies. By default, brokers refuse metadata of over 4,096 bytes ({@code
         * offset.metadata.max.bytes}).
         */
        static final Environment REAL =
                new Environment(
                        KafkaClients.REAL,
                        System::nanoTime,
                        SizeThresholds.get("commitMetadataLength", 4_000));
    }

    private final String key;
    private final Map<String, Object> settings;
    private final KafkaTopics topics;
    private final KafkaTenants tenants;
    private final ReceiverEndpoint receiverEndpoint;
    private final Executor workers;
    private final Environment environment;
    private final InitialOffsets initialOffsets;
    private final boolean usesEpochs;
    private final Counter deletedRecords;
    private final Counter truncatedRecords;
    private final OutcomeCounter outcomes;

    /**
     * The last failed commit of each partition. It is kept because a broker outage can last longer
     * than retries are deduplicated.
     */
    private final Map<TopicPartition, FailedCommit> failedCommits = new HashMap<>();

    private final CountDownLatch stop = new CountDownLatch(1);
    private final Thread thread;
    private int failures;

    /** The consumer's session; null before the first step, and after a failure. */
    private Session session;

    /**
     * Creates a receiver without connecting.
     *
     * @param key the configuration key of the receiver's block
     * @throws IOException as {@link #check}
     */
    KafkaReceiver(
            String key,
            KafkaReceiverConfig config,
            KafkaTenants tenants,
            ReceiverEndpoint receiverEndpoint,
            Executor workers,
            Environment environment)
            throws IOException {
        this.key = key;
        this.settings = KafkaReceiverSettings.of(key, config);
        this.topics = new KafkaTopics(key, config);
        this.tenants = tenants;
        this.receiverEndpoint = receiverEndpoint;
        this.workers = workers;
        this.environment = environment;
        initialOffsets = new InitialOffsets(config.initialOffset());
        usesEpochs = config.useLeaderEpoch();
        deletedRecords = receiverEndpoint.metrics().droppedRecords("deleted");
        truncatedRecords = receiverEndpoint.metrics().droppedRecords("truncated");
        outcomes = receiverEndpoint.metrics().addTask("kafka-receiver");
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
            failed(e.toString());
            disconnect();
            return RETRIES.after(++failures);
        }
    }

    private void failed(String reason) {
        outcomes.failed("the Kafka receiver cannot consume topics " + topics + ": " + reason);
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

    /** A commit that has failed, and the one that it was to replace. */
    private record FailedCommit(OffsetAndMetadata previous, TenantCommit stored) {}

    /** The work of one consumer. */
    private final class Session implements ConsumerRebalanceListener {

        private final Consumer<byte[], byte[]> consumer;
        private final KafkaBacklog backlog =
                new KafkaBacklog(receiverEndpoint, workers, environment.nanoClock());
        private final Map<TopicPartition, OffsetAndMetadata> committed = new HashMap<>();

        /** Lacks the new partitions whose beginning is still being looked up. */
        private final Map<TopicPartition, TenantOffsets> offsets = new HashMap<>();

        private long topicCheckNanos = nanos();
        private long contactNanos = nanos();

        Session(Consumer<byte[], byte[]> consumer) {
            this.consumer = consumer;
        }

        void consume() {
            boolean isDue = nanos() - topicCheckNanos >= 0;
            if (isDue || !initialOffsets.knowsTopics()) {
                checkTopics(isDue);
                topicCheckNanos =
                        isDue ? nanos() + TOPIC_CHECK_INTERVAL.toNanos() : topicCheckNanos;
            }
            if (!initialOffsets.knowsTopics()) {
                return;
            }
            ConsumerRecords<byte[], byte[]> records = poll();
            records.partitions().forEach(name -> add(name, records.records(name)));
            consumer.assignment().forEach(this::notePosition);
            // The next offsets also cover offsets that have no record.
            records.nextOffsets().forEach(this::reached);
            backlog.store();
            commit(records.partitions());
            checkContact(!records.isEmpty());
            offsets.forEach(this::takeTurns);
            Set<TopicPartition> paused = new HashSet<>();
            offsets.forEach((partition, positions) -> {
                if (backlog.isFull()
                        || positions.isFull()
                        || (tenants.isSingle() && positions.anyQueued())) {
                    paused.add(partition);
                }
            });
            consumer.pause(paused);
            consumer.resume(Sets.difference(consumer.paused(), paused));
        }

        /**
         * Checks that the brokers are reachable. A consumer waits for lost brokers without an
         * error, as it does for an idle topic.
         */
        private void checkContact(boolean hasFetched) {
            if (!hasFetched && nanos() - contactNanos < CONTACT_INTERVAL.toNanos()) {
                return;
            }
            try {
                if (!hasFetched) {
                    var _ =
                            offsets.isEmpty()
                                    ? consumer.listTopics(BROKER_TIME)
                                    : consumer.committed(Set.copyOf(offsets.keySet()), BROKER_TIME);
                }
                outcomes.succeeded();
            } catch (TimeoutException e) {
                failed(silence());
            }
            contactNanos = nanos();
        }

        private String silence() {
            return "no response from the brokers at %s, will retry: %s"
                    .formatted(
                            settings.get(ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG),
                            environment.clients().explainTimeout(settings));
        }

        private ConsumerRecords<byte[], byte[]> poll() {
            boolean idle =
                    backlog.isEmpty()
                            && offsets.values().stream().noneMatch(TenantOffsets::anyBehind);
            try {
                return consumer.poll(idle ? POLL_TIME : POLL_TIME_WITH_BACKLOG);
            } catch (OffsetOutOfRangeException e) {
                recover(e);
                return ConsumerRecords.empty();
            }
        }

        private void add(TopicPartition partition, List<ConsumerRecord<byte[], byte[]>> records) {
            for (ConsumerRecord<byte[], byte[]> record : records) {
                // Kafka checks only the consumer's position, which may have gone back for a tenant.
                OffsetAndMetadata position = offsetsOf(partition, record.offset()).position();
                if (LogPositionCheck.isReplacement(record, position)) {
                    rewind(
                            partition,
                            new OffsetAndMetadata(record.offset(), position.leaderEpoch(), ""));
                    return;
                }
                add(partition, record);
                reached(partition, LogPositionCheck.after(record));
            }
        }

        private void reached(TopicPartition partition, OffsetAndMetadata position) {
            if (usesEpochs) {
                offsetsOf(partition, position.offset()).reached(position);
            }
        }

        private void add(TopicPartition partition, ConsumerRecord<byte[], byte[]> record) {
            byte[] value = record.value() == null ? new byte[0] : record.value();
            String header = KafkaTenants.header(record.headers());
            Optional<TenantId> tenant = tenantOf(header);
            boolean hasRoom = tenants.isSingle() || tenant.map(backlog::hasRoom).orElse(true);
            Optional<TenantOffsets.Pending> taken =
                    offsetsOf(partition, record.offset())
                            .take(header, tenant, record.offset(), value.length, hasRoom);
            if (taken.isEmpty()) {
                return;
            }
            try {
                TenantId owner = tenant.orElseGet(() -> tenants.of(header)); // throws the reason
                WireFormat.OtlpRequest request =
                        receiverEndpoint
                                .format()
                                .toOtlp(value, value.length, OtlpAssembler.Memory.UNLIMITED);
                // Here the error can name the offset.
                OtlpScanner.scan(request.bytes(), 0, request.length());
                backlog.add(owner, partition, taken.get(), request);
            } catch (RequestException | OtlpException | IllegalArgumentException e) {
                taken.get().skip();
                receiverEndpoint.dropped(
                        "skipped offset %d of %s: %s"
                                .formatted(record.offset(), partition, e.getMessage()));
            }
        }

        private Optional<TenantId> tenantOf(String header) {
            try {
                return Optional.of(tenants.of(header));
            } catch (IllegalArgumentException reportedWhenTaken) {
                return Optional.empty();
            }
        }

        /** The positions in a partition. A new partition begins at the consumer's position. */
        private TenantOffsets offsetsOf(TopicPartition partition, long position) {
            return offsets.computeIfAbsent(partition, _ -> positionsAt(TenantCommit.at(position)));
        }

        private TenantOffsets positionsAt(TenantCommit commit) {
            return new TenantOffsets(environment.maxMetadataLength(), commit);
        }

        private void notePosition(TopicPartition partition) {
            try {
                long position = consumer.position(partition, Duration.ZERO);
                offsetsOf(partition, position).readUpTo(position);
            } catch (TimeoutException unknown) {
                // The offset is still being looked up; a partition without a leader must not delay
                // the others.
            } catch (OffsetOutOfRangeException e) {
                // A new consumer would not know where a truncated partition diverges.
                recover(e);
            }
        }

        /** Goes back for the records of tenants that were passed over, or on to new ones. */
        private void takeTurns(TopicPartition partition, TenantOffsets positions) {
            boolean atEnd = positions.anyBehind() && consumer.currentLag(partition).orElse(1) <= 0;
            positions
                    .nextSeek(backlog::isEmpty, atEnd)
                    .ifPresent(offset -> seek(partition, offset));
        }

        /**
         * Seeks with the latest leader epoch that was read, so that Kafka reports data loss before
         * the offset.
         */
        private void seek(TopicPartition partition, long offset) {
            Optional<Integer> epoch = offsets.get(partition).position().leaderEpoch();
            consumer.seek(partition, new OffsetAndMetadata(offset, epoch, ""));
        }

        private void recover(OffsetOutOfRangeException e) {
            e.offsetOutOfRangePartitions().forEach((name, offset) -> recover(name, offset, e));
        }

        /** Reads on in a partition that does not have the consumer's position. */
        private void recover(TopicPartition partition, long position, OffsetOutOfRangeException e) {
            TenantOffsets positions = offsetsOf(partition, position);
            long oldest = consumer.beginningOffsets(Set.of(partition), BROKER_TIME).get(partition);
            if (position < oldest) {
                long lostFrom = positions.skipTo(oldest);
                seek(partition, positions.position().offset());
                reportDeleted(partition, lostFrom, oldest);
                return;
            }
            if (!recreated(Set.of(partition)).isEmpty()) {
                readRecreated(partition);
                return;
            }
            // Without its epoch, which would only make the consumer fail again.
            OffsetAndMetadata next = new OffsetAndMetadata(positions.position().offset());
            rewind(
                    partition,
                    LogPositionCheck.intactUpTo(
                            next,
                            LogPositionCheck.divergence(e, partition).filter(_ -> usesEpochs),
                            consumer.endOffsets(Set.of(partition), BROKER_TIME).get(partition)));
        }

        /** The partitions whose commit is gone: Kafka deletes commits with their topic. */
        private List<TopicPartition> recreated(Set<TopicPartition> partitions) {
            Set<TopicPartition> asked =
                    Set.copyOf(Sets.intersection(partitions, committed.keySet()));
            Map<TopicPartition, OffsetAndMetadata> commits =
                    asked.isEmpty() ? Map.of() : consumer.committed(asked, BROKER_TIME);
            return asked.stream().filter(name -> commits.get(name) == null).toList();
        }

        private void readRecreated(TopicPartition partition) {
            long oldest = consumer.beginningOffsets(Set.of(partition), BROKER_TIME).get(partition);
            log.error(
                    "{}: {} has lost its committed offset, so the topic was recreated. Reading it"
                            + " from its beginning; records of the former topic that were not"
                            + " stored are lost",
                    key,
                    partition);
            countUnstored(partition, 0);
            committed.remove(partition);
            backlog.remove(Set.of(partition));
            resume(partition, TenantCommit.at(oldest));
        }

        /** Resumes in a log that has lost records. */
        private void rewind(TopicPartition partition, OffsetAndMetadata intact) {
            TenantCommit stored = offsets.get(partition).stored();
            log.error(
                    "{}: the brokers have lost records of {}, which was read up to offset {}; {}",
                    key,
                    partition,
                    stored.next(),
                    LogPositionCheck.describeResumption(intact));
            countUnstored(partition, intact.offset());
            backlog.remove(Set.of(partition));
            resume(partition, stored.truncate(intact));
        }

        /** Counts the lost records from the first one on that was read and not stored. */
        private void countUnstored(TopicPartition partition, long lostFrom) {
            TenantCommit stored = offsets.get(partition).stored();
            truncatedRecords.increment(
                    (double) Math.max(0, stored.next() - Math.max(lostFrom, stored.offset())));
        }

        private void reportDeleted(TopicPartition partition, long from, long oldest) {
            if (from < oldest) {
                deletedRecords.increment((double) (oldest - from));
                log.error(
                        "{}: data loss in {}: Kafka deleted {} records, offsets {} to {}, before"
                            + " all of them were stored; resuming at the oldest retained record."
                            + " Raise the topic's retention or the tenants' limits",
                        key,
                        partition,
                        oldest - from,
                        from,
                        oldest - 1);
            }
        }

        private void resume(TopicPartition partition, TenantCommit commit) {
            offsets.put(partition, positionsAt(commit));
            seek(partition, commit.next());
        }

        /**
         * Commits what is stored. A new partition is committed without records too.
         *
         * @param fetched the partitions that have just had records
         */
        private void commit(Set<TopicPartition> fetched) {
            Map<TopicPartition, OffsetAndMetadata> changed = new HashMap<>();
            offsets.forEach((partition, positions) -> {
                OffsetAndMetadata offset = positions.toCommit();
                if (!offset.equals(committed.get(partition))) {
                    changed.put(partition, offset);
                }
            });
            if (changed.isEmpty()) {
                return;
            }
            try {
                // A backlog can outlast its topic, whose successor must not get its offsets.
                for (TopicPartition name : recreated(Sets.difference(changed.keySet(), fetched))) {
                    readRecreated(name);
                    changed.put(name, offsets.get(name).toCommit());
                }
                consumer.commitSync(changed, BROKER_TIME);
            } catch (KafkaException e) {
                for (TopicPartition name :
                        Sets.intersection(changed.keySet(), committed.keySet())) {
                    failedCommits.put(
                            name,
                            new FailedCommit(committed.get(name), offsets.get(name).stored()));
                }
                throw e;
            }
            committed.putAll(changed);
            failedCommits.keySet().removeAll(changed.keySet());
            failures = 0;
        }

        private void checkTopics(boolean warn) {
            try {
                List<String> existing = topics.existing(consumer, BROKER_TIME);
                initialOffsets.found(existing);
                for (String topic : topics.missing(existing)) {
                    log.warn(
                            "{}: the brokers have no topic {}; it is consumed from its beginning"
                                    + " once it exists",
                            key,
                            topic);
                }
            } catch (TimeoutException e) {
                failed(silence());
                if (warn) {
                    log.warn("{}: {}", key, silence());
                }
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
            initialOffsets.commit(consumer);
            Map<TopicPartition, OffsetAndMetadata> commits =
                    consumer.committed(Set.copyOf(partitions), BROKER_TIME);
            for (TopicPartition partition : partitions) {
                OffsetAndMetadata commit = commits.get(partition);
                if (commit == null) {
                    consumer.seekToBeginning(Set.of(partition));
                } else {
                    committed.put(partition, commit);
                    TenantCommit stored = storedOf(partition, commit);
                    resume(partition, usesEpochs ? stored : stored.withEpoch(Optional.empty()));
                }
            }
        }

        private TenantCommit storedOf(TopicPartition partition, OffsetAndMetadata commit) {
            FailedCommit failed = failedCommits.get(partition);
            if (failed != null && failed.previous.equals(commit)) {
                return failed.stored;
            }
            failedCommits.remove(partition);
            try {
                return TenantCommit.parse(commit);
            } catch (IllegalArgumentException e) {
                log.warn(
                        "{}: ignoring the metadata of offset {} of {}, so later records may be"
                                + " stored twice: {}",
                        key,
                        commit.offset(),
                        partition,
                        e.getMessage());
                return TenantCommit.at(commit.offset());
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
