package io.tempo.blockbuilder;

import static io.tempo.blockbuilder.SteppedBuilder.TOPIC;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.ingest.kafka.BlocksKnown;
import io.tempo.core.ingest.kafka.PartitionCheckpoint;
import io.tempo.core.ingest.kafka.Section;
import io.tempo.core.ingest.kafka.SectionCommit;
import io.tempo.core.testing.BatchDamage;
import io.tempo.core.testing.kafka.SimulatedKafka;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;

/**
 * Where a block-builder resumes if the commit, the checkpoint and the log disagree. Too early an
 * offset brings deleted spans back, and too late an offset loses new ones.
 */
final class ResumeOffsetTest {

    private SteppedBuilder builder;
    private SimulatedKafka kafka;

    @BeforeEach
    void start() throws Exception {
        builder = new SteppedBuilder();
        kafka = builder.kafka;
    }

    /** Afterwards the block-builder is stopped, and the log ends with its tick. */
    private void storeAndDelete(long... spans) throws Exception {
        builder.write(spans);
        builder.run();
        builder.stop();
        assertThat(builder.storedSpans()).hasSameSizeAs(spans);
        builder.deleteBlocks();
    }

    private void assertStoresOnly(long... spans) throws Exception {
        builder.write(spans);
        builder.run();
        assertThat(builder.storedSpans()).isEqualTo(LongStream.of(spans).boxed().toList());
    }

    private static OffsetAndMetadata commitOfAnotherTopic(long offset) {
        SectionCommit note =
                new SectionCommit(new Uuid(7, 7), new Section(0, 0, 0), Optional.empty());
        return new OffsetAndMetadata(offset, note.encode());
    }

    /** As with brokers that have no epochs. */
    private void removeEpochs() throws Exception {
        PartitionCheckpoint stored = builder.checkpoint();
        new PartitionCheckpoint(
                        stored.topicId(),
                        stored.offset(),
                        stored.idleEnd(),
                        Optional.empty(),
                        Optional.empty())
                .write(builder.store.objects(), TOPIC, 0);
        OffsetAndMetadata commit = builder.committed();
        builder.commit(new OffsetAndMetadata(commit.offset(), commit.metadata()));
    }

    private void deleteCheckpoint() throws IOException {
        builder.store.objects().delete(PartitionCheckpoint.key(TOPIC, 0));
    }

    @Test
    void aCommitBehindTheCheckpointIsMovedForward() throws Exception {
        storeAndDelete(1, 2);
        builder.commit(new OffsetAndMetadata(0));

        builder.run();

        assertThat(builder.committed().offset()).isEqualTo(2);
        assertThat(SectionCommit.parse(0, builder.committed()))
                .as("the note that tells it from a commit of Tempo")
                .isPresent();
        assertStoresOnly(11);
    }

    @Test
    void theCheckpointCountsIfKafkaHasForgottenTheCommit() throws Exception {
        storeAndDelete(1, 2);
        kafka.forgetOffsetsAfter(Duration.ofHours(1));
        kafka.advance(Duration.ofHours(2));

        assertStoresOnly(11);
    }

