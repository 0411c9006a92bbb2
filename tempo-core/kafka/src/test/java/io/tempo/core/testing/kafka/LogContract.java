package io.tempo.core.testing.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.NoOffsetForPartitionException;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetAndTimestamp;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.InvalidTimestampException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.record.TimestampType;
import org.junit.jupiter.api.Test;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicReference;

/** Topics, their records, and how they are read by offset and by time. */
abstract class LogContract extends KafkaContract {

    private static final long T0 = System.currentTimeMillis() - 3_600_000;
    private static final Duration SHORT = Duration.ofMillis(50);

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    @Test
    void recordsAreReadAsTheyWereWritten() throws Exception {
        create(2);
        Producer<byte[], byte[]> producer = producer();
        ProducerRecord<byte[], byte[]> sent =
                new ProducerRecord<>(topic, 1, T0, bytes("key"), bytes("value"));
        sent.headers().add("name", bytes("header"));
        assertThat(producer.send(sent).get().offset()).isZero();
        assertThat(
                        producer.send(new ProducerRecord<byte[], byte[]>(topic, 1, null, null))
                                .get()
                                .offset())
                .isEqualTo(1);

        Consumer<byte[], byte[]> consumer = consumer();
        consumer.assign(List.of(partition(0), partition(1)));
        consumer.seekToBeginning(List.of());
        List<ConsumerRecord<byte[], byte[]>> read = read(consumer, 2);
        ConsumerRecord<byte[], byte[]> first = read.getFirst();
        assertThat(first.key()).isEqualTo(bytes("key"));
        assertThat(first.value()).isEqualTo(bytes("value"));
        assertThat(first.headers().lastHeader("name").value()).isEqualTo(bytes("header"));
        assertThat(first.timestamp()).isEqualTo(T0);
        assertThat(first.timestampType()).isEqualTo(TimestampType.CREATE_TIME);
        assertThat(first.serializedKeySize()).isEqualTo(3);
        assertThat(first.serializedValueSize()).isEqualTo(5);
        assertThat(first.leaderEpoch()).isPresent();
        ConsumerRecord<byte[], byte[]> second = read.getLast();
        assertThat(second.offset()).isEqualTo(1);
        assertThat(second.key()).isNull();
        assertThat(second.value()).isNull();
        assertThat(second.serializedValueSize()).isEqualTo(-1);
        assertThat(consumer.position(partition(0))).isZero();
        assertThat(consumer.position(partition(1))).isEqualTo(2);
    }

    @Test
    void theBrokersTimeIsThatOfAllRecordsOfABatch() throws Exception {
        create(1, Map.of("message.timestamp.type", "LogAppendTime"));
        writeBatches(T0, 1, 3);
        Consumer<byte[], byte[]> consumer = consumer();
        consumer.assign(List.of(partition(0)));
        consumer.seekToBeginning(List.of(partition(0)));
        List<ConsumerRecord<byte[], byte[]>> read = read(consumer, 3);
        long time = read.getFirst().timestamp();
        assertThat(time).isBetween(T0 + 3_000_000, T0 + 2 * 3_600_000);
        assertThat(read)
                .allMatch(r -> r.timestamp() == time)
                .allMatch(r -> r.timestampType() == TimestampType.LOG_APPEND_TIME);
        assertThat(consumer.offsetsForTimes(Map.of(partition(0), time)).get(partition(0)).offset())
                .isZero();
    }

    @Test
    void offsetsAreFoundByTime() throws Exception {
        create(1);
        writeBatches(T0, 4, 3); // a second apart
        writeBatches(T0 + 1_500, 1, 1); // late
        Consumer<byte[], byte[]> consumer = consumer();
        assertThat(find(consumer, 0).offset()).isZero();
        assertThat(find(consumer, T0).timestamp()).isEqualTo(T0);
        OffsetAndTimestamp between = find(consumer, T0 + 4_001);
        assertThat(between.offset()).isEqualTo(5);
        assertThat(between.timestamp()).isEqualTo(T0 + 5_000);
        assertThat(find(consumer, T0 + 11_000).offset()).isEqualTo(11);
        assertThat(find(consumer, T0 + 11_001)).isNull();
        admin.deleteRecords(Map.of(partition(0), RecordsToDelete.beforeOffset(4))).all().get();
        assertThat(find(consumer, T0).offset()).isEqualTo(4);
    }

