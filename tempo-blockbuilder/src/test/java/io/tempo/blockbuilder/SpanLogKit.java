package io.tempo.blockbuilder;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import com.google.protobuf.UnknownFieldSet.Field;

import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.ingest.kafka.DuplicateRecordDetector;
import io.tempo.core.ingest.kafka.SpanLogTick;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.TestFolders;
import io.tempo.core.testing.Traces;
import io.tempo.core.testing.kafka.SimulatedKafka;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;

/** A topic of a simulated Kafka, which all tests of a JVM share, and what is written to it. */
final class SpanLogKit implements AutoCloseable {

    private static final SimulatedKafka KAFKA = SimulatedKafka.threaded();

    private final SimulatedKafka kafka;

    final String topic;
    private final Producer<byte[], byte[]> producer;
    private final List<Future<RecordMetadata>> sent = new ArrayList<>();

    /** What was written, by partition. */
    final List<List<Written>> written = new ArrayList<>();

    /** A record of the log. */
    record Written(long offset, long timestamp, String tenant, byte[] value) {}

    private SpanLogKit(SimulatedKafka kafka, String topic, Producer<byte[], byte[]> producer) {
        this.kafka = kafka;
        this.topic = topic;
        this.producer = producer;
    }

    static SimulatedKafka broker() {
        return KAFKA;
    }

    /** Waits as {@link Eventually#until}; the brokers' time passes quickly meanwhile. */
    static void until(String awaited, Eventually.Condition condition) {
        Eventually.until(
                awaited,
                () -> {
                    boolean holds = condition.holds();
                    if (!holds) {
                        KAFKA.advance(Duration.ofMillis(500));
                    }
                    return holds;
                });
    }

    /** Deletes the topic, and makes another of the same name. */
    void recreate() throws Exception {
        try (Admin admin = kafka.admin()) {
            admin.deleteTopics(List.of(topic)).all().get();
            Eventually.until(
                    "the topic is gone", () -> !admin.listTopics().names().get().contains(topic));
            NewTopic anew = new NewTopic(topic, written.size(), (short) 1);
            Eventually.until(
                    "the topic is made anew",
                    () -> isDone(admin.createTopics(List.of(anew)).all()));
        }
        written.forEach(List::clear);
    }

    private static boolean isDone(KafkaFuture<Void> future) throws InterruptedException {
        try {
            future.get();
            return true;
        } catch (ExecutionException stillBeingDeleted) {
            return false;
        }
    }

    /** Makes a topic. */
    static SpanLogKit topic(String name, int partitions) throws Exception {
        return topic(new NewTopic(name, partitions, (short) 1), partitions);
    }

    /** Makes a topic of so many partitions. */
    static SpanLogKit topic(NewTopic topic, int partitions) throws Exception {
        return topic(KAFKA, topic, partitions);
    }

    /** Makes a topic of so many partitions, in another Kafka than that of the other tests. */
    static SpanLogKit topic(SimulatedKafka kafka, NewTopic topic, int partitions) throws Exception {
        try (Admin admin = kafka.admin()) {
            admin.createTopics(List.of(topic)).all().get();
        }
        SpanLogKit kit =
                new SpanLogKit(
                        kafka,
                        topic.name(),
                        kafka.producer(
                                Map.of(
                                        "bootstrap.servers",
                                        kafka.address(),
                                        "key.serializer",
                                        ByteArraySerializer.class,
                                        "value.serializer",
                                        ByteArraySerializer.class,
                                        "max.request.size",
                                        16_000_000,
                                        // The first of several batches may find no leader
                                        // yet.
                                        "max.in.flight.requests.per.connection",
                                        1)));
        for (int p = 0; p < partitions; p++) {
            kit.written.add(new ArrayList<>());
        }
        return kit;
    }

    /** Writes a record. */
    void write(int partition, String tenant, long unixMillis, byte[] value) {
        byte[] key = tenant == null ? null : tenant.getBytes(StandardCharsets.UTF_8);
        sent.add(producer.send(new ProducerRecord<>(topic, partition, unixMillis, key, value)));
        List<Written> log = written.get(partition);
        log.add(new Written(log.size(), unixMillis, tenant, value));
    }

    /** Writes a record as a distributor does, whose repeats readers recognize. */
    void writeWithFingerprint(int partition, String tenant, long unixMillis, byte[] value) {
        byte[] key = tenant.getBytes(StandardCharsets.UTF_8);
        sent.add(producer.send(new ProducerRecord<>(topic, partition, unixMillis, key, value, List.of(DuplicateRecordDetector.header(key, value)))));
    }