    @Test
    void aCommitAheadOfTheCheckpointCounts() throws Exception {
        storeAndDelete(1, 2);
        PartitionCheckpoint earlier = builder.checkpoint();
        storeAndDelete(3);
        earlier.write(builder.store.objects(), TOPIC, 0);

        assertStoresOnly(11);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theCheckpointCountsIfTheCommitIsBeyondTheLog(boolean namesAnotherTopic) throws Exception {
        storeAndDelete(1, 2);
        builder.commit(namesAnotherTopic ? commitOfAnotherTopic(99) : new OffsetAndMetadata(99));

        assertStoresOnly(11);
    }

    @Test
    void aCommitBeyondTheLogSkipsNothingWithoutACheckpoint() throws Exception {
        builder.commit(new OffsetAndMetadata(99));

        assertStoresOnly(1, 2);
        assertThat(builder.committed().offset()).isEqualTo(2);
    }

    @ParameterizedTest
    @ValueSource(longs = {1, 99})
    void aCommitOfAnotherTopicSkipsNothingAndIsReplaced(long offset) throws Exception {
        builder.commit(commitOfAnotherTopic(offset));

        assertStoresOnly(1, 2);
        assertThat(builder.committed().offset()).isEqualTo(2);
    }

    @Test
    void theCheckpointOfADeletedTopicSkipsNothing() throws Exception {
        storeAndDelete(1, 2);
        builder.log.recreate();

        assertStoresOnly(11, 12, 13, 14);
    }

    /** Kafka deletes the commits with the topic; other brokers keep them. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void withoutTopicIdsAShorterLogOfLaterRecordsIsAnotherTopic(boolean hadIds) throws Exception {
        kafka.reportTopicIds(hadIds);
        storeAndDelete(1, 2, 3);
        kafka.reportTopicIds(false);
        removeEpochs();
        OffsetAndMetadata former = builder.committed();
        builder.log.recreate();
        builder.commit(former);

        assertStoresOnly(11, 12);
    }

    @Test
    void aCheckpointGetsTheTopicIdOnceBrokersReportIt() throws Exception {
        kafka.reportTopicIds(false);
        storeAndDelete(1, 2);
        builder.run();
        builder.stop();
        kafka.reportTopicIds(true);
        builder.run();
        builder.stop();
        builder.commit(new OffsetAndMetadata(0));

        assertStoresOnly(11);
    }

    @Test
    void theCheckpointOfAnIdlePartitionIsWrittenOnce() throws Exception {
        storeAndDelete(1, 2);
        builder.run();
        builder.stop();
        assertThat(builder.checkpoint().offset()).isEqualTo(2);
        assertThat(builder.checkpoint().idleEnd()).as("after the tick").isEqualTo(3);

        List<String> written = builder.recordWrites();
        builder.run();

        assertThat(written).doesNotContain(PartitionCheckpoint.key(TOPIC, 0));
    }

    @Test
    void aFailureIsClearedWhenKafkaEmptiesTheLog() throws Exception {
        storeAndDelete(1, 2);
        builder.commit(new OffsetAndMetadata(3));
        builder.objects.failWhen((operation, _) -> {
            if (operation.equals("put")) {
                throw new IOException("no answer");
            }
        });
        builder.cycle();
        assertThat(builder.problem()).contains("no answer");

        builder.log.delete(0, 3);
        builder.objects.heal();
        builder.run();

        assertThat(builder.problem()).isEmpty();
    }

    @Test
    void aLogThatKafkaHasEmptiedGetsNoTick() throws Exception {
        storeAndDelete(1, 2);
        builder.run();
        builder.stop();
        builder.log.delete(0, 3);
        PartitionCheckpoint before = builder.checkpoint();

        builder.run();

        assertThat(builder.checkpoint()).isEqualTo(before);
        assertStoresOnly(11);
        assertThat(builder.committed().offset()).as("the record was at offset 3").isEqualTo(4);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void readingResumesAtTheFirstRecordThatKafkaHasKept(boolean isRunning) throws Exception {
        storeAndDelete(1);
        if (isRunning) {
            builder.run();
        }
        builder.write(2, 3, 4);
        builder.log.delete(0, 3);

        builder.run();

        assertThat(builder.storedSpans()).containsExactly(3L, 4L);
    }

    /** The log then ends before the commit, at it, and after it. */
    @ParameterizedTest
    @CsvSource({"1, false", "2, false", "4, false", "1, true", "2, true", "4, true"})
    void recordsAtReusedOffsetsAreStored(int records, boolean isRunning) throws Exception {
        storeAndDelete(1, 2);
        SimulatedKafka.Flushed flushed = kafka.flush(TOPIC);
        storeAndDelete(3, 4);
        if (isRunning) {
            builder.run();
        }
        kafka.losePower(flushed, /* losesCommits= */ false);

        assertStoresOnly(LongStream.range(11, 11 + records).toArray());
    }

    @ParameterizedTest
    @CsvSource({"true, true", "false, true", "true, false"})
    void withoutEpochsAShorterLogResumesAtItsEndAlsoAfterARestart(
            boolean hasTopicIds, boolean hasCheckpoint) throws Exception {
        kafka.reportTopicIds(hasTopicIds);
        storeAndDelete(1, 2);
        SimulatedKafka.Flushed flushed = kafka.flush(TOPIC);
        storeAndDelete(3, 4);
        removeEpochs();
        if (!hasCheckpoint) {
            deleteCheckpoint();
        }
        kafka.losePower(flushed, /* losesCommits= */ false);

        builder.run();
        builder.stop();

        assertStoresOnly(11, 12, 13, 14);
    }

    /** Kafka has deleted all records that are as old as the committed section. */
    @Test
    void theTopicIdProvesThatAShorterLogOfLaterRecordsIsTheSameTopic() throws Exception {
        storeAndDelete(1, 2);
        deleteCheckpoint();
        Uuid topic = SectionCommit.parse(0, builder.committed()).orElseThrow().topic();
        SectionCommit note = new SectionCommit(topic, new Section(0, 5, 0), Optional.empty());
        builder.commit(new OffsetAndMetadata(9, note.encode()));

        builder.run();

        assertStoresOnly(11);
    }

    @Test
    void aRewindIsRecordedAgainAfterAFailure() throws Exception {
        storeAndDelete(1, 2);
        SimulatedKafka.Flushed flushed = kafka.flush(TOPIC);
        storeAndDelete(3, 4);
        removeEpochs();
        kafka.losePower(flushed, /* losesCommits= */ false);
        builder.objects.failWhen((operation, key) -> {
            if (operation.equals("put") && key.equals(PartitionCheckpoint.key(TOPIC, 0))) {
                throw new IOException("no answer");
            }
        });
        builder.cycle();
        assertThat(builder.problem()).contains("no answer");

        builder.objects.heal();
        builder.cycle();

        assertThat(builder.problem()).isEmpty();
        assertThat(builder.committed().offset()).isEqualTo(3);
        assertThat(builder.checkpoint().offset()).isEqualTo(3);
    }

    @Test
    void aTopicThatIsRecreatedWhileItIsReadGetsNoCommitOfTheFormerOne() throws Exception {
        builder.write(1, 2);
        builder.beforeCallOf(
                "send", () -> builder.beforeCallOf("describeTopics", this::recreateAndWrite));

        builder.run();

        assertThat(builder.storedSpans()).containsExactly(11L, 12L, 13L, 14L);
    }

    @Test
    void aTopicThatIsRecreatedDuringARewindGetsNoCommitOfTheFormerOne() throws Exception {
        storeAndDelete(1, 2);
        SimulatedKafka.Flushed flushed = kafka.flush(TOPIC);
        storeAndDelete(3, 4);
        removeEpochs();
        kafka.losePower(flushed, /* losesCommits= */ false);
        builder.beforeCallOf(
                "endOffsets", () -> builder.beforeCallOf("describeTopics", this::recreateAndWrite));

        builder.run();

        assertThat(builder.storedSpans()).containsExactly(11L, 12L, 13L, 14L);
    }

    private void recreateAndWrite() throws Exception {
        builder.log.recreate();
        builder.write(11, 12, 13, 14);
    }

    @Test
    void anEpochProvesThatAShorterLogIsTheSameTopic() throws Exception {
        kafka.reportTopicIds(false);
        builder.write(1, 2);
        SimulatedKafka.Flushed flushed = kafka.flush(TOPIC);
        builder.write(3, 4);
        builder.run();
        builder.deleteBlocks();
        kafka.losePower(flushed, /* losesCommits= */ true);

        builder.run();

        assertStoresOnly(11);
    }

    @Test
    void aCommitStaysIfTheBrokersLoseOnlyLaterRecords() throws Exception {
        builder.write(1, 2);
        SimulatedKafka.Flushed flushed = kafka.flush(TOPIC);
        builder.run();
        OffsetAndMetadata commit = builder.committed();
        kafka.losePower(flushed, /* losesCommits= */ false);

        builder.run();

        assertThat(builder.committed()).isEqualTo(commit);
    }

    @Test
    void aSectionThatIsTruncatedWhileItIsReadIsReadFromItsStart() throws Exception {
        builder.write(1, 2);
        SimulatedKafka.Flushed flushed = kafka.flush(TOPIC);
        long sameCycle = builder.log.written.getFirst().getFirst().timestamp();
        builder.log.write(0, "acme", sameCycle, SpanLogKit.value(SpanLogKit.span(3, 3, sameCycle)));
        builder.log.flush();
        builder.beforeCallOf("send", () -> kafka.losePower(flushed, /* losesCommits= */ false));

        builder.run();

        assertThat(builder.storedSpans()).containsExactly(1L, 2L);
    }

    @Test
    void withoutEpochsALogThatShrinksBeforeTheFirstFetchIsNotReadAgain() throws Exception {
        builder.write(1, 2);
        SimulatedKafka.Flushed flushed = kafka.flush(TOPIC);
        builder.write(3, 4);
        builder.run();
        builder.stop();
        builder.deleteBlocks();
        removeEpochs();
        SteppedBuilder.Event loss = () -> kafka.losePower(flushed, /* losesCommits= */ true);
        builder.beforeCallOf("committed", () -> builder.beforeCallOf("poll", loss));

        builder.run();

        assertStoresOnly(11);
    }

    /** At the next lookup of its end, the new log has grown beyond the former offset. */
    @Test
    void withoutTopicIdsARecreatedTopicThatOnlyAFetchNoticesIsReadFromItsStart() throws Exception {
        kafka.reportTopicIds(false);
        builder.write(1, 2, 3);
        builder.commit(new OffsetAndMetadata(2));
        SteppedBuilder.Event recreate =
                () -> {
                    builder.log.recreate();
                    builder.write(11);
                    builder.beforeCallOf("describeTopics", () -> builder.write(12, 13, 14));
                };
        builder.beforeCallOf("committed", () -> builder.beforeCallOf("poll", recreate));

        builder.run();

        assertThat(builder.storedSpans()).containsExactly(11L, 12L, 13L, 14L);
    }

    /** Live-stores must keep a section until all queries know its block. */
    @Test
    void aRestartDoesNotMakeTheLastBlockCountAsKnown() throws Exception {
        storeAndDelete(1, 2);

        assertStoresOnly(3);

        assertThat(BlocksKnown.parse(builder.committed().metadata()).orElseThrow().knownOffset())
                .isZero();
    }

    /** A reader that has seen the first record does not end a section before its time either. */
    @Test
    void sectionsAfterARestartEndWhereTheyDoForOtherReaders() throws Exception {
        long now = kafka.clock().millis();
        for (int seconds : new int[] {10, 50, 30}) {
            long time = now - 1000L * seconds;
            builder.log.write(
                    0, "acme", time, SpanLogKit.value(SpanLogKit.span(seconds, seconds, time)));
            builder.log.flush();
        }
        builder.commit(new OffsetAndMetadata(1));
        kafka.advance(Duration.ofMinutes(1));

        builder.run();

        assertThat(builder.storedSpans()).containsExactly(30L, 50L);
        assertThat(builder.store.list(SteppedBuilder.TENANT).live()).hasSize(1);
    }

    private double truncatedRecords() {
        return builder.metrics
                .counter("tempo_block_builder_records_dropped_total", "reason", "truncated")
                .count();
    }

    @ParameterizedTest
    @CsvSource({"1, 0, 4", "1, 9, 4", "5, 0, 2", "5, 9, 2"})
    void lostRecordsThatWereInNoBlockAreCountedOnce(int firstLost, int newRecords, int lost)
            throws Exception {
        builder.write(1, 2);
        builder.run();
        // Offsets 0 and 1 are in a block, and 2 is a tick.
        builder.objects.failWhen((_, key) -> {
            if (key.startsWith("acme/")) {
                throw new IOException("the bucket is down");
            }
        });
        builder.write(3, 4, 5, 6);
        builder.cycle();
        kafka.damage("spans-0", BatchDamage.CUT, firstLost);
        builder.write(LongStream.range(10, 10 + newRecords).toArray());
        builder.objects.failWhen((_, _) -> {});

        builder.run();

        assertThat(truncatedRecords()).isEqualTo(lost);
    }

    @Test
    void lossOfStoredRecordsAndTheirTickIsNotCounted() throws Exception {
        builder.write(1, 2);
        builder.run();
        kafka.damage("spans-0", BatchDamage.CUT, 1);

        builder.write(11);
        builder.run();

        assertThat(builder.storedSpans()).containsExactly(1L, 2L, 11L);
        assertThat(truncatedRecords()).isZero();
    }

    /** Without a tick, live-stores would keep the last section of a quiet partition forever. */
    @Test
    void aTickThatKafkaHasLostIsWrittenAgain() throws Exception {
        builder.write(1, 2);
        builder.run();
        kafka.damage("spans-0", BatchDamage.CUT, 2);

        builder.run();
        builder.run();

        assertThat(builder.metrics.counter("tempo_block_builder_ticks_total").count()).isEqualTo(2);
        assertThat(builder.checkpoint().idleEnd()).as("after the new tick").isEqualTo(3);
        assertThat(builder.storedSpans()).containsExactly(1L, 2L);
    }

    @Test
    void idleEndOfTheCheckpointGetsTheEpochOfANewLeader() throws Exception {
        builder.write(1, 2);
        builder.run();
        builder.run();
        assertThat(builder.checkpoint().idlePosition())
                .isEqualTo(new OffsetAndMetadata(3, Optional.of(0), ""));

        kafka.heal("spans-0");
        builder.run();

        assertThat(builder.checkpoint().idlePosition())
                .isEqualTo(new OffsetAndMetadata(3, Optional.of(1), ""));
    }

    @Test
    void idleEndOfTheCheckpointGrowsUnderTheSameLeader() throws Exception {
        storeAndDelete(1, 2);
        Optional<Integer> epoch = Optional.of(0);
        new PartitionCheckpoint(builder.checkpoint().topicId(), 2, 2, epoch, epoch)
                .write(builder.store.objects(), TOPIC, 0);

        builder.run();

        assertThat(builder.checkpoint().idleEnd()).isEqualTo(3);
    }
}
