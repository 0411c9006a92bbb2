package io.tempo.livestore.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.CodedOutputStream;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.config.Config;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.ingest.kafka.BlocksKnown;
import io.tempo.core.ingest.kafka.SpanLogTick;
import io.tempo.core.ingest.kafka.client.KafkaClients;
import io.tempo.core.model.TenantId;
import io.tempo.core.recent.RecentPart;
import io.tempo.core.recent.RecentPartitions.NotOwnedException;
import io.tempo.core.recent.RecentPartitions.Opened;
import io.tempo.core.recent.RecentView;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.KafkaBroker;
import io.tempo.core.testing.kafka.SimulatedKafka;
import io.tempo.livestore.FixedPolicy;
import io.tempo.livestore.LiveStoreKit;
import io.tempo.livestore.LiveStoreKit.SpanKey;
import io.tempo.livestore.LiveStoreSettings;
import io.tempo.livestore.Requests;
import io.tempo.livestore.SectionStores;
import io.tempo.livestore.TenantPolicy;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArraySerializer;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.function.Predicate;

/** A topic of a real broker, what was written to it, and live-stores that read it. */
final class KafkaKit implements AutoCloseable {

    static final TenantId TENANT = new TenantId("acme");
    static final Predicate<UUID> NOTHING_STORED = block -> false;

    /** Nobody is taken for gone in the time of a test, however long the machine stands still. */
    static final Duration SESSION = Duration.ofMinutes(5);

    static final Duration AFTER_BLOCKS = Duration.ofMillis(500);

    final String topic;
    final int partitionCount;

    /** Spans that are in each partition. */
    final List<Set<SpanKey>> written = new ArrayList<>();

    final SimulatedKafka broker = SimulatedKafka.threaded();

    /** Of the live-stores that are started from now on. */
    KafkaClients clients = broker;

    private final Path directory;
    private final Admin admin;
    private final Producer<byte[], byte[]> producer;
    private final List<KafkaLiveStore> stores = new ArrayList<>();
    private final Map<KafkaLiveStore, SimpleMeterRegistry> registries = new HashMap<>();
    private long nextSpan = 1;

    /** Holds for live-stores that are started from now on. */
    TenantPolicy policy = FixedPolicy.NO_LIMITS;

    KafkaKit(Path directory, String topic, int partitionCount) throws Exception {
        this(directory, new NewTopic(topic, partitionCount, (short) 1), partitionCount);
    }

    KafkaKit(Path directory, NewTopic created, int partitionCount) throws Exception {
        this.directory = directory;
        this.topic = created.name();
        this.partitionCount = partitionCount;
        admin = broker.admin();
        admin.createTopics(List.of(created)).all().get();
        producer =
                broker.producer(
                        Map.of(
                                "bootstrap.servers",
                                broker.address(),
                                "key.serializer",
                                ByteArraySerializer.class,
                                "value.serializer",
                                ByteArraySerializer.class));
        for (int p = 0; p < partitionCount; p++) {
            written.add(new HashSet<>());
        }
    }

    // ---- the log ----

    /** Writes a trace with some spans; gives the record's offset. */
    long write(int partition, long trace, int spans, Instant at) throws Exception {
        byte[] request = Requests.trace(trace, nextSpan, spans, at);
        nextSpan += spans;
        written.get(partition).addAll(LiveStoreKit.keys(request));
        return writeRecord(
                partition,
                TENANT.value().getBytes(StandardCharsets.UTF_8),
                value(trace, request),
                at);
    }

    /** Writes a trace whose spans nobody will read. */
    long writeLost(int partition, long trace, int spans, Instant at) throws Exception {
        Set<SpanKey> before = Set.copyOf(written.get(partition));
        long offset = write(partition, trace, spans, at);
        written.get(partition).retainAll(before);
        return offset;
    }

    long writeRecord(int partition, byte[] key, byte[] value, Instant at) throws Exception {
        return producer.send(new ProducerRecord<>(topic, partition, at.toEpochMilli(), key, value))
                .get()
                .offset();
    }

    long tick(int partition, Instant at) throws Exception {
        return producer.send(SpanLogTick.record(topic, partition, at.toEpochMilli()))
                .get()
                .offset();
    }

    /** An encoded PushBytesRequest with one trace. */
    static byte[] value(long trace, byte[] request) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        CodedOutputStream out = CodedOutputStream.newInstance(bytes);
        try {
            out.writeByteArray(2, request);
            out.writeBytes(3, Requests.traceId(trace));
            out.flush();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return bytes.toByteArray();
    }

    /** Block-builders have made blocks up to an offset, and say nothing more of it. */
    void inBlocks(int partition, long offset) throws Exception {
        committed(partition, new OffsetAndMetadata(offset));
    }

