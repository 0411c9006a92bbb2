package io.tempo.core.ingest.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.reflect.Reflection;

import io.tempo.core.testing.kafka.SimulatedKafka;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;

/** Whoever begins in the midst of a log finds the same sections as who began at its start. */
class SectionStartTest {

    private static final Duration CYCLE = Duration.ofSeconds(10);
    private static final SectionSize SIZE = new SectionSize(CYCLE, SectionSize.MOST_BYTES);

    /** When a cycle began, not long ago: brokers delete old records. */
    private static final long T0 =
            SIZE.startOf(SIZE.cycleOf(System.currentTimeMillis() - Duration.ofHours(1).toMillis()));

    private static final SimulatedKafka BROKER = SimulatedKafka.threaded();

    /** A record to be written. */
    private record Entry(long timestamp, int bytes) {}

    @AfterAll
    static void stopBroker() {
        BROKER.close();
    }

    @AfterEach
    void searchesWithinBatches() {
        BROKER.searchWithinBatches(true);
    }

    @Test
    void randomLogsHaveTheSameSectionsFromWhereverTheyAreRead() throws Exception {
        checkRandomLogs("random");
    }

    /** As older Redpanda does where batches are compressed. */
    @Test
    void theSectionsAreTheSameWhereBrokersNameTheFirstRecordOfABatch() throws Exception {
        BROKER.searchWithinBatches(false);
        checkRandomLogs("by-batch");
    }

    @Test
    void recordsThatArriveDuringALookupByTimeAreNotSkipped() throws Exception {
        topic("arriving", 1);
        TopicPartition partition = new TopicPartition("arriving", 0);
        List<List<Entry>> three = List.of(Collections.nCopies(3, new Entry(T0, 10)));
        write("arriving", List.of(Collections.nCopies(3, new Entry(T0 - 60_000, 10))), 0, 0);
        try (Consumer<byte[], byte[]> consumer = consumer()) {
            assertThat(times(writingAfterALookup(consumer, three)).firstSince(partition, T0))
                    .isEqualTo(3);

            List<List<Entry>> later = List.of(Collections.nCopies(3, new Entry(T0 + 60_000, 10)));
            LogOffsetLookup log = times(writingAfterALookup(consumer, later));
            assertThat(SectionStart.before(log, partition, SIZE, T0 + 60_000).offset()).isEqualTo(5);
        }
    }

    private static Consumer<?, ?> writingAfterALookup(Consumer<?, ?> consumer, List<List<Entry>> log) {
        return Reflection.newProxy(
                Consumer.class,
                (_, method, arguments) -> {
                    Object result = method.invoke(consumer, arguments);
                    if (method.getName().equals("offsetsForTimes")) {
                        write("arriving", log, 0, 0);
                    }
                    return result;
                });
    }

    private static void checkRandomLogs(String topic) throws Exception {
        int logs = 12;
        topic(topic, logs);
        Random random = new Random(11);
        List<List<Entry>> entries = new ArrayList<>();
        for (int p = 0; p < logs; p++) {
            entries.add(randomLog(random));
        }
        // One producer lets many records into one batch, the other writes each alone.
        write(topic, entries.subList(0, logs / 2), 0, 200);
        write(topic, entries.subList(logs / 2, logs), logs / 2, 0);
        SectionSize small = new SectionSize(CYCLE, 400);
        try (Consumer<byte[], byte[]> consumer = consumer()) {
            for (int p = 0; p < logs; p++) {
                TopicPartition partition = new TopicPartition(topic, p);
                for (SectionSize size : new SectionSize[] {SIZE, small}) {
                    checkBefore(consumer, partition, size, random, T0 - 15_000, 200_000);
                    checkCycle(consumer, partition, size);
                }
            }
        }
    }

    /** Times that go forward on the whole, with jumps, late records and many equal ones. */
    private static List<Entry> randomLog(Random random) {
        List<Entry> log = new ArrayList<>();
        long time = T0 + random.nextInt(10_000);
        int records = random.nextInt(150);
        for (int i = 0; i < records; i++) {
            time +=
                    switch (random.nextInt(12)) {
                        case 0 -> random.nextInt(40_000);
                        case 1 -> CYCLE.toMillis() - Math.floorMod(time, CYCLE.toMillis());
                        case 2, 3, 4, 5 -> 0;
                        default -> random.nextInt(1_500);
                    };
            long late = random.nextInt(8) == 0 ? random.nextInt(25_000) : 0;
            log.add(new Entry(time - late, random.nextInt(100)));
        }
        return log;
    }

