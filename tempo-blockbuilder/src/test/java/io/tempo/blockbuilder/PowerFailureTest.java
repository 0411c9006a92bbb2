package io.tempo.blockbuilder;

import static io.tempo.blockbuilder.SpanLogKit.span;
import static io.tempo.blockbuilder.SpanLogKit.value;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.ingest.kafka.PartitionCheckpoint;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.kafka.SimulatedKafka;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.LongStream;

/**
 * Offsets 0 to 15 and a tick are in blocks, which have been deleted since, as by compaction or a
 * redaction. The broker then loses the records from offset 8 on, and gives their offsets to new
 * ones.
 */
final class PowerFailureTest {

    private static final String TOPIC = "spans";
    private static final int FIRST_NEW_SPAN = 100;

    private final SimulatedKafka kafka = SimulatedKafka.threaded();
    private final TestBuilder.Setup setup =
            TestBuilder.USUAL.withClients(kafka).withClock(kafka.clock());
    private long millis =
            TestBuilder.size()
                    .startOf(TestBuilder.size().cycleOf(kafka.clock().millis() - 7_200_000));

    private SpanLogKit log;
    private BlockStore store;
    private SimulatedKafka.Flushed flushed;

    @BeforeEach
    void open(@TempDir Path directory) throws Exception {
        log = SpanLogKit.topic(kafka, new NewTopic(TOPIC, 1, (short) 1), 1);
        store = TestBuilder.store(directory);
    }

    @AfterEach
    void close() throws Exception {
        log.close();
        store.close();
        kafka.close();
    }

    /** Four records of one span make a section. */
    private void write(int firstSpan, int records) throws Exception {
        millis += 60_000;
        for (int i = 0; i < records; i++) {
            long time = millis + i * 2_500L;
            log.write(0, "acme", time, value(span(firstSpan + i, firstSpan + i, time)));
            log.flush();
        }
    }

    private void storeAndDeleteBlocks() throws Exception {
        write(1, 8);
        flushed = kafka.flush(TOPIC);
        write(9, 8);
        runUntilCommitted(16);
        assertThat(storedSpans()).hasSize(16);
        for (String key : store.objects().list("acme/").stream().map(info -> info.key()).toList()) {
            store.objects().delete(key);
        }
    }

    private void runUntilCommitted(long offset) {
        try (TestBuilder builder = TestBuilder.start(log, store, setup)) {
            awaitCommitted(builder, offset);
        }
    }

    private void awaitCommitted(TestBuilder builder, long offset) {
        Eventually.until(
                "offset " + offset + " is committed",
                () -> {
                    kafka.advance(Duration.ofSeconds(1));
                    return builder.builder.status().partitions().stream()
                                    .anyMatch(partition -> partition.nextOffset() == offset)
                            && checkpoint().map(PartitionCheckpoint::offset).orElse(-1L) == offset
                            && log.committed(TOPIC, 0).map(OffsetAndMetadata::offset).orElse(-1L)
                                    == offset
                            && StoredSpans.flags(store).isEmpty();
                });
    }

    private void awaitIdleAt(long end) {
        Eventually.until(
                "the partition is idle at offset " + end,
                () -> {
                    kafka.advance(Duration.ofSeconds(1));
                    return checkpoint().orElseThrow().idleEnd() == end;
                });
    }

    /**
     * Runs until the blocks have the new spans from one on, and checks that they have no others.
     */
    private void assertStored(int skipped, int written) throws Exception {
        List<Long> expected =
                LongStream.range(FIRST_NEW_SPAN + skipped, FIRST_NEW_SPAN + written)
                        .boxed()
                        .toList();
        try (TestBuilder _ = TestBuilder.start(log, store, setup)) {
            Eventually.until(
                    "the last span is stored",
                    () -> {
                        kafka.advance(Duration.ofSeconds(1));
                        return storedSpans().contains(expected.getLast());
                    });
        }
        assertThat(storedSpans()).isEqualTo(expected);
    }

