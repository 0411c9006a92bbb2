package io.tempo.core.ingest.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.testing.BatchDamage;
import io.tempo.core.testing.kafka.SimulatedKafka;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Logs that are damaged on the disk of their BROKER. */
class UnreadableBatchTest {

    private static final int BATCH = 3;

    /** When a cycle of ten seconds began, an hour ago. */
    private static final long T0 = (System.currentTimeMillis() - 3_600_000) / 10_000 * 10_000;

    private static final SimulatedKafka BROKER = SimulatedKafka.threaded();

    @AfterAll
    static void stopBroker() {
        BROKER.close();
    }

    /** Of seven batches the second, the fourth and the last two. */
    @ParameterizedTest
    @EnumSource(names = {"RECORDS", "VERSION"})
    void theLogCanBeReadAgainAfterADamagedBatch(BatchDamage damage) throws Exception {
        TopicPartition partition = new TopicPartition("damaged-" + damage.name(), 0);
        write(partition, 7);
        BROKER.damage(partition.toString(), damage, 4, 9, 15, 20);
        List<Long> read = new ArrayList<>();
        try (Consumer<byte[], byte[]> consumer = consumer();
                Consumer<byte[], byte[]> probe = BROKER.consumer(probeSettings())) {
            consumer.assign(List.of(partition));
            consumer.seek(partition, 0);
            long end = consumer.endOffsets(Set.of(partition)).get(partition);
            assertThat(end).isEqualTo(7 * BATCH);
            while (consumer.position(partition) < end) {
                try {
                    for (ConsumerRecord<byte[], byte[]> record :
                            consumer.poll(Duration.ofMillis(100))) {
                        read.add(record.offset());
                    }
                } catch (KafkaException e) {
                    assertThat(e).matches(UnreadableBatch::isOne);
                    long from = consumer.position(partition);
                    long next = UnreadableBatch.readableFrom(probe, partition, from, end);
                    assertThat(next).isGreaterThan(from);
                    consumer.seek(partition, next);
                }
            }
            assertThat(UnreadableBatch.readableFrom(probe, partition, 1, end)).isEqualTo(1);
        }
        assertThat(read).containsExactly(0L, 1L, 2L, 6L, 7L, 8L, 12L, 13L, 14L);
    }

    /** Kafka reads the first batch of a cycle when it is asked where the cycle begins. */
    @Test
    void sectionsAreFoundThoughACycleBeginsWithADamagedBatch() throws Exception {
        TopicPartition partition = new TopicPartition("cycles", 0);
        write(partition, 5);
        BROKER.damage("cycles-0", BatchDamage.RECORDS, 2 * BATCH);
        SectionSize size = new SectionSize(Duration.ofSeconds(10), SectionSize.MOST_BYTES);
        // The client asks for a damaged batch until this time is up, twice.
        Map<String, Object> impatient = Map.of("default.api.timeout.ms", 300);
        try (Consumer<byte[], byte[]> consumer = consumer(impatient)) {
            LogOffsetLookup times = new LogOffsetLookup(consumer, () -> consumer(Map.of()));
            assertThat(SectionStart.cycle(times, partition, size, 0, T0))
                    .isEqualTo(size.cycleOf(T0));
            assertThat(SectionStart.before(times, partition, size, T0 + 25_000))
                    .isEqualTo(new SectionStart(0, true));
        }
    }

    @Test
    void theDamagedPartitionIsFoundAmongOthers() throws Exception {
        List<TopicPartition> all = new ArrayList<>();
        for (int p = 0; p < 12; p++) {
            all.add(new TopicPartition("many", p));
        }
        write(all.get(11), 1);
        BROKER.damage("many-11", BatchDamage.RECORDS, 0);
        KafkaException failure = failure(all);
        assertThat(UnreadableBatch.partition(failure, all)).contains(all.get(11));
        assertThat(UnreadableBatch.partition(failure, all.subList(0, 11))).isEmpty();
    }

    @Test
    void aDamagedHeaderThatIsFetchedFirstDoesNotTellItsPartition() throws Exception {
        List<TopicPartition> all = List.of(new TopicPartition("header", 0));
        write(all.getFirst(), 1);
        BROKER.damage("header-0", BatchDamage.VERSION, 0);
        KafkaException failure = failure(all);
        assertThat(UnreadableBatch.isOne(failure)).isTrue();
        assertThat(UnreadableBatch.partition(failure, all)).isEmpty();
    }

    /** What reading some partitions from their beginning fails with. */
    private static KafkaException failure(List<TopicPartition> partitions) {
        try (Consumer<byte[], byte[]> consumer = consumer()) {
            consumer.assign(partitions);
            consumer.seekToBeginning(partitions);
            while (true) {
                consumer.poll(Duration.ofMillis(100));
            }
        } catch (KafkaException e) {
            return e;
        }
    }

    @Test
    void otherFailuresAreNone() {
        assertThat(UnreadableBatch.isOne(new KafkaException("Unexpected error"))).isFalse();
        assertThat(UnreadableBatch.isOne(new KafkaException(new TimeoutException()))).isFalse();
        assertThat(UnreadableBatch.isOne(new TimeoutException("no answer"))).isFalse();
    }

    // ---- the broker ----

    /** Makes a topic with this partition, and in it so many batches, six seconds apart. */
    private static void write(TopicPartition partition, int batches) throws Exception {
        NewTopic topic = new NewTopic(partition.topic(), partition.partition() + 1, (short) 1);
        try (Admin admin = BROKER.admin()) {
            admin.createTopics(List.of(topic)).all().get();
        }
        try (Producer<byte[], byte[]> producer =
                BROKER.producer(
                        Map.of(
                                "bootstrap.servers",
                                BROKER.address(),
                                "key.serializer",
                                ByteArraySerializer.class,
                                "value.serializer",
                                ByteArraySerializer.class,
                                "linger.ms",
                                60_000))) {
            for (int b = 0; b < batches; b++) {
                long time = T0 + b * 6_000L;
                for (int r = 0; r < BATCH; r++) {
                    producer.send(
                            new ProducerRecord<>(
                                    partition.topic(),
                                    partition.partition(),
                                    time,
                                    null,
                                    new byte[100]));
                }
                producer.flush();
            }
        }
    }

    private static Consumer<byte[], byte[]> consumer() {
        return consumer(Map.of());
    }

    private static Consumer<byte[], byte[]> consumer(Map<String, Object> more) {
        Map<String, Object> settings = new HashMap<>(more);
        settings.put("bootstrap.servers", BROKER.address());
        settings.put("auto.offset.reset", "none");
        settings.put("key.deserializer", ByteArrayDeserializer.class);
        settings.put("value.deserializer", ByteArrayDeserializer.class);
        return BROKER.consumer(settings);
    }

    private static Map<String, Object> probeSettings() {
        return UnreadableBatch.probe(
                ConfigLoader.fromYaml("ingest: {kafka: {address: '" + BROKER.address() + "'}}")
                        .ingest()
                        .kafka());
    }
}
