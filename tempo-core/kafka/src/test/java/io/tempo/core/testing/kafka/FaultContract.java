package io.tempo.core.testing.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tempo.core.ingest.kafka.UnreadableBatch;
import io.tempo.core.testing.BatchDamage;

import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.ListOffsetsResult;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.LogTruncationException;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Future;

/** Brokers that are unavailable, have corrupt files, or have lost records. */
abstract class FaultContract extends KafkaContract {

    private static final long T0 = System.currentTimeMillis() - 3_600_000;
    private static final Duration SHORT = Duration.ofMillis(300);

    /** Damages batches while no broker runs. */
    abstract void damageStopped(String partition, BatchDamage damage, long... offsets);

    /** Creates a topic with two partitions, of which one has no leader. */
    abstract void createWithoutLeader(String name, int partition) throws Exception;

    /** One restart for all, since a real broker takes some seconds for it. */
    @Test
    void brokersComeBackWithDamagedFiles() throws Exception {
        String base = topic;
        for (String name : List.of("records", "header", "first", "cut")) {
            topic = base + name;
            create(1);
            writeBatches(T0, 4, 3);
        }
        Consumer<byte[], byte[]> hasRead = consumer();
        hasRead.assign(List.of(partition(0)));
        hasRead.seek(partition(0), 0);
        read(hasRead, 12);
        Producer<byte[], byte[]> producer = producer();
        producer.partitionsFor(topic);
        server().stop();

        assertThat(hasRead.poll(SHORT)).isEmpty();
        assertThatThrownBy(() -> hasRead.endOffsets(Set.of(partition(0)), SHORT))
                .isInstanceOf(TimeoutException.class);
        assertFails(
                admin.listTopics(new ListTopicsOptions().timeoutMs(300)).names(),
                TimeoutException.class);
        damageStopped(base + "records-0", BatchDamage.RECORDS, 4, 10);
        damageStopped(base + "header-0", BatchDamage.VERSION, 4, 10);
        damageStopped(base + "first-0", BatchDamage.VERSION, 0);
        damageStopped(base + "cut-0", BatchDamage.CUT, 7);
        server().start();

        ProducerRecord<byte[], byte[]> next = new ProducerRecord<>(topic, 0, T0, null, new byte[1]);
        assertThat(producer.send(next).get().offset()).isEqualTo(6);
        checkTruncated(hasRead);
        topic = base + "records";
        checkDamaged();
        checkNotFoundByTime();
        topic = base + "header";
        checkDamaged();
        topic = base + "first";
        checkHeaderThatIsFetchedFirst();
    }

    private void checkTruncated(Consumer<byte[], byte[]> hasRead) {
        TopicPartition partition = partition(0);
        Consumer<byte[], byte[]> begins = consumer();
        begins.assign(List.of(partition));
        begins.seek(partition, new OffsetAndMetadata(9, Optional.of(0), ""));
        for (Consumer<byte[], byte[]> consumer : List.of(hasRead, begins)) {
            assertThatThrownBy(() -> read(consumer, 1))
                    .isInstanceOfSatisfying(
                            LogTruncationException.class,
                            e ->
                                    assertThat(e.divergentOffsets().get(partition).offset())
                                            .isEqualTo(6));
        }
        Consumer<byte[], byte[]> asks = consumer();
        asks.assign(List.of(partition));
        asks.pause(List.of(partition));
        asks.endOffsets(List.of(partition));
        asks.seek(partition, new OffsetAndMetadata(7, Optional.of(0), ""));
        assertThatThrownBy(() -> asks.position(partition))
                .isInstanceOfSatisfying(
                        LogTruncationException.class,
                        e ->
                                assertThat(e.divergentOffsets())
                                        .containsEntry(
                                                partition,
                                                new OffsetAndMetadata(6, Optional.of(0), "")));
        asks.seek(partition, new OffsetAndMetadata(6, Optional.of(0), ""));
        assertThat(asks.position(partition)).isEqualTo(6);
        begins.seek(partition, 9);
        assertThatThrownBy(() -> read(begins, 1))
                .isExactlyInstanceOf(OffsetOutOfRangeException.class);
        begins.seek(partition, new OffsetAndMetadata(5, Optional.of(0), ""));
        List<ConsumerRecord<byte[], byte[]>> rest = read(begins, 2);
        assertThat(rest).extracting(ConsumerRecord::offset).containsExactly(5L, 6L);
        assertThat(rest.getLast().leaderEpoch().orElseThrow())
                .isGreaterThan(rest.getFirst().leaderEpoch().orElseThrow());
    }

