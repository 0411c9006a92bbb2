package io.tempo.blockbuilder;

import static io.tempo.blockbuilder.SpanLogKit.span;
import static io.tempo.blockbuilder.SpanLogKit.value;

import static org.assertj.core.api.Assertions.assertThat;

import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.tempo.blockbuilder.StoredSpans.BlockKey;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.testing.BatchDamage;
import io.tempo.core.testing.MutableClock;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;

/** What is damaged on Kafka's disks costs the spans that it had, and no others. */
@Isolated("restarts the broker that other classes share")
class DamagedLogTest {

    private static final long T0 =
            TestBuilder.size()
                    .startOf(
                            TestBuilder.size().cycleOf(System.currentTimeMillis() - 2 * 3_600_000));

    private static final String FAILURES = "tempo_block_builder_section_failures_total";

    @TempDir private Path directory;

    @Test
    void recordsThatCannotBeReadAreGivenUpAfterSomeTries() throws Exception {
        MutableClock clock = new MutableClock(Instant.ofEpochMilli(T0 + 60_000));
        try (SpanLogKit log = SpanLogKit.topic("unreadable", 3);
                BlockStore store = TestBuilder.store(directory)) {
            for (int i = 0; i < 24; i++) {
                long time = T0 + i / 3 * 2_500L;
                log.write(i % 3, "acme", time, value(span(i, i, time)));
                log.flush(); // so that each record is a batch
            }
            // In the midst of a section, the first of one, and the last: only a tick comes after
            // it.
            SpanLogKit.broker().damage("unreadable-0", BatchDamage.RECORDS, 1);
            SpanLogKit.broker().damage("unreadable-1", BatchDamage.RECORDS, 4);
            SpanLogKit.broker().damage("unreadable-2", BatchDamage.VERSION, 7);
            log.written.get(0).remove(1);
            log.written.get(1).remove(4);
            log.written.get(2).remove(7);
            try (TestBuilder builder =
                    TestBuilder.start(log, store, TestBuilder.USUAL.withClock(clock))) {
                SpanLogKit.until(
                        "all partitions are done",
                        () -> {
                            clock.advance(Duration.ofSeconds(5));
                            return builder.builder.status().partitions().stream()
                                            .filter(p -> p.nextOffset() == 8)
                                            .count()
                                    == 3;
                        });
                for (int p = 0; p < 3; p++) {
                    assertThat(committed(log, p)).isEqualTo(8);
                }
                assertThat(builder.counter(FAILURES)).isGreaterThanOrEqualTo(27);
                assertThat(
                                builder.counter(
                                        "tempo_block_builder_records_dropped_total",
                                        "reason",
                                        "unreadable_batch"))
                        .isEqualTo(3);
                builder.awaitReady();
            }
            assertThat(StoredSpans.of(store))
                    .hasSize(6)
                    .isEqualTo(StoredSpans.expected(log, TestBuilder.size()));
        }
    }

    /** Fewer than were lost, and more. */
    @ParameterizedTest
    @ValueSource(ints = {4, 20})
    void recordsInPlaceOfThoseThatKafkaHasLostBecomeBlocks(int records) throws Exception {
        String topic = "truncated-" + records;
        try (SpanLogKit log = SpanLogKit.topic(topic, 1);
                BlockStore store = TestBuilder.store(directory)) {
            write(log, 16, T0);
            try (TestBuilder builder = TestBuilder.start(log, store, TestBuilder.USUAL)) {
                builder.awaitDone();
            }
            Map<BlockKey, Map<ResourceSpans, Integer>> expected = StoredSpans.of(store);
            assertThat(expected).hasSize(4);
            // The third section and all after it.
            SpanLogKit.broker().damage(topic + "-0", BatchDamage.CUT, 8);
            log.written.getFirst().subList(8, 16).clear();
            write(log, records, T0 + 60_000);
            expected.putAll(StoredSpans.expected(log, TestBuilder.size()));
            assertThat(expected).hasSize(4 + records / 4);
            try (TestBuilder builder = TestBuilder.start(log, store, TestBuilder.USUAL)) {
                SpanLogKit.until(
                        "the blocks are those that are expected",
                        () -> StoredSpans.of(store).keySet().equals(expected.keySet()));
                builder.awaitDone();
            }
            assertThat(StoredSpans.of(store)).isEqualTo(expected);
        }
    }

    /** Four records a section, each a batch. */
    private static void write(SpanLogKit log, int records, long from) throws Exception {
        for (int i = 0; i < records; i++) {
            long time = from + i * 2_500L;
            log.write(0, "acme", time, value(span(i, i, time)));
            log.flush();
        }
    }

    private static long committed(SpanLogKit log, int partition) throws Exception {
        return log.committed(log.topic, partition).map(OffsetAndMetadata::offset).orElse(0L);
    }
}