    /** Block-builders have made blocks up to an offset. */
    void inBlocks(int partition, long offset, BlocksKnown known) throws Exception {
        committed(partition, new OffsetAndMetadata(offset, "section=0 " + known.encode()));
    }

    void committed(int partition, OffsetAndMetadata offset) throws Exception {
        admin.alterConsumerGroupOffsets(
                        "block-builder", Map.of(new TopicPartition(topic, partition), offset))
                .all()
                .get();
    }

    /** Kafka's retention deletes the records before an offset. */
    void deleteBefore(int partition, long offset) throws Exception {
        admin.deleteRecords(
                        Map.of(
                                new TopicPartition(topic, partition),
                                RecordsToDelete.beforeOffset(offset)))
                .all()
                .get();
    }

    /** Somebody deletes the topic, and makes one of the same name. */
    void recreate() throws Exception {
        admin.deleteTopics(List.of(topic)).all().get();
        await(
                "the topic",
                () -> {
                    try {
                        admin.createTopics(List.of(new NewTopic(topic, partitionCount, (short) 1)))
                                .all()
                                .get();
                        return true;
                    } catch (ExecutionException stillThere) {
                        return false;
                    } catch (InterruptedException e) {
                        throw new AssertionError(e);
                    }
                });
        written.forEach(Set::clear);
    }

    Admin admin() {
        return admin;
    }

    // ---- live-stores ----

    Config config(String instance, String zone, String more) {
        return config(instance, zone, instance, more);
    }

    Config config(String instance, String zone, String folder, String more) {
        return config(broker.address(), instance, zone, folder, more);
    }

    /** Of a live-store that is {@link KafkaBroker#SASL_USER} for Kafka. */
    Config configOfUser(String instance) {
        String address =
                "%s\n    sasl_username: %s\n    sasl_password: '%s'"
                        .formatted(
                                broker.address(), KafkaBroker.SASL_USER, KafkaBroker.SASL_PASSWORD);
        return config(address, instance, "", instance, "");
    }

    private Config config(
            String address, String instance, String zone, String folder, String more) {
        return ConfigLoader.fromYaml(
                """
                ingest:
                  kafka:
                    address: %s
                    topic: %s
                    auto_create_topic_enabled: false
                    consumer_group_lag_metric_update_interval: 1h
                block_builder:
                  consume_cycle_duration: 1s
                live_store:
                  ring: {instance_id: %s, instance_zone: %s}
                  commit_interval: 100ms
                  wal: {path: %s}
                  flush_check_period: 200ms
                  max_block_duration: 400ms
                %s
                """
                        .formatted(
                                address,
                                topic,
                                instance,
                                zone,
                                directory.resolve(topic).resolve(folder),
                                more));
    }

    KafkaLiveStore start(String instance, String zone) throws IOException {
        return start(instance, zone, "");
    }

    KafkaLiveStore start(String instance, String zone, String more) throws IOException {
        return start(config(instance, zone, more), 256 << 20, SESSION, 9095);
    }

    KafkaLiveStore start(Config config, long memory, Duration session, int port)
            throws IOException {
        return start(config, memory, session, AFTER_BLOCKS, port);
    }

    KafkaLiveStore start(
            Config config, long memory, Duration session, Duration afterBlocks, int port)
            throws IOException {
        return start(config, memory, session, afterBlocks, port, broker.clock());
    }

    KafkaLiveStore start(String instance, Clock clock) throws IOException {
        return start(config(instance, "", ""), 256 << 20, SESSION, AFTER_BLOCKS, 9095, clock);
    }

    private KafkaLiveStore start(
            Config config,
            long memory,
            Duration session,
            Duration afterBlocks,
            int port,
            Clock clock)
            throws IOException {
        SimpleMeterRegistry registry = new SimpleMeterRegistry();
        LiveStoreSettings settings =
                LiveStoreSettings.of(config.liveStore(), config.storage().trace().block(), memory);
        KafkaLiveStore store =
                new KafkaLiveStore(
                        withTimes(
                                KafkaLiveStoreSettings.of(config, "127.0.0.1:" + port),
                                session,
                                Duration.ofMillis(100),
                                afterBlocks),
                        new SectionStores(settings, policy, clock, registry),
                        clients,
                        clock,
                        () -> Duration.ofMillis(broker.clock().millis()).toNanos(),
                        registry);
        store.start();
        stores.add(store);
        registries.put(store, registry);
        return store;
    }

    SimpleMeterRegistry registry(KafkaLiveStore store) {
        return registries.get(store);
    }

    void kill(KafkaLiveStore store) {
        stores.remove(store);
        store.abandon();
    }

    void stop(KafkaLiveStore store) {
        stores.remove(store);
        store.close();
    }

    // ---- asking ----