    /** As those that are made by themselves: all records of a batch have its time of arrival. */
    @Test
    void logsWithTheBrokersTimeHaveTheSameSectionsFromWhereverTheyAreRead() throws Exception {
        NewTopic topic =
                new NewTopic("stamped", 2, (short) 1)
                        .configs(Map.of("message.timestamp.type", "LogAppendTime"));
        try (Admin admin = BROKER.admin()) {
            admin.createTopics(List.of(topic)).all().get();
        }
        Random random = new Random(5);
        for (int i = 0; i < 20; i++) {
            write("stamped", List.of(randomLog(random)), 0, 200);
            write("stamped", List.of(randomLog(random)), 1, 0);
        }
        try (Consumer<byte[], byte[]> consumer = consumer()) {
            for (int p = 0; p < 2; p++) {
                TopicPartition partition = new TopicPartition("stamped", p);
                List<ConsumerRecord<byte[], byte[]>> all = read(consumer, partition, 0);
                long first = all.getFirst().timestamp();
                int millis = (int) (all.getLast().timestamp() - first);
                for (int cycleMillis : new int[] {1, 7, 100}) {
                    SectionSize size = new SectionSize(Duration.ofMillis(cycleMillis), 4_000);
                    checkBefore(consumer, partition, size, random, first - 10, millis + 20);
                    checkCycle(consumer, partition, size);
                }
            }
        }
    }

    /** Reads from some times on: all sections that are asked for are found, and none else. */
    private static void checkBefore(
            Consumer<byte[], byte[]> consumer,
            TopicPartition partition,
            SectionSize size,
            Random random,
            long fromMillis,
            int forMillis) {
        List<ConsumerRecord<byte[], byte[]>> all = read(consumer, partition, 0);
        Map<Long, Section> expected = new HashMap<>();
        SectionCutter whole = new SectionCutter(size, partition.partition(), Long.MIN_VALUE);
        for (ConsumerRecord<byte[], byte[]> record : all) {
            whole.next(record.offset(), record.timestamp(), record.value().length);
            expected.put(record.offset(), whole.section());
        }
        for (int i = 0; i < 12; i++) {
            long time = fromMillis + random.nextInt(forMillis);
            SectionStart start = SectionStart.before(times(consumer), partition, size, time);
            Map<Long, Section> found = new HashMap<>();
            SectionCutter cutter = new SectionCutter(size, partition.partition(), Long.MIN_VALUE);
            boolean sure = start.aligned();
            boolean first = true;
            for (ConsumerRecord<byte[], byte[]> record :
                    all.subList((int) start.offset(), all.size())) {
                SectionCutter.Cut cut =
                        cutter.next(record.offset(), record.timestamp(), record.value().length);
                sure |= !first && cut == SectionCutter.Cut.CYCLE;
                first = false;
                if (sure) {
                    found.put(record.offset(), cutter.section());
                }
            }
            assertThat(expected).containsAllEntriesOf(found);
            Set<Section> wanted = new HashSet<>();
            for (ConsumerRecord<byte[], byte[]> record : all) {
                if (record.timestamp() >= time) {
                    wanted.add(expected.get(record.offset()));
                }
            }
            for (Map.Entry<Long, Section> e : expected.entrySet()) {
                if (wanted.contains(e.getValue())) {
                    assertThat(found)
                            .as("partition %s from %d (%s)", partition, time, start)
                            .containsEntry(e.getKey(), e.getValue());
                }
            }
        }
    }

    /** Begins at each section, as one does who has committed its offset. */
    private static void checkCycle(
            Consumer<byte[], byte[]> consumer, TopicPartition partition, SectionSize size) {
        List<ConsumerRecord<byte[], byte[]>> all = read(consumer, partition, 0);
        SectionCutter whole = new SectionCutter(size, partition.partition(), Long.MIN_VALUE);
        List<Section> expected = new ArrayList<>();
        for (ConsumerRecord<byte[], byte[]> record : all) {
            whole.next(record.offset(), record.timestamp(), record.value().length);
            expected.add(whole.section());
        }
        for (Section section : new HashSet<>(expected)) {
            int from = (int) section.firstOffset();
            long cycle =
                    SectionStart.cycle(
                            times(consumer), partition, size, from, all.get(from).timestamp());
            SectionCutter cutter = new SectionCutter(size, partition.partition(), cycle);
            for (int i = from; i < all.size(); i++) {
                ConsumerRecord<byte[], byte[]> record = all.get(i);
                cutter.next(record.offset(), record.timestamp(), record.value().length);
                assertThat(cutter.section())
                        .as("%s from %s: record %d", partition, section, i)
                        .isEqualTo(expected.get(i));
            }
        }
    }

    @Test
    void anEmptyLogBeginsAtItsBeginning() throws Exception {
        topic("empty", 1);
        try (Consumer<byte[], byte[]> consumer = consumer()) {
            assertThat(
                            SectionStart.before(
                                    times(consumer),
                                    new TopicPartition("empty", 0),
                                    SIZE,
                                    T0 + 5_000))
                    .isEqualTo(new SectionStart(0, true));
        }
    }

