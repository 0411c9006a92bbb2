package io.tempo.blockbuilder;

import static io.tempo.blockbuilder.SpanLogKit.span;
import static io.tempo.blockbuilder.SpanLogKit.value;

import static org.assertj.core.api.Assertions.assertThat;

import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.tempo.blockbuilder.StoredSpans.BlockKey;
import io.tempo.core.ingest.kafka.Section;
import io.tempo.core.ingest.kafka.SectionCommit;
import io.tempo.core.storage.blocks.BlockStore;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;

/** Whoever deletes a topic and makes another of its name loses no span of either that was read. */
class RecreatedTopicTest {

    private static final long T0 =
            TestBuilder.size()
                    .startOf(
                            TestBuilder.size().cycleOf(System.currentTimeMillis() - 2 * 3_600_000));

    @TempDir private Path directory;

    private static void write(SpanLogKit log, int records, long from) throws Exception {
        for (int i = 0; i < records; i++) {
            long time = from + i * 1_500L;
            log.write(0, "acme", time, value(span(i % 4, from % 1_000 + i, time)));
        }
        log.flush();
    }

    /** Blocks of the log that is there now, in addition to those that were before. */
    private static void awaitBlocks(
            SpanLogKit log, BlockStore store, Map<BlockKey, Map<ResourceSpans, Integer>> before)
            throws Exception {
        log.readAll(); // a builder that runs may have ended a section before all was written
        Map<BlockKey, Map<ResourceSpans, Integer>> expected =
                StoredSpans.expected(log, TestBuilder.size());
        before.forEach(
                (block, spans) ->
                        assertThat(expected.put(block, spans)).as("no id twice").isNull());
        SpanLogKit.until(
                "the blocks are those that are expected",
                () -> StoredSpans.of(store).keySet().equals(expected.keySet()));
        SpanLogKit.until("no flag is left", () -> StoredSpans.flags(store).isEmpty());
        assertThat(StoredSpans.of(store)).isEqualTo(expected);
    }

    /** With fewer records than before, and with more. */
    @ParameterizedTest
    @ValueSource(ints = {6, 40})
    void aBlockBuilderThatRunsBeginsAnew(int records) throws Exception {
        try (SpanLogKit log = SpanLogKit.topic("anew-" + records, 1);
                BlockStore store = TestBuilder.store(directory);
                TestBuilder builder = TestBuilder.start(log, store, TestBuilder.USUAL)) {
            write(log, 20, T0);
            awaitBlocks(log, store, Map.of());
            Map<BlockKey, Map<ResourceSpans, Integer>> before = StoredSpans.of(store);
            log.recreate();
            // Of the same offsets, and in part of the same time.
            write(log, records, T0 + 7);
            awaitBlocks(log, store, before);
            builder.awaitReady();
            assertThat(log.committed(log.topic, 0).orElseThrow().offset())
                    .isEqualTo(log.lastSpans(0) + 1);
        }
    }

    /** Where a zombie has committed to the topic of the same name. */
    @ParameterizedTest
    @ValueSource(longs = {4, 4_000})
    void whatIsCommittedOfTheTopicBeforeDoesNotCount(long offset) throws Exception {
        try (SpanLogKit log = SpanLogKit.topic("stale-" + offset, 1);
                BlockStore store = TestBuilder.store(directory)) {
            write(log, 20, T0);
            SectionCommit stale =
                    new SectionCommit(Uuid.randomUuid(), new Section(0, 0, T0), Optional.empty());
            commit(log, new OffsetAndMetadata(offset, stale.encode()));
            try (TestBuilder builder = TestBuilder.start(log, store, TestBuilder.USUAL)) {
                awaitBlocks(log, store, Map.of());
                SpanLogKit.until(
                        "all is committed",
                        () -> log.committed(log.topic, 0).orElseThrow().offset() == 20);
                builder.awaitReady();
            }
        }
    }

    @Test
    void anOffsetThatTheLogDoesNotHaveIsNoReasonToWaitForIt() throws Exception {
        try (SpanLogKit log = SpanLogKit.topic("beyond", 1);
                BlockStore store = TestBuilder.store(directory)) {
            write(log, 20, T0);
            commit(log, new OffsetAndMetadata(4_000, ""));
            try (TestBuilder builder = TestBuilder.start(log, store, TestBuilder.USUAL)) {
                awaitBlocks(log, store, Map.of());
                SpanLogKit.until(
                        "all is committed",
                        () -> log.committed(log.topic, 0).orElseThrow().offset() == 20);
                builder.awaitReady();
            }
        }
    }

    private static void commit(SpanLogKit log, OffsetAndMetadata offset) throws Exception {
        try (Admin admin = SpanLogKit.broker().admin()) {
            admin.alterConsumerGroupOffsets(
                            log.topic, Map.of(new TopicPartition(log.topic, 0), offset))
                    .all()
                    .get();
        }
    }
}
