package io.tempo.livestore.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.ingest.kafka.ConsumerGroups;
import io.tempo.core.ingest.kafka.LogOffsetLookup;
import io.tempo.core.ingest.kafka.LogPartition;
import io.tempo.core.ingest.kafka.Section;
import io.tempo.core.ingest.kafka.SectionCommit;
import io.tempo.core.ingest.kafka.SectionSize;
import io.tempo.core.ingest.kafka.SpanLogAdmin;
import io.tempo.core.ingest.kafka.SpanLogListener;
import io.tempo.core.ingest.kafka.SpanLogReader;
import io.tempo.core.testing.kafka.SimulatedKafka;
import io.tempo.livestore.kafka.ReplayStart.InBlocks;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Where a live-store begins to read a partition, and which records it takes for stored ones. */
final class ReplayStartTest {

    private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");
    private static final SectionSize SIZE = new SectionSize(Duration.ofSeconds(10), 1 << 20);
    private static final TopicPartition PARTITION = new TopicPartition("spans", 0);

    /** By time, reading begins at offset 15, and at offset 5 at the earliest. */
    private static final ReplayStart.Window WINDOW =
            new ReplayStart.Window(millisOf(16), millisOf(6));

    private final SimulatedKafka kafka = SimulatedKafka.stepped(START.plusSeconds(300));
    private final Admin admin = kafka.admin();
    private final KafkaLiveStoreSettings settings =
            KafkaLiveStoreSettings.of(
                    ConfigLoader.fromYaml(
                            "ingest: {kafka: {address: '%s', topic: spans}}"
                                    .formatted(kafka.address())),
                    "here:9095");
    private final SpanLogAdmin logAdmin = new SpanLogAdmin(settings.kafka(), kafka);
    private final LogWatch watch = new LogWatch(settings, logAdmin, kafka.clock());
    private final SpanLogReader reader =
            new SpanLogReader(
                    settings.kafka(),
                    kafka,
                    kafka.consumer(settings.consumer(1)),
                    logAdmin,
                    new SimpleMeterRegistry().counter("unreadable"),
                    kafka.clock());
    private LogPartition partition;

    /** Each record is in the middle of a cycle of its own. */
    private static long millisOf(int offset) {
        return START.plusSeconds(10L * offset + 5).toEpochMilli();
    }

    @BeforeEach
    void writeRecords() throws Exception {
        admin.createTopics(List.of(new NewTopic("spans", 1, (short) 1))).all().get();
        write(0, 20);
        logAdmin.askTopic();
        reader.assign(
                List.of(0),
                new SpanLogListener() {
                    @Override
                    public void assigned(LogPartition assigned) {
                        partition = assigned;
                    }

                    @Override
                    public void revoked(LogPartition revoked) {}
                });
    }

    /** Returns the last record's leader epoch. */
    private Optional<Integer> write(int from, int to) throws Exception {
        try (Producer<byte[], byte[]> producer =
                kafka.producer(
                        Map.of(
                                "bootstrap.servers", kafka.address(),
                                "key.serializer", ByteArraySerializer.class,
                                "value.serializer", ByteArraySerializer.class))) {
            for (int i = from; i < to; i++) {
                producer.send(new ProducerRecord<>("spans", 0, millisOf(i), null, new byte[1]))
                        .get();
            }
        }
        return logAdmin.endsWithEpochs(List.of(0)).get(0).leaderEpoch();
    }

    private void commit(OffsetAndMetadata offset) throws Exception {
        String group = ConsumerGroups.blockBuilders(settings.kafka());
        admin.alterConsumerGroupOffsets(group, Map.of(PARTITION, offset)).all().get();
        assertThat(watch.askInBlocks()).isTrue();
    }

    private void deleteBefore(long offset) throws Exception {
        admin.deleteRecords(Map.of(PARTITION, RecordsToDelete.beforeOffset(offset))).all().get();
    }

    private ReplayStart start(long inBlocks, long unknownFrom) {
        return ReplayStart.find(
                reader.times(), PARTITION, SIZE, WINDOW, new InBlocks(inBlocks, unknownFrom));
    }

    @ParameterizedTest
    @CsvSource({"18, 15", "10, 10", "2, 5"})
    void aPrefetchedStartNeedsNoRequestOfItsOwn(long unknownFrom, long offset) {
        LogOffsetLookup times =
                reader.times().prefetch(List.of(PARTITION), WINDOW.lookupMillis(SIZE));
        List<String> calls = new ArrayList<>();
        kafka.beforeEachCall((_, method) -> calls.add(method));

        ReplayStart start =
                ReplayStart.find(times, PARTITION, SIZE, WINDOW, new InBlocks(19, unknownFrom));

        assertThat(calls).isEmpty();
        assertThat(start).isEqualTo(start(19, unknownFrom));
        assertThat(start.offset()).isEqualTo(offset);
        assertThat(calls).isNotEmpty();
    }

