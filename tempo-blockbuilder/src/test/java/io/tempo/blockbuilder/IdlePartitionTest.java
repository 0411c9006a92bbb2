package io.tempo.blockbuilder;

import static io.tempo.blockbuilder.SpanLogKit.span;
import static io.tempo.blockbuilder.SpanLogKit.value;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.config.Config;
import io.tempo.core.ingest.kafka.PartitionCheckpoint;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.testing.MemoryObjectStore;
import io.tempo.core.testing.kafka.SimulatedKafka;

import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.time.Duration;
import java.time.Instant;
import java.util.List;

/** Partitions to which nothing is written for longer than brokers remember offsets. */
class IdlePartitionTest {

    private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");

    /** Partitions that the group gives, and those that the configuration names. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void whatIsCommittedIsNotForgotten(int partitionsPerInstance) throws Exception {
        SimulatedKafka kafka = SimulatedKafka.stepped(START);
        kafka.forgetOffsetsAfter(Duration.ofDays(7));
        SpanLogKit log = SpanLogKit.topic(kafka, new NewTopic("idle", 1, (short) 1), 1);
        BlockStore store = TestBuilder.store(new MemoryObjectStore());
        log.write(0, "acme", START.toEpochMilli(), value(span(1, 1, START.toEpochMilli())));
        OffsetAndMetadata committed;
        try (BuilderSession session = session(kafka, config(log, partitionsPerInstance), store)) {
            session.join();
            for (int cycle = 0; cycle < 5; cycle++) {
                session.cycle();
            }
            committed = log.committed("idle", 0).orElseThrow();
            for (int day = 0; day < 10; day++) {
                kafka.advance(Duration.ofDays(1));
                session.cycle();
                session.cycle(); // the first may have lost its partition meanwhile
            }
            assertThat(log.committed("idle", 0)).contains(committed);
        }
        // Processes that do not live for a day keep it as well.
        for (int day = 0; day < 10; day++) {
            kafka.advance(Duration.ofHours(23));
            try (BuilderSession session =
                    session(kafka, config(log, partitionsPerInstance), store)) {
                session.join();
                session.cycle();
                session.cycle();
            }
        }
        assertThat(log.committed("idle", 0)).contains(committed);
    }

    @Test
    void recordsThatAreInBlocksAreNotReadAgainByAGroupWithoutOffsets() throws Exception {
        SimulatedKafka kafka = SimulatedKafka.stepped(START);
        kafka.forgetOffsetsAfter(Duration.ofDays(1));
        SpanLogKit log = SpanLogKit.topic(kafka, new NewTopic("again", 1, (short) 1), 1);
        BlockStore store = TestBuilder.store(new MemoryObjectStore());
        TenantId acme = new TenantId("acme");
        log.write(0, "acme", START.toEpochMilli(), value(span(1, 1, START.toEpochMilli())));
        runCycles(kafka, log, store);
        PartitionCheckpoint idle =
                PartitionCheckpoint.read(store.objects(), "again", 0).orElseThrow();
        assertThat(List.of(idle.offset(), idle.idleEnd()))
                .as("a span and a tick")
                .containsExactly(1L, 2L);

        // Redacted, and deleted.
        store.delete(acme, store.list(acme).live().iterator().next());
        kafka.advance(Duration.ofDays(2));
        assertThat(log.committed("again", 0)).isEmpty();
        byte[] checkpoint = store.objects().get(PartitionCheckpoint.key("again", 0));
        store.objects().put(PartitionCheckpoint.key("again", 0), new byte[0]);
        runCycles(kafka, log, store);
        assertThat(store.list(acme).live()).as("beside a damaged checkpoint").isEmpty();

        store.objects().put(PartitionCheckpoint.key("again", 0), checkpoint);
        runCycles(kafka, log, store);
        assertThat(store.list(acme).live()).isEmpty();
        assertThat(log.committed("again", 0).orElseThrow().offset()).isEqualTo(1);
    }

    @Test
    void aGroupWithAnotherNameBuildsOnlyTheNewRecords() throws Exception {
        SimulatedKafka kafka = SimulatedKafka.stepped(START);
        SpanLogKit log = SpanLogKit.topic(kafka, new NewTopic("renamed", 1, (short) 1), 1);
        BlockStore store = TestBuilder.store(new MemoryObjectStore());
        TenantId acme = new TenantId("acme");
        TenantId later = new TenantId("later");
        log.write(0, "acme", START.toEpochMilli(), value(span(1, 1, START.toEpochMilli())));
        runCycles(kafka, log, store);
        store.delete(acme, store.list(acme).live().iterator().next());
        long now = kafka.clock().millis();
        log.readTicks(0);
        log.write(0, "later", now, value(span(2, 2, now)));

        runCycles(
                kafka, TestBuilder.config(log, "another", "  partitions_per_instance: 0\n"), store);

        assertThat(store.list(acme).live()).isEmpty();
        assertThat(store.list(later).live()).hasSize(1);
        assertThat(log.committed("another", 0).orElseThrow().offset()).isEqualTo(3);
        assertThat(log.committed("renamed", 0).orElseThrow().offset()).isEqualTo(1);
    }

    private static void runCycles(SimulatedKafka kafka, SpanLogKit log, BlockStore store)
            throws InterruptedException {
        runCycles(kafka, config(log, 0), store);
    }

    private static void runCycles(SimulatedKafka kafka, Config config, BlockStore store)
            throws InterruptedException {
        try (BuilderSession session = session(kafka, config, store)) {
            session.join();
            for (int cycle = 0; cycle < 5; cycle++) {
                session.cycle();
            }
        }
    }

    private static Config config(SpanLogKit log, int partitionsPerInstance) {
        return TestBuilder.config(
                log,
                "  instance_id: b-0\n  partitions_per_instance: " + partitionsPerInstance + "\n");
    }

    private static BuilderSession session(SimulatedKafka kafka, Config config, BlockStore store)
            throws InterruptedException {
        BlockBuilder builder =
                new BlockBuilder(
                        config,
                        store,
                        TestBuilder.NO_LIMITS,
                        kafka.clock(),
                        new SimpleMeterRegistry(),
                        kafka);
        builder.admin().ensureTopic();
        return builder.connect();
    }
}