    /** The partitions of a live-store, ascending. */
    static Set<Integer> owned(KafkaLiveStore store) {
        Set<Integer> partitions = new TreeSet<>();
        store.status().partitions().forEach(p -> partitions.add(p.partition()));
        return partitions;
    }

    /** Every span that a live-store has of a partition, and how often. */
    static Map<SpanKey, Integer> spans(KafkaLiveStore store, int partition, Predicate<UUID> stored)
            throws IOException {
        Map<SpanKey, Integer> spans = new HashMap<>();
        try (RecentView view = store.open(TENANT, partition, stored).view()) {
            for (RecentPart part : view.parts()) {
                LiveStoreKit.addAll(part, spans);
            }
        } catch (NotOwnedException e) {
            return Map.of();
        }
        return spans;
    }

    static Map<SpanKey, Integer> spans(KafkaLiveStore store, int partition) throws IOException {
        return spans(store, partition, NOTHING_STORED);
    }

    /** Whether a live-store has a partition, and says that nothing of it is missing. */
    static boolean isCurrent(KafkaLiveStore store, int partition) {
        try {
            Opened opened = store.open(TENANT, partition, NOTHING_STORED);
            opened.view().close();
            return opened.lag().isZero();
        } catch (NotOwnedException e) {
            return false;
        }
    }

    /** Waits until a live-store has everything of a partition. */
    void awaitAll(KafkaLiveStore store, int partition) {
        await("everything of partition " + partition, () -> hasAll(store, partition));
    }

    /**
     * Waits until partitions are shared out evenly among these, and each is with one of them with
     * everything in it, each span once.
     */
    void awaitEachOnce(KafkaLiveStore... zone) {
        try {
            await(
                    "every span is with one of these",
                    () -> {
                        for (KafkaLiveStore store : zone) {
                            if (owned(store).size() < partitionCount / zone.length) {
                                return false;
                            }
                        }
                        for (int p = 0; p < partitionCount; p++) {
                            int owners = 0;
                            for (KafkaLiveStore store : zone) {
                                owners += hasAll(store, p) ? 1 : 0;
                            }
                            if (owners != 1) {
                                return false;
                            }
                        }
                        return true;
                    });
        } catch (AssertionError e) {
            throw new AssertionError(describe(zone), e);
        }
    }

    private String describe(KafkaLiveStore... zone) {
        StringBuilder text = new StringBuilder();
        for (KafkaLiveStore store : zone) {
            text.append('\n').append(store.status());
            for (int p : owned(store)) {
                text.append("\nhas of ").append(p).append(": ").append(parts(store, p));
            }
        }
        for (int p = 0; p < partitionCount; p++) {
            text.append("\npartition ").append(p).append(" of ").append(written.get(p).size());
        }
        return text.toString();
    }

    private static String parts(KafkaLiveStore store, int partition) {
        StringBuilder text = new StringBuilder();
        try (RecentView view = store.open(TENANT, partition, NOTHING_STORED).view()) {
            for (RecentPart part : view.parts()) {
                Map<SpanKey, Integer> spans = new HashMap<>();
                LiveStoreKit.addAll(part, spans);
                text.append(part.getClass().getSimpleName())
                        .append(' ')
                        .append(spans.size())
                        .append(' ');
            }
        } catch (NotOwnedException | IOException e) {
            return e.toString();
        }
        return text.toString();
    }

    private boolean hasAll(KafkaLiveStore store, int partition) {
        try {
            Map<SpanKey, Integer> spans = spans(store, partition);
            assertThat(spans.values()).as("no span twice").allMatch(n -> n == 1);
            assertThat(written.get(partition)).containsAll(spans.keySet());
            return spans.size() == written.get(partition).size();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** The time of the brokers, and of live-stores without another. */
    Instant now() {
        return broker.clock().instant();
    }

    /** Waits as {@link Eventually#until}; the brokers' time passes quickly meanwhile. */
    void await(String awaited, Eventually.Condition condition) {
        Eventually.until(
                awaited,
                () -> {
                    boolean holds = condition.holds();
                    if (!holds) {
                        broker.advance(Duration.ofMillis(200));
                    }
                    return holds;
                });
    }

    @Override
    public void close() {
        // In order: they leave the group, in which other tests are next.
        stores.forEach(KafkaLiveStore::close);
        producer.close(Duration.ZERO);
        admin.close(Duration.ZERO);
        broker.close();
    }

    private static KafkaLiveStoreSettings withTimes(
            KafkaLiveStoreSettings base, Duration session, Duration ask, Duration afterInBlocks) {
        return new KafkaLiveStoreSettings(
                base.kafka(),
                base.member(),
                base.group(),
                base.size(),
                base.keep(),
                afterInBlocks,
                base.commitInterval(),
                base.readinessTargetLag(),
                base.readinessMaxWait(),
                base.leaveOnClose(),
                session,
                ask);
    }
}
