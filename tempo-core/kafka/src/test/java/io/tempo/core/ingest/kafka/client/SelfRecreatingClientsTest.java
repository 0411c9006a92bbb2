package io.tempo.core.ingest.kafka.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tempo.core.config.IngestConfig;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.ingest.kafka.SpanLogAssignor;
import io.tempo.core.testing.BatchDamage;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.kafka.SimulatedKafka;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.LogTruncationException;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.WakeupException;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

final class SelfRecreatingClientsTest implements ConsumerRebalanceListener {

    private static final TopicPartition FIRST = new TopicPartition("spans", 0);
    private static final TopicPartition SECOND = new TopicPartition("spans", 1);
    private static final IngestConfig.Kafka CONFIG = ConfigLoader.fromYaml("").ingest().kafka();
    private static final Map<String, Object> PRODUCER =
            Map.of(
                    "bootstrap.servers", "simulated:9092",
                    "key.serializer", ByteArraySerializer.class,
                    "value.serializer", ByteArraySerializer.class);

    private final SimulatedKafka kafka = SimulatedKafka.threaded();
    private final AtomicLong wallMillis = new AtomicLong(1_000_000_000);
    private final ClockRollbackDetector clock = new ClockRollbackDetector(wallMillis::get);
    private final AtomicInteger created = new AtomicInteger();
    private final KafkaClients clients = new SelfRecreatingClients(new Counting(), clock);
    private final List<String> events = new ArrayList<>();
    private boolean resolves = true;

    private final class Counting implements KafkaClients {
        @Override
        public Consumer<byte[], byte[]> consumer(Map<String, Object> settings) {
            if (!resolves) {
                throw new KafkaException("No resolvable bootstrap urls");
            }
            created.incrementAndGet();
            return kafka.consumer(settings);
        }

        @Override
        public Producer<byte[], byte[]> producer(Map<String, Object> settings) {
            created.incrementAndGet();
            return kafka.producer(settings);
        }

        @Override
        public Admin admin(Map<String, Object> settings) {
            created.incrementAndGet();
            return kafka.admin(settings);
        }
    }

    @BeforeEach
    void createTopic() throws Exception {
        try (Admin admin = kafka.admin()) {
            admin.createTopics(List.of(new NewTopic("spans", 2, (short) 1))).all().get();
        }
    }

    @AfterEach
    void stop() {
        kafka.close();
    }