    @Test
    void readsWhatIsInNoBlockAlthoughTheClockIsDaysAhead() {
        long ahead = Duration.ofDays(39).toMillis();
        ReplayStart.Window window =
                new ReplayStart.Window(WINDOW.oldestMillis() + ahead, WINDOW.mostMillis() + ahead);

        assertThat(ReplayStart.find(reader.times(), PARTITION, SIZE, window, new InBlocks(2, 2)))
                .isEqualTo(new ReplayStart(2, true, 2));
    }

    @ParameterizedTest
    @CsvSource({"18, 15", "10, 10", "2, 5"})
    void readingBeginsWithinTheWindowAtTheFirstBlockThatQueriesMayNotKnow(
            long unknownFrom, long offset) {
        assertThat(start(19, unknownFrom).offset()).isEqualTo(offset);
    }

    /** A section that is in a block and has lost its first records would get another id. */
    @ParameterizedTest
    @CsvSource({"19, false", "17, true", "16, true"})
    void theFirstRemainingRecordBeginsASectionOnlyIfItIsInNoBlock(long inBlocks, boolean aligned)
            throws Exception {
        deleteBefore(17);

        ReplayStart start = start(inBlocks, inBlocks);

        assertThat(start.offset()).isEqualTo(17);
        assertThat(start.aligned()).isEqualTo(aligned);
    }

    @Test
    void theFirstRecordOfACompleteLogBeginsASection() {
        ReplayStart.Window all = new ReplayStart.Window(millisOf(0), millisOf(0));

        assertThat(ReplayStart.find(reader.times(), PARTITION, SIZE, all, new InBlocks(9, 9)))
                .isEqualTo(new ReplayStart(0, true, 9));
    }

    @Test
    void theFirstRecordOfACycleBeginsASectionAlthoughEarlierOnesAreDeleted() throws Exception {
        deleteBefore(3);
        ReplayStart.Window window = new ReplayStart.Window(millisOf(30), millisOf(6));
        write(30, 32);

        assertThat(ReplayStart.find(reader.times(), PARTITION, SIZE, window, new InBlocks(21, 21)))
                .isEqualTo(new ReplayStart(20, true, 21));
    }

    @Test
    void aRecordInTheMiddleOfACycleMayNotBeginASection() {
        assertThat(start(19, 18)).isEqualTo(new ReplayStart(15, false, 18));
    }

    @Test
    void aCommitMarksTheStartOfASectionOnlyWithinTheWindow() {
        assertThat(start(18, 18).knownStart()).isEqualTo(18);
        assertThat(start(2, 2).knownStart()).isEqualTo(ReplayStart.NOWHERE);
    }

    @Test
    void recordsThatAnEarlierOwnerHasReleasedAreNotReadAgain() {
        ReplayStart start = new ReplayStart(10, false, 18);

        assertThat(start.notBefore(12)).isEqualTo(new ReplayStart(12, true, 18));
        assertThat(start.notBefore(8)).isEqualTo(start);
    }

    @Test
    void nothingIsInBlocksWithoutACommit() throws Exception {
        assertThat(watch.inBlocks(0)).as("before Kafka was asked").isEmpty();

        watch.askInBlocks();

        assertThat(watch.inBlocks(0)).hasValue(0);
        assertThat(watch.blocksNow(partition, reader)).isEqualTo(InBlocks.NOTHING);
    }

    @ParameterizedTest
    @CsvSource({"true, 12", "false, 0"})
    void onlyACommitOfThisTopicCounts(boolean isOfThisTopic, long inBlocks) throws Exception {
        Uuid topic = isOfThisTopic ? logAdmin.topic() : new Uuid(7, 7);
        SectionCommit note = new SectionCommit(topic, new Section(0, 0, 0), Optional.empty());

        commit(new OffsetAndMetadata(12, note.encode()));

        assertThat(watch.inBlocks(0)).hasValue(inBlocks);
        assertThat(watch.blocksNow(partition, reader).offset()).isEqualTo(inBlocks);
    }

    @Test
    void recordsAtReusedOffsetsAreInNoBlockUntilTheNextCommit() throws Exception {
        SimulatedKafka.Flushed flushed = kafka.flush("spans");
        commit(new OffsetAndMetadata(24, write(20, 24), ""));
        kafka.losePower(flushed, /* losesCommits= */ false);
        Optional<Integer> epoch = write(20, 26);

        assertThat(watch.blocksNow(partition, reader).offset()).isEqualTo(20);
        assertThat(watch.inBlocks(0)).hasValue(20);

        commit(new OffsetAndMetadata(25, epoch, ""));
        assertThat(watch.inBlocks(0)).hasValue(25);
    }
}