    /** Takes into account the ticks that block-builders have written to a partition. */
    void readTicks(int partition) {
        List<Written> log = written.get(partition);
        TopicPartition read = new TopicPartition(topic, partition);
        try (Consumer<byte[], byte[]> consumer =
                kafka.consumer(
                        Map.of(
                                "bootstrap.servers",
                                kafka.address(),
                                "key.deserializer",
                                ByteArrayDeserializer.class,
                                "value.deserializer",
                                ByteArrayDeserializer.class))) {
            consumer.assign(List.of(read));
            consumer.seek(read, log.size());
            long end = consumer.endOffsets(List.of(read)).get(read);
            while (consumer.position(read) < end) {
                consumer.poll(Duration.ofMillis(100))
                        .forEach(
                                record ->
                                        log.add(
                                                new Written(
                                                        record.offset(),
                                                        record.timestamp(),
                                                        tenant(record.key()),
                                                        record.value())));
            }
        }
    }

    private static String tenant(byte[] key) {
        return key == null ? null : new String(key, StandardCharsets.UTF_8);
    }

    /** Takes into account what is in the log, whoever wrote it and where it came to lie. */
    void readAll() {
        for (int p = 0; p < written.size(); p++) {
            written.get(p).clear();
            readTicks(p);
        }
    }

    /** Offset of the last record of a partition that has spans, and is no tick. */
    long lastSpans(int partition) {
        return written.get(partition).reversed().stream()
                .filter(record -> !SpanLogTick.isTick(record.value()))
                .findFirst()
                .orElseThrow()
                .offset();
    }

    /** Deletes the records of a partition before an offset, as a short retention does. */
    void delete(int partition, long before) throws Exception {
        try (Admin admin = kafka.admin()) {
            admin.deleteRecords(
                            Map.of(
                                    new TopicPartition(topic, partition),
                                    RecordsToDelete.beforeOffset(before)))
                    .all()
                    .get();
        }
    }

    /** Waits until everything is in the log. */
    void flush() throws ExecutionException, InterruptedException {
        for (Future<RecordMetadata> record : sent) {
            record.get();
        }
        sent.clear();
    }

    /** What the group has committed. */
    Optional<OffsetAndMetadata> committed(String group, int partition) throws Exception {
        try (Admin admin = kafka.admin()) {
            return Optional.ofNullable(
                    admin.listConsumerGroupOffsets(group)
                            .partitionsToOffsetAndMetadata()
                            .get()
                            .get(new TopicPartition(topic, partition)));
        }
    }

    @Override
    public void close() {
        producer.close();
    }

    // ---- values ----

    /** The value of a record with these traces. */
    static byte[] value(List<TracesData> traces) {
        Field.Builder data = Field.newBuilder();
        Field.Builder ids = Field.newBuilder();
        for (TracesData trace : traces) {
            data.addLengthDelimited(trace.toByteString());
            ids.addLengthDelimited(
                    trace.getResourceSpans(0).getScopeSpans(0).getSpans(0).getTraceId());
        }
        return UnknownFieldSet.newBuilder()
                .addField(2, data.build())
                .addField(3, ids.build())
                .build()
                .toByteArray();
    }

    /** The value of a record with some spans of a trace. */
    static byte[] value(ResourceSpans... spans) {
        return value(List.of(TracesData.newBuilder().addAllResourceSpans(List.of(spans)).build()));
    }

    /** A span, with its resource, as it is in a record. */
    static ResourceSpans span(long trace, long id, long startMillis) {
        return span(trace, id, startMillis, 20);
    }

    /** As the other, with an attribute of so many characters. */
    static ResourceSpans span(long trace, long id, long startMillis, int characters) {
        HexFormat hex = HexFormat.of();
        ByteString traceId = Traces.hex(hex.toHexDigits(trace) + hex.toHexDigits(~trace));
        Span span =
                Span.newBuilder()
                        .setTraceId(traceId)
                        .setSpanId(Traces.spanId(id))
                        .setName("operation " + id % 7)
                        .setKind(Span.SpanKind.SPAN_KIND_SERVER)
                        .setStartTimeUnixNano(startMillis * 1_000_000)
                        .setEndTimeUnixNano(startMillis * 1_000_000 + 5_000_000 + id)
                        .addAttributes(Traces.attribute("text", "x".repeat(characters)))
                        .build();
        ResourceSpans.Builder resource = ResourceSpans.newBuilder();
        resource.getResourceBuilder()
                .addAttributes(Traces.attribute("service.name", "service " + trace % 3));
        return resource.addScopeSpans(ScopeSpans.newBuilder().addSpans(span)).build();
    }

    static Path directory() {
        try {
            return TestFolders.create("blocks");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