    private OffsetAndTimestamp find(Consumer<?, ?> consumer, long time) {
        return consumer.offsetsForTimes(Map.of(partition(0), time)).get(partition(0));
    }

    @Test
    void deletedRecordsAreOutOfRange() throws Exception {
        create(1);
        writeBatches(T0, 2, 3);
        TopicPartition partition = partition(0);
        admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(4))).all().get();
        Consumer<byte[], byte[]> consumer = consumer();
        assertThat(consumer.beginningOffsets(Set.of(partition))).containsEntry(partition, 4L);
        assertThat(consumer.endOffsets(Set.of(partition))).containsEntry(partition, 6L);
        assertThat(offset(OffsetSpec.earliest())).isEqualTo(4);
        assertThat(offset(OffsetSpec.latest())).isEqualTo(6);
        consumer.assign(List.of(partition));
        for (long offset : new long[] {3, 7}) {
            consumer.seek(partition, offset);
            for (int i = 0; i < 2; i++) { // again and again
                assertThatThrownBy(() -> read(consumer, 1))
                        .isInstanceOfSatisfying(
                                OffsetOutOfRangeException.class,
                                e ->
                                        assertThat(e.offsetOutOfRangePartitions())
                                                .isEqualTo(Map.of(partition, offset)));
            }
        }
        consumer.seek(partition, 4);
        assertThat(read(consumer, 2)).extracting(ConsumerRecord::offset).containsExactly(4L, 5L);
        Consumer<byte[], byte[]> resets = consumer("auto.offset.reset", "earliest");
        resets.assign(List.of(partition));
        resets.seek(partition, 1);
        assertThat(read(resets, 2).getFirst().offset()).isEqualTo(4);
    }

    private long offset(OffsetSpec spec) throws Exception {
        return admin.listOffsets(Map.of(partition(0), spec))
                .partitionResult(partition(0))
                .get()
                .offset();
    }

    @Test
    void pausedPartitionsGiveNothing() throws Exception {
        create(2);
        writeBatches(T0, 3, 1);
        TopicPartition partition = partition(0);
        Consumer<byte[], byte[]> consumer = consumer();
        consumer.assign(List.of(partition, partition(1)));
        consumer.seekToBeginning(List.of(partition, partition(1)));
        consumer.pause(List.of(partition));
        assertThat(consumer.poll(SHORT)).isEmpty();
        assertThat(consumer.paused()).isEqualTo(Set.of(partition));
        consumer.assign(List.of(partition));
        assertThat(consumer.paused()).isEqualTo(Set.of(partition));
        consumer.resume(List.of(partition));
        read(consumer, 3);
        consumer.seekToEnd(List.of(partition));
        assertThat(consumer.position(partition)).isEqualTo(3);
        assertThatThrownBy(() -> consumer.seek(partition(1), 0))
                .isInstanceOf(IllegalStateException.class);
        consumer.assign(List.of());
        assertThatThrownBy(() -> consumer.poll(SHORT)).isInstanceOf(IllegalStateException.class);
    }

    @Test
    void aPollGivesAtMostWhatIsAskedFor() throws Exception {
        create(1);
        writeBatches(T0, 1, 5);
        Consumer<byte[], byte[]> consumer = consumer("max.poll.records", 2);
        consumer.assign(List.of(partition(0)));
        consumer.seek(partition(0), 1);
        await(() -> consumer.poll(SHORT).count() == 2);
        assertThat(consumer.position(partition(0))).isEqualTo(3);
    }

    @Test
    void withoutAnOffsetAConsumerBeginsWhereItIsToldOrNowhere() throws Exception {
        create(1);
        writeBatches(T0, 1, 2);
        Consumer<byte[], byte[]> none = consumer("group.id", topic);
        none.assign(List.of(partition(0)));
        assertThatThrownBy(() -> read(none, 1)).isInstanceOf(NoOffsetForPartitionException.class);
        Consumer<byte[], byte[]> first =
                consumer("group.id", topic, "auto.offset.reset", "earliest");
        first.assign(List.of(partition(0)));
        read(first, 2);
        first.commitSync(Map.of(partition(0), new OffsetAndMetadata(1)));
        assertThat(read(none, 1).getFirst().offset()).isEqualTo(1);
    }

    @Test
    void aTopicOfTheSameNameIsAnother() throws Exception {
        create(1);
        Uuid before = describe().topicId();
        writeBatches(T0, 1, 2);
        admin.alterConsumerGroupOffsets(topic, Map.of(partition(0), new OffsetAndMetadata(2)))
                .all()
                .get();
        assertFails(createAgain(), TopicExistsException.class);
        admin.deleteTopics(List.of(topic)).all().get();
        await(() -> isDone(createAgain()));
        assertThat(describe().topicId()).isNotEqualTo(before).isNotEqualTo(Uuid.ZERO_UUID);
        assertThat(offset(OffsetSpec.latest())).isZero();
        await(() -> committed().isEmpty());
    }

    private KafkaFuture<Void> createAgain() {
        return admin.createTopics(List.of(new NewTopic(topic, 1, (short) 1))).all();
    }

    private Map<TopicPartition, OffsetAndMetadata> committed() {
        try {
            return admin.listConsumerGroupOffsets(topic).partitionsToOffsetAndMetadata().get();
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }

    /** Brokers hear of a topic a little later than it is made. */
    private TopicDescription describe() {
        await(() -> isDone(admin.describeTopics(List.of(topic)).allTopicNames()));
        try {
            return admin.describeTopics(List.of(topic)).allTopicNames().get().get(topic);
        } catch (InterruptedException | ExecutionException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void aTopicGrows() throws Exception {
        create(1);
        admin.createPartitions(Map.of(topic, NewPartitions.increaseTo(3))).all().get();
        await(() -> describe().partitions().size() == 3);
        assertThat(admin.listTopics().names().get()).contains(topic);
    }

    @Test
    void aTopicThatIsNotThereIsSaid() {
        assertThatThrownBy(() -> admin.describeTopics(List.of(topic)).allTopicNames().get())
                .hasCauseInstanceOf(UnknownTopicOrPartitionException.class)
                .hasMessageContaining("does not host");
        assertThat(consumer("allow.auto.create.topics", false).partitionsFor(topic)).isEmpty();
        Producer<byte[], byte[]> producer = producer("max.block.ms", 300);
        await(() -> isUnknown(producer));
        AtomicReference<Exception> told = new AtomicReference<>();
        assertThatThrownBy(() ->
                        producer.send(
                                        new ProducerRecord<>(topic, new byte[1]),
                                        (_, e) -> told.set(e))
                                .get())
                .hasCauseInstanceOf(TimeoutException.class);
        assertThat(told.get()).isInstanceOf(TimeoutException.class);
        Consumer<byte[], byte[]> consumer = consumer("default.api.timeout.ms", 300);
        assertThatThrownBy(() -> consumer.endOffsets(Set.of(partition(0))))
                .isInstanceOf(TimeoutException.class);
    }

    /** Not at first if a busy broker's answer takes longer than the producer waits. */
    private boolean isUnknown(Producer<byte[], byte[]> producer) {
        Throwable thrown = catchThrowable(() -> producer.partitionsFor(topic));
        assertThat(thrown).isInstanceOf(TimeoutException.class);
        return thrown.getCause() instanceof UnknownTopicOrPartitionException;
    }

    @Test
    void whatIsTooLargeIsRefused() throws Exception {
        create(1, Map.of("max.message.bytes", "2000"));
        byte[] noise = new byte[3_000];
        new Random(1).nextBytes(noise);
        Producer<byte[], byte[]> producer = producer("max.request.size", 5_000);
        for (byte[] value : List.of(noise, new byte[6_000])) {
            assertThatThrownBy(() -> producer.send(new ProducerRecord<>(topic, value)).get())
                    .hasCauseInstanceOf(RecordTooLargeException.class);
        }
        Producer<byte[], byte[]> compresses = producer("compression.type", "gzip");
        compresses.send(new ProducerRecord<>(topic, new byte[3_000])).get();
        assertThat(offset(OffsetSpec.latest())).isEqualTo(1);
    }

    @Test
    void aRecordOfALaterTimeIsRefused() throws Exception {
        create(1);
        long later = System.currentTimeMillis() + 2 * 3_600_000;
        assertThatThrownBy(() ->
                        producer()
                                .send(new ProducerRecord<>(topic, 0, later, null, new byte[1]))
                                .get())
                .hasCauseInstanceOf(InvalidTimestampException.class);
    }
}
