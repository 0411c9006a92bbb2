package io.tempo.blockbuilder;

import static io.tempo.blockbuilder.SpanLogKit.span;
import static io.tempo.blockbuilder.SpanLogKit.value;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.ingest.kafka.PartitionCheckpoint;
import io.tempo.core.ingest.kafka.Section;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.testing.FaultyObjectStore;
import io.tempo.core.testing.MemoryObjectStore;
import io.tempo.core.testing.kafka.SimulatedKafka;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;

/** A block-builder of one partition with its Kafka and its bucket, without threads or waits. */
final class SteppedBuilder {

    static final String TOPIC = "spans";
    static final TenantId TENANT = new TenantId("acme");

    /** Far more than any test needs, so that an endless loop fails at once. */
    private static final int MAX_KAFKA_CALLS = 20_000;

    final SimulatedKafka kafka = SimulatedKafka.stepped(Instant.parse("2026-01-01T00:00:00Z"));
    final SpanLogKit log;
    final SimpleMeterRegistry metrics = new SimpleMeterRegistry();

    /** The bucket as the block-builder sees it. */
    final FaultyObjectStore objects;

    /** The same bucket, without faults. */
    final BlockStore store = TestBuilder.store(new MemoryObjectStore(kafka.clock()));

    private final Map<String, Event> beforeKafkaCall = new HashMap<>();
    private BlockBuilder builder;
    private BuilderSession session;
    private int kafkaCalls;

    /** Something that another process does. */
    interface Event {
        void happen() throws Exception;
    }

    SteppedBuilder() throws Exception {
        log = SpanLogKit.topic(kafka, new NewTopic(TOPIC, 1, (short) 1), 1);
        objects = new FaultyObjectStore(store.objects());
        kafka.beforeEachCall((_, method) -> {
            assertThat(++kafkaCalls).as("calls to Kafka").isLessThan(MAX_KAFKA_CALLS);
            happen(beforeKafkaCall.remove(method));
        });
    }

    private static void happen(Event event) {
        try {
            if (event != null) {
                event.happen();
            }
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }

    /** Lets something happen once, before the next call of a method of Kafka's clients. */
    void beforeCallOf(String method, Event event) {
        beforeKafkaCall.put(method, event);
    }

    /** Lets something happen once, before the block-builder next writes an object of this name. */
    void beforeWriteOf(String name, Event event) {
        AtomicReference<Event> pending = new AtomicReference<>(event);
        objects.failWhen((operation, key) -> {
            if (isWrite(operation) && key.endsWith(name)) {
                happen(pending.getAndSet(null));
            }
        });
    }

    /** Collects the keys that the block-builder writes from now on. */
    List<String> recordWrites() {
        List<String> keys = new CopyOnWriteArrayList<>();
        objects.failWhen((operation, key) -> {
            if (isWrite(operation)) {
                keys.add(key);
            }
        });
        return keys;
    }

    private static boolean isWrite(String operation) {
        return operation.equals("put") || operation.equals("create");
    }

    /** Writes a record for each span id, and lets the cycle of their section end. */
    void write(long... spans) throws Exception {
        long now = kafka.clock().millis();
        for (long id : spans) {
            log.write(0, TENANT.value(), now, value(span(id, id, now)));
            log.flush();
        }
        kafka.advance(Duration.ofMinutes(1));
    }

    /** The id of the block that the next records will be in, if they begin a section. */
    UUID nextBlock(long offset) {
        return new Section(0, offset, kafka.clock().millis()).blockId(TENANT);
    }

    /** Runs one cycle, after a start if the block-builder is stopped. */
    void cycle() throws InterruptedException {
        if (session == null) {
            builder =
                    new BlockBuilder(
                            TestBuilder.config(log, ""),
                            TestBuilder.store(objects),
                            TestBuilder.NO_LIMITS,
                            kafka.clock(),
                            metrics,
                            kafka);
            builder.admin().ensureTopic();
            session = builder.connect();
            session.join();
        }
        session.cycle();
    }

    /** Runs enough cycles for a retry. */
    void run() throws InterruptedException {
        cycle();
        cycle();
        assertThat(beforeKafkaCall).as("events that have not happened").isEmpty();
    }

    void stop() {
        session.close();
        session = null;
    }

    /** What the block-builder's status reports for the partition; empty if all is well. */
    String problem() {
        return builder.status().partitions().getFirst().problem();
    }

    OffsetAndMetadata committed() throws Exception {
        return log.committed(TOPIC, 0).orElseThrow();
    }

    /** Commits for the group, as an operator or another block-builder does. */
    void commit(OffsetAndMetadata offset) throws Exception {
        try (Admin admin = kafka.admin()) {
            admin.alterConsumerGroupOffsets(TOPIC, Map.of(new TopicPartition(TOPIC, 0), offset))
                    .all()
                    .get();
        }
    }

    PartitionCheckpoint checkpoint() throws IOException {
        return PartitionCheckpoint.read(store.objects(), TOPIC, 0).orElseThrow();
    }

    /** Deletes the blocks without a record, so that any that is built again shows. */
    void deleteBlocks() throws IOException {
        for (UUID block : store.list(TENANT).live()) {
            store.delete(TENANT, block);
        }
    }

    /** The span ids of the live blocks, in ascending order, as often as they are stored. */
    List<Long> storedSpans() throws IOException {
        return StoredSpans.of(TestBuilder.store(store.objects())).values().stream()
                .flatMap(block -> block.keySet().stream())
                .map(spans -> spans.getScopeSpans(0).getSpans(0).getSpanId().toByteArray())
                .map(id -> ByteBuffer.wrap(id).getLong())
                .sorted()
                .toList();
    }
}