    /** Of four batches the second and the last. */
    private void checkDamaged() {
        TopicPartition partition = partition(0);
        Consumer<byte[], byte[]> consumer = consumer();
        consumer.assign(List.of(partition));
        consumer.seek(partition, 0);
        List<Long> read = new ArrayList<>();
        for (int offset : new int[] {3, 9}) {
            for (int i = 0; i < 2; i++) { // again and again
                KafkaException failure = failure(consumer, read);
                assertThat(UnreadableBatch.isOne(failure)).isTrue();
                assertThat(consumer.position(partition)).isEqualTo(offset);
            }
            consumer.seek(partition, offset + 1); // still in the batch
            assertThat(UnreadableBatch.isOne(failure(consumer, read))).isTrue();
            consumer.seek(partition, offset + 3);
        }
        assertThat(consumer.poll(SHORT)).isEmpty();
        assertThat(read).containsExactly(0L, 1L, 2L, 6L, 7L, 8L);
    }

    private static KafkaException failure(Consumer<byte[], byte[]> consumer, List<Long> read) {
        while (true) {
            try {
                consumer.poll(SHORT).forEach(record -> read.add(record.offset()));
            } catch (KafkaException e) {
                return e;
            }
        }
    }

    private void checkNotFoundByTime() {
        Consumer<byte[], byte[]> consumer = consumer();
        assertThatThrownBy(() ->
                        consumer.offsetsForTimes(
                                Map.of(partition(0), T0 + 4_000), Duration.ofSeconds(1)))
                .isInstanceOf(TimeoutException.class);
        assertThat(
                        consumer.offsetsForTimes(Map.of(partition(0), T0 + 6_000))
                                .get(partition(0))
                                .offset())
                .isEqualTo(6);
    }

    private void checkHeaderThatIsFetchedFirst() {
        TopicPartition partition = partition(0);
        Consumer<byte[], byte[]> consumer = consumer();
        consumer.assign(List.of(partition));
        consumer.seek(partition, 0);
        KafkaException failure = failure(consumer, new ArrayList<>());
        assertThat(UnreadableBatch.isOne(failure)).isTrue();
        assertThat(UnreadableBatch.partition(failure, Set.of(partition))).isEmpty();
        consumer.pause(Set.of(partition));
        assertThat(UnreadableBatch.isOne(failure(consumer, new ArrayList<>()))).isTrue();
        consumer.seek(partition, 3);
        assertThat(consumer.poll(SHORT)).isEmpty();
        consumer.resume(Set.of(partition));
        read(consumer, 9);
    }

    @Test
    void aPartitionWithoutALeaderKeepsNoOtherWaiting() throws Exception {
        // Groups stay with their first coordinator.
        isDone(admin.alterConsumerGroupOffsets("g", Map.of()).all());
        createWithoutLeader(topic, 1);
        writeBatches(T0, 1, 3);
        assertThat(
                        admin.describeTopics(List.of(topic))
                                .allTopicNames()
                                .get()
                                .get(topic)
                                .partitions())
                .extracting(p -> p.leader() == null || p.leader().isEmpty())
                .containsExactly(false, true);
        Consumer<byte[], byte[]> consumer = consumer();
        assertThat(consumer.partitionsFor(topic))
                .filteredOn(p -> p.leader() == null || p.leader().isEmpty())
                .hasSize(1);
        consumer.assign(List.of(partition(0), partition(1)));
        consumer.seekToBeginning(List.of());
        read(consumer, 3);
        assertThatThrownBy(() -> consumer.position(partition(1), SHORT))
                .isInstanceOf(TimeoutException.class);
        assertThatThrownBy(() -> consumer.endOffsets(Set.of(partition(1)), SHORT))
                .isInstanceOf(TimeoutException.class);
        ListOffsetsResult ends =
                admin.listOffsets(
                        Map.of(
                                partition(0),
                                OffsetSpec.latest(),
                                partition(1),
                                OffsetSpec.latest()),
                        new ListOffsetsOptions().timeoutMs(1_000));
        assertFails(ends.partitionResult(partition(1)), TimeoutException.class);
        assertThat(ends.partitionResult(partition(0)).get().offset()).isEqualTo(3);
        Producer<byte[], byte[]> producer =
                producer("delivery.timeout.ms", 1_000, "request.timeout.ms", 900, "linger.ms", 0);
        Future<RecordMetadata> lost =
                producer.send(new ProducerRecord<>(topic, 1, T0, null, new byte[1]));
        producer.send(new ProducerRecord<>(topic, 0, T0, null, new byte[1])).get();
        assertThatThrownBy(lost::get).hasCauseInstanceOf(TimeoutException.class);
    }
}