    @Test
    void aLogOfOldRecordsOnlyBeginsWithItsLast() throws Exception {
        topic("old", 1);
        write("old", List.of(List.of(new Entry(T0, 1), new Entry(T0 + 1, 1))), 0, 0);
        TopicPartition partition = new TopicPartition("old", 0);
        try (Consumer<byte[], byte[]> consumer = consumer()) {
            assertThat(SectionStart.before(times(consumer), partition, SIZE, T0 + 100_000))
                    .isEqualTo(new SectionStart(1, false));
        }
    }

    @Test
    void ofEqualTimestampsInOneBatchTheFirstBeginsTheSection() throws Exception {
        topic("equal", 1);
        long next = T0 + CYCLE.toMillis();
        List<Entry> entries = new ArrayList<>();
        entries.add(new Entry(T0 + 1, 1));
        for (int i = 0; i < 5; i++) {
            entries.add(new Entry(next, 1));
        }
        write("equal", List.of(entries), 0, 200);
        TopicPartition partition = new TopicPartition("equal", 0);
        try (Consumer<byte[], byte[]> consumer = consumer()) {
            checkCycle(consumer, partition, SIZE);
            checkBefore(consumer, partition, SIZE, new Random(1), T0 - 15_000, 200_000);
            SectionStart start = SectionStart.before(times(consumer), partition, SIZE, next);
            assertThat(start.offset()).isZero();
        }
    }

    @Test
    void whatWasDeletedByRetentionIsNotMissed() throws Exception {
        topic("deleted", 1);
        List<Entry> entries = new ArrayList<>();
        for (int i = 0; i < 30; i++) {
            entries.add(new Entry(T0 + i * 1_000L, 1));
        }
        write("deleted", List.of(entries), 0, 0);
        TopicPartition partition = new TopicPartition("deleted", 0);
        try (Admin admin = BROKER.admin()) {
            admin.deleteRecords(Map.of(partition, RecordsToDelete.beforeOffset(14))).all().get();
        }
        try (Consumer<byte[], byte[]> consumer = consumer()) {
            assertThat(SectionStart.before(times(consumer), partition, SIZE, T0))
                    .isEqualTo(new SectionStart(14, true));
            // The first section that is whole is that of the third cycle.
            SectionStart start = SectionStart.before(times(consumer), partition, SIZE, T0 + 25_000);
            assertThat(start.offset()).isEqualTo(14);
            assertThat(SectionStart.cycle(times(consumer), partition, SIZE, 14, T0 + 14_000))
                    .isEqualTo(SIZE.cycleOf(T0) + 1);
        }
    }

    // ---- the broker ----

    private static void topic(String name, int partitions) throws Exception {
        try (Admin admin = BROKER.admin()) {
            admin.createTopics(List.of(new NewTopic(name, partitions, (short) 1))).all().get();
        }
    }

    private static void write(
            String topic, List<List<Entry>> logs, int firstPartition, int lingerMillis)
            throws Exception {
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
                                lingerMillis,
                                "batch.size",
                                lingerMillis > 0 ? 4_000 : 0,
                                "max.in.flight.requests.per.connection",
                                1))) {
            for (int l = 0; l < logs.size(); l++) {
                for (Entry e : logs.get(l)) {
                    producer.send(
                            new ProducerRecord<>(
                                    topic,
                                    firstPartition + l,
                                    e.timestamp(),
                                    null,
                                    new byte[e.bytes()]));
                }
            }
            producer.flush();
        }
    }

    private static Consumer<byte[], byte[]> consumer() {
        return BROKER.consumer(
                Map.of(
                        "bootstrap.servers",
                        BROKER.address(),
                        "key.deserializer",
                        ByteArrayDeserializer.class,
                        "value.deserializer",
                        ByteArrayDeserializer.class,
                        "fetch.max.wait.ms",
                        10));
    }

    private static LogOffsetLookup times(Consumer<?, ?> consumer) {
        return new LogOffsetLookup(consumer, SectionStartTest::consumer);
    }

    private static List<ConsumerRecord<byte[], byte[]>> read(
            Consumer<byte[], byte[]> consumer, TopicPartition partition, long from) {
        consumer.assign(List.of(partition));
        consumer.seek(partition, from);
        long end = consumer.endOffsets(Set.of(partition)).get(partition);
        List<ConsumerRecord<byte[], byte[]>> records = new ArrayList<>();
        while (consumer.position(partition) < end) {
            consumer.poll(Duration.ofMillis(100)).forEach(records::add);
        }
        return records;
    }
}