    private List<Long> storedSpans() throws Exception {
        return StoredSpans.of(store).values().stream()
                .flatMap(block -> block.keySet().stream())
                .map(spans -> spans.getScopeSpans(0).getSpans(0).getSpanId().toByteArray())
                .map(id -> ByteBuffer.wrap(id).getLong())
                .sorted()
                .toList();
    }

    private Optional<PartitionCheckpoint> checkpoint() throws Exception {
        return PartitionCheckpoint.read(store.objects(), TOPIC, 0);
    }

    /** As with brokers that have no epochs, and in the checkpoints of 0.11. */
    private void removeEpochs() throws Exception {
        PartitionCheckpoint stored = checkpoint().orElseThrow();
        new PartitionCheckpoint(
                        stored.topicId(),
                        stored.offset(),
                        stored.idleEnd(),
                        Optional.empty(),
                        Optional.empty())
                .write(store.objects(), TOPIC, 0);
        OffsetAndMetadata commit = log.committed(TOPIC, 0).orElseThrow();
        commit(new OffsetAndMetadata(commit.offset(), commit.metadata()));
    }

    private void commit(OffsetAndMetadata commit) throws Exception {
        try (Admin admin = kafka.admin()) {
            admin.alterConsumerGroupOffsets(TOPIC, Map.of(new TopicPartition(TOPIC, 0), commit))
                    .all()
                    .get();
        }
    }

    /** The log then ends before the checkpoint, at it, and after it. */
    @ParameterizedTest
    @CsvSource({"4, true", "8, true", "20, true", "8, false"})
    void allNewRecordsAreStored(int records, boolean losesCommits) throws Exception {
        storeAndDeleteBlocks();
        kafka.losePower(flushed, losesCommits);
        write(FIRST_NEW_SPAN, records);
        assertStored(0, records);
    }

    @Test
    void withoutAnEpochALongerLogResumesAtTheCheckpoint() throws Exception {
        storeAndDeleteBlocks();
        removeEpochs();
        kafka.losePower(flushed, /* losesCommits= */ true);
        write(FIRST_NEW_SPAN, 12);
        assertStored(8, 12);
    }

    /** A restart must not go back to the former checkpoint once the log has grown beyond it. */
    @ParameterizedTest
    @CsvSource({"true, true", "false, true", "false, false"})
    void withoutAnEpochAShorterLogResumesAtItsEnd(boolean losesCommits, boolean hasTopicIds)
            throws Exception {
        kafka.reportTopicIds(hasTopicIds);
        storeAndDeleteBlocks();
        removeEpochs();
        kafka.losePower(flushed, losesCommits);
        runUntilCommitted(8);
        write(FIRST_NEW_SPAN, 20);
        assertStored(0, 20);
    }

    /** Kafka deletes the commits with the topic; other brokers keep them. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void recreatedTopicIsReadWhole(boolean hasTopicIds) throws Exception {
        kafka.reportTopicIds(hasTopicIds);
        storeAndDeleteBlocks();
        removeEpochs();
        OffsetAndMetadata former = log.committed(TOPIC, 0).orElseThrow();
        log.recreate();
        commit(former);
        write(FIRST_NEW_SPAN, 8);
        assertStored(0, 8);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aLogThatEndsAtTheCommitGetsOneTick(boolean losesCommits) throws Exception {
        storeAndDeleteBlocks();
        kafka.losePower(flushed, losesCommits);
        try (TestBuilder builder = TestBuilder.start(log, store, setup)) {
            awaitCommitted(builder, 8);
            awaitIdleAt(9);
        }
        assertThat(storedSpans()).isEmpty();
    }

    @Test
    void runningBuilderStoresARecordInPlaceOfItsTick() throws Exception {
        write(1, 4);
        flushed = kafka.flush(TOPIC);
        try (TestBuilder builder = TestBuilder.start(log, store, setup)) {
            awaitCommitted(builder, 4);
            awaitIdleAt(5);
            kafka.losePower(flushed, /* losesCommits= */ false);
            write(FIRST_NEW_SPAN, 1);
            awaitCommitted(builder, 5);
        }
        assertThat(storedSpans()).containsExactly(1L, 2L, 3L, 4L, (long) FIRST_NEW_SPAN);
    }
}