    @Override
    public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
        partitions.forEach(partition -> events.add("+" + partition.partition()));
    }

    @Override
    public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
        partitions.forEach(partition -> events.add("-" + partition.partition()));
    }

    private void step(Duration by) {
        wallMillis.addAndGet(by.toMillis());
        clock.check();
    }

    private void write(TopicPartition partition, int records) throws Exception {
        try (Producer<byte[], byte[]> producer = kafka.producer(PRODUCER)) {
            for (int i = 0; i < records; i++) {
                producer.send(record(partition)).get();
            }
        }
    }

    private static ProducerRecord<byte[], byte[]> record(TopicPartition partition) {
        return new ProducerRecord<>("spans", partition.partition(), null, new byte[1]);
    }

    /** The next records, as partition@offset. */
    private List<String> read(Consumer<?, ?> consumer) {
        List<String> records = new ArrayList<>();
        Eventually.until(
                "records",
                () -> {
                    kafka.advance(Duration.ofMillis(200));
                    consumer.poll(Duration.ZERO)
                            .forEach(record ->
                                    records.add(record.partition() + "@" + record.offset()));
                    return !records.isEmpty();
                });
        return records;
    }

    private Consumer<byte[], byte[]> member(boolean isStatic) {
        Map<String, Object> settings = KafkaClientSettings.reader(CONFIG, "group");
        settings.put("auto.offset.reset", "earliest");
        if (isStatic) {
            SpanLogAssignor.join(settings, CONFIG, "member-0");
        }
        Consumer<byte[], byte[]> consumer = clients.consumer(settings);
        consumer.subscribe(List.of("spans"), this);
        return consumer;
    }

    private Consumer<byte[], byte[]> reader() {
        Consumer<byte[], byte[]> consumer = clients.consumer(KafkaClientSettings.consumer(CONFIG));
        consumer.assign(List.of(FIRST));
        consumer.seek(FIRST, 0);
        return consumer;
    }

    @Test
    void staticMemberKeepsItsPartitionsPositionsAndPauses() throws Exception {
        write(FIRST, 2);
        try (Consumer<byte[], byte[]> consumer = member(/* isStatic= */ true)) {
            assertThat(read(consumer)).containsExactly("0@0", "0@1");
            consumer.pause(Set.of(SECOND));
            consumer.seek(SECOND, 1);
            write(SECOND, 2);
            write(FIRST, 1);

            step(Duration.ofHours(-1));

            assertThat(read(consumer)).containsExactly("0@2");
            consumer.resume(Set.of(SECOND));
            assertThat(read(consumer)).containsExactly("1@1");
            assertThat(events).containsExactlyInAnyOrder("+0", "+1");
            assertThat(created).hasValue(2);
        }
    }

    @Test
    void staticMemberKeepsItsPartitionsWhileKafkaIsDown() throws Exception {
        write(FIRST, 3);
        try (Consumer<byte[], byte[]> consumer = member(/* isStatic= */ true)) {
            read(consumer);
            kafka.kill();
            step(Duration.ofHours(-1));
            assertThat(consumer.poll(Duration.ZERO)).isEmpty();

            assertThat(consumer.assignment()).containsExactlyInAnyOrder(FIRST, SECOND);
            consumer.seek(FIRST, 2);
            kafka.start();

            assertThat(read(consumer)).containsExactly("0@2");
            assertThat(events).containsExactlyInAnyOrder("+0", "+1");
        }
    }

    @Test
    void otherMemberLeavesAndJoinsAgain() throws Exception {
        write(FIRST, 1);
        try (Consumer<byte[], byte[]> consumer = member(/* isStatic= */ false)) {
            read(consumer);
            consumer.commitSync();
            events.clear();
            write(FIRST, 1);

            step(Duration.ofHours(-1));

            assertThat(read(consumer)).containsExactly("0@1");
            assertThat(events).containsExactlyInAnyOrder("-0", "-1", "+0", "+1");
        }
    }

    @Test
    void successorStillDetectsATruncatedLog() throws Exception {
        write(FIRST, 3);
        try (Consumer<byte[], byte[]> consumer = reader()) {
            read(consumer);
            kafka.damage("spans-0", BatchDamage.CUT, 1);
            write(FIRST, 5);
            step(Duration.ofHours(-1));

            assertThatThrownBy(() -> consumer.poll(Duration.ZERO))
                    .isInstanceOf(LogTruncationException.class);
        }
    }

    @Test
    void stepEndsAStalledPoll() throws Exception {
        CountDownLatch polling = new CountDownLatch(1);
        try (Consumer<byte[], byte[]> consumer = reader()) {
            kafka.beforeEachCall((_, _) -> polling.countDown());
            var stalled = CompletableFuture.supplyAsync(() -> consumer.poll(Duration.ofDays(1)));
            polling.await();

            wallMillis.addAndGet(-60_000);

            Eventually.until("the poll ends", stalled::isDone);
            assertThat(stalled.get()).isEmpty();
        }
    }

    @Test
    void onlyTheOwnersWakeupIsReportedAsOne() {
        try (Consumer<byte[], byte[]> consumer = reader()) {
            step(Duration.ofHours(-1));
            assertThatThrownBy(() -> consumer.endOffsets(Set.of(FIRST)))
                    .isInstanceOf(RetriableException.class);

            consumer.wakeup();
            assertThatThrownBy(() -> consumer.poll(Duration.ZERO))
                    .isInstanceOf(WakeupException.class);
        }
    }

    @Test
    void consumerGoesOnUntilASuccessorCanBeCreated() throws Exception {
        write(FIRST, 1);
        try (Consumer<byte[], byte[]> consumer = reader()) {
            resolves = false;
            step(Duration.ofHours(-1));
            assertThat(read(consumer)).containsExactly("0@0");

            resolves = true;
            write(FIRST, 1);
            assertThat(read(consumer)).containsExactly("0@1");
            assertThat(created).hasValue(2);
        }
    }

    @Test
    void onlyALargeBackwardStepRecreatesClients() throws Exception {
        try (Consumer<byte[], byte[]> consumer = reader();
                Producer<byte[], byte[]> producer = clients.producer(PRODUCER);
                Admin admin = clients.admin(KafkaClientSettings.of(CONFIG))) {
            // A pause of the process looks like the forward step.
            for (int seconds : new int[] {3_600, -2, 10, -4, 10, -3_600}) {
                step(Duration.ofSeconds(seconds));
                long offset = producer.send(record(FIRST)).get().offset();
                assertThat(read(consumer)).containsExactly("0@" + offset);
                assertThat(admin.listTopics().names().get()).containsExactly("spans");
                assertThat(created).hasValue(seconds == -3_600 ? 6 : 3);
            }
        }
    }
}
