package io.tempo.blockbuilder;

import static io.tempo.blockbuilder.SpanLogKit.span;
import static io.tempo.blockbuilder.SpanLogKit.value;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.testing.MemoryObjectStore;
import io.tempo.core.testing.kafka.SimulatedKafka;

import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;

/** Records that no block-builder was there for reach blocks, or are counted as lost. */
class UnattendedPartitionsTest {

    private final SimulatedKafka kafka =
            SimulatedKafka.stepped(Instant.parse("2026-01-01T00:00:00Z"));
    private final BlockStore store = TestBuilder.store(new MemoryObjectStore());
    private final SimpleMeterRegistry metrics = new SimpleMeterRegistry();
    private SpanLogKit log;
    private long spans;

    private record Builder(BlockBuilder process, BuilderSession session) {

        List<Integer> partitions() {
            return process.status().partitions().stream().map(p -> p.partition()).toList();
        }
    }

    @BeforeEach
    void createTopic() throws Exception {
        log = SpanLogKit.topic(kafka, new NewTopic("spans", 4, (short) 1), 4);
        writeToAll();
    }

    private void writeToAll() {
        long now = kafka.clock().millis();
        for (int p = 0; p < log.written.size(); p++) {
            spans++;
            log.write(p, "acme", now, value(span(spans, spans, now)));
        }
    }

    private Builder start(int number, int partitions) throws InterruptedException {
        String yaml =
                "  instance_id: b-%d\n  partitions_per_instance: %d\n"
                        .formatted(number, partitions);
        BlockBuilder process =
                new BlockBuilder(
                        TestBuilder.config(log, yaml),
                        store,
                        TestBuilder.NO_LIMITS,
                        kafka.clock(),
                        metrics,
                        kafka);
        process.admin().ensureTopic();
        BuilderSession session = process.connect();
        session.join();
        return new Builder(process, session);
    }

    private static void run(Builder... builders) throws InterruptedException {
        for (int cycle = 0; cycle < 12; cycle++) {
            for (Builder builder : builders) {
                builder.session.cycle();
            }
        }
    }

    private double dropped(String reason) {
        return metrics.counter("tempo_block_builder_records_dropped_total", "reason", reason)
                .count();
    }

    @Test
    void theRunningBlockBuildersShareThePartitionsOfAbsentOnes() throws Exception {
        Builder first = start(0, 1);
        first.session.cycle();
        assertThat(first.partitions()).containsExactly(0);
        run(first);
        assertThat(StoredSpans.of(store)).hasSize(4);

        Builder second = start(1, 1);
        writeToAll();
        run(first, second);
        assertThat(first.partitions()).containsExactly(0, 2);
        assertThat(second.partitions()).containsExactly(1, 3);

        writeToAll();
        run(second);
        log.readAll();
        assertThat(StoredSpans.of(store))
                .hasSize(12)
                .isEqualTo(StoredSpans.expected(log, TestBuilder.size()));
    }

    @Test
    void aClockThatIsSetBackDoesNotLeavePartitionsUnattendedUntilItHasCaughtUp() throws Exception {
        String yaml = "  instance_id: b-0\n  partitions_per_instance: 1\n";
        Instant now = kafka.clock().instant();
        PartitionClaims claims =
                new PartitionClaims(
                        BlockBuilderSettings.of(TestBuilder.config(log, yaml)),
                        store.objects(),
                        start(0, 1).process.admin(),
                        now.plus(Duration.ofDays(2)));
        claims.partitions(4, now.plus(Duration.ofDays(2)));

        claims.partitions(4, now);
        assertThat(claims.partitions(4, now.plus(Duration.ofMinutes(5))))
                .containsExactly(0, 1, 2, 3);
    }

    @Test
    void recordsDeletedBeforeTheFirstCommitAreCountedOnce() throws Exception {
        writeToAll();
        log.delete(3, 2);
        for (int starts = 0; starts < 2; starts++) {
            run(start(0, 4));
            assertThat(dropped("deleted")).isEqualTo(2);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 4})
    void aTopicThatComesBackWithFewerPartitionsIsReadAndReported(int fixed) throws Exception {
        Builder builder = start(0, fixed);
        run(builder);
        writeToAll();
        builder.session.cycle();
        log.written.subList(1, 4).clear();
        log.recreate();
        writeToAll();
        run(builder);
        assertThat(builder.partitions()).containsExactly(0);
        assertThat(StoredSpans.of(store)).hasSize(5);
        assertThat(dropped("topic_recreated")).isEqualTo(4);
        assertThat(metrics.counter("tempo_block_builder_recreated_partitions_total").count())
                .isOne();
    }

    @Test
    void aPartitionThatTempoCommitsIsAdoptedOnlyWhenItsCommitsStandStill() throws Exception {
        try (var tempo =
                kafka.consumer(
                        Map.of(
                                "bootstrap.servers",
                                kafka.address(),
                                "group.id",
                                "spans",
                                "key.deserializer",
                                ByteArrayDeserializer.class,
                                "value.deserializer",
                                ByteArrayDeserializer.class))) {
            tempo.commitSync(Map.of(new TopicPartition("spans", 3), new OffsetAndMetadata(1)));
        }
        Builder builder = start(0, 1);
        run(builder);
        assertThat(builder.partitions()).containsExactly(0, 1, 2);

        kafka.advance(Duration.ofMinutes(15));
        run(builder);
        assertThat(builder.partitions()).containsExactly(0, 1, 2, 3);
    }
}
