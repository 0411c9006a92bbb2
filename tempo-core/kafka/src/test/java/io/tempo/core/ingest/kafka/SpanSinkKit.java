package io.tempo.core.ingest.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.tempo.core.config.IngestConfig;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.ingest.IngestBackpressureException;
import io.tempo.core.model.TenantId;
import io.tempo.core.otlp.OtlpScanner;
import io.tempo.core.otlp.SpanBatch;
import io.tempo.core.testing.KafkaServer;
import io.tempo.core.testing.Traces;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * Span sinks in front of a Kafka, and the records that they wrote.
 *
 * @param <K> the Kafka
 */
abstract class SpanSinkKit<K extends KafkaServer> {

    static final TenantId TENANT = new TenantId("acme");
    private static final long DEADLINE_NANOS = Duration.ofMinutes(2).toNanos();

    final K broker;
    final SimpleMeterRegistry registry = new SimpleMeterRegistry();

    SpanSinkKit(K broker) {
        this.broker = broker;
    }

    /** Whether a batch is acknowledged; one that has to come again is not. */
    static boolean takes(KafkaSpanSink sink, SpanBatch batch) {
        try {
            sink.push(TENANT, batch);
            return true;
        } catch (IngestBackpressureException notYet) {
            return false;
        }
    }

    static void push(KafkaSpanSink sink, long id) {
        try {
            sink.push(TENANT, batch(id, id));
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }

    KafkaSpanSink connected(IngestConfig.Kafka config) {
        KafkaSpanSink sink = new KafkaSpanSink(broker.clients(), config, _ -> 0, registry);
        until(() -> sink.unreadyReason() == null);
        return sink;
    }

    /** With more time for a broker that is slow than it has by default, unless a test says so. */
    static IngestConfig.Kafka config(String topic, String address, String more) {
        String time = more.contains("write_timeout") ? "" : "    write_timeout: 30s\n";
        String yaml =
                "ingest:\n  kafka:\n    address: %s\n    topic: %s\n    auto_create_topic_default_partitions: 4\n%s%s"
                        .formatted(address, topic, time, more);
        return ConfigLoader.fromYaml(yaml).ingest().kafka();
    }

    static SpanBatch batch(long traceId, long spanId) throws Exception {
        return OtlpScanner.scan(
                request(ScopeSpans.newBuilder().addSpans(span(traceId, spanId, 10))).toByteArray());
    }

    static ExportTraceServiceRequest request(ScopeSpans.Builder scope) {
        return ExportTraceServiceRequest.newBuilder()
                .addResourceSpans(ResourceSpans.newBuilder().addScopeSpans(scope))
                .build();
    }

    static Span span(long traceId, long spanId, int bytes) {
        return Span.newBuilder()
                .setTraceId(Traces.hex("%032x".formatted(traceId)))
                .setSpanId(Traces.spanId(spanId))
                .setName("n".repeat(bytes))
                .build();
    }

    /** All records of a topic, as a plain consumer reads them. */
    List<ConsumerRecord<byte[], byte[]>> records(String topic) throws Exception {
        List<ConsumerRecord<byte[], byte[]>> records = new ArrayList<>();
        try (Admin admin = broker.admin();
                Consumer<byte[], byte[]> consumer =
                        broker.clients()
                                .consumer(
                                        Map.of(
                                                "bootstrap.servers",
                                                broker.address(),
                                                "key.deserializer",
                                                ByteArrayDeserializer.class,
                                                "value.deserializer",
                                                ByteArrayDeserializer.class))) {
            List<TopicPartition> partitions =
                    admin
                            .describeTopics(List.of(topic))
                            .allTopicNames()
                            .get()
                            .get(topic)
                            .partitions()
                            .stream()
                            .map(p -> new TopicPartition(topic, p.partition()))
                            .toList();
            assertThat(partitions).hasSize(4);
            consumer.assign(partitions);
            consumer.seekToBeginning(partitions);
            Map<TopicPartition, Long> ends = consumer.endOffsets(partitions);
            long deadline = System.nanoTime() + DEADLINE_NANOS;
            while (partitions.stream().anyMatch(p -> consumer.position(p) < ends.get(p))) {
                assertThat(System.nanoTime()).isLessThan(deadline);
                consumer.poll(Duration.ofMillis(200)).forEach(records::add);
            }
        }
        return records;
    }

    static void until(BooleanSupplier condition) {
        long deadline = System.nanoTime() + DEADLINE_NANOS;
        while (!condition.getAsBoolean()) {
            assertThat(System.nanoTime()).as("deadline").isLessThan(deadline);
            LockSupport.parkNanos(5_000_000);
        }
    }
}
