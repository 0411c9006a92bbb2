package io.tempo.core.ingest.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.tempo.core.config.IngestConfig;
import io.tempo.core.ingest.IngestBackpressureException;
import io.tempo.core.ingest.PushResult;
import io.tempo.core.otlp.OtlpScanner;
import io.tempo.core.otlp.SpanBatch;
import io.tempo.core.testing.GoldenTraces;
import io.tempo.core.testing.kafka.SimulatedKafka;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicReference;

/** The sink in front of a Kafka that may be away, lose leaders, or take no more. */
@Order(1)
class KafkaSpanSinkTest extends SpanSinkKit<SimulatedKafka> {

    KafkaSpanSinkTest() {
        super(SimulatedKafka.threaded());
    }

    @AfterEach
    void stopBroker() {
        broker.close();
    }

    @Test
    void aTenantWritesOnlyToItsShard() throws Exception {
        ScopeSpans.Builder scope = ScopeSpans.newBuilder();
        for (int trace = 1; trace <= 200; trace++) {
            scope.addSpans(span(trace, trace, 10));
        }
        IngestConfig.Kafka config = config("sharded", broker.address(), "");
        try (KafkaSpanSink sink = new KafkaSpanSink(broker, config, _ -> 2, registry)) {
            until(() -> sink.unreadyReason() == null);
            sink.push(TENANT, OtlpScanner.scan(request(scope).toByteArray()));
        }

        int spans = 0;
        for (ConsumerRecord<byte[], byte[]> record : records("sharded")) {
            spans += SpanLogRecord.decode(record.value()).spans().spanCount();
        }
        assertThat(spans).isEqualTo(200);
        assertThat(records("sharded").stream().mapToInt(ConsumerRecord::partition).sorted().toArray())
                .hasSize(2)
                .isEqualTo(new TracePartitioner(TENANT).shard(2, 4));
    }

    @Test
    void goldenSpansArriveInThePartitionsOfTheirTraces() throws Exception {
        List<ResourceSpans> sent = new ArrayList<>();
        try (KafkaSpanSink sink = connected(config("golden", broker.address(), ""))) {
            for (ExportTraceServiceRequest request : GoldenTraces.requests().subList(0, 80)) {
                sent.addAll(GoldenTraces.eachSpan(request.getResourceSpansList()));
                assertThat(sink.push(TENANT, OtlpScanner.scan(request.toByteArray())))
                        .isEqualTo(PushResult.ALL_STORED);
            }
        }
        List<ResourceSpans> read = new ArrayList<>();
        Set<Integer> partitions = new HashSet<>();
        TracePartitioner partitioner = new TracePartitioner(TENANT);
        for (ConsumerRecord<byte[], byte[]> record : records("golden")) {
            assertThat(new String(record.key(), StandardCharsets.UTF_8)).isEqualTo("acme");
            SpanBatch batch = SpanLogRecord.decode(record.value()).spans();
            for (int s = 0; s < batch.spanCount(); s++) {
                int partition = partitioner.partition(batch.traceIdHigh(s), batch.traceIdLow(s), 4);
                assertThat(record.partition()).isEqualTo(partition);
            }
            partitions.add(record.partition());
            read.addAll(SpanLogRecordTest.spans(batch));
        }
        assertThat(GoldenTraces.counted(read)).isEqualTo(GoldenTraces.counted(sent));
        assertThat(partitions).containsExactlyInAnyOrder(0, 1, 2, 3);
        assertThat(registry.counter("tempo_distributor_produce_records_total").count())
                .isGreaterThanOrEqualTo(80);
    }

    @Test
    void aTraceLargerThanARecordIsSplitAndASpanLargerThanOneIsCut() throws Exception {
        try (KafkaSpanSink sink =
                connected(
                        config(
                                "split",
                                broker.address(),
                                "    producer_max_record_size_bytes: 1048576\n"))) {
            ScopeSpans.Builder scope = ScopeSpans.newBuilder();
            for (int i = 1; i <= 30; i++) {
                scope.addSpans(span(7, i, 100_000));
            }
            scope.addSpans(span(7, 31, 1_100_000));
            PushResult result = sink.push(TENANT, OtlpScanner.scan(request(scope).toByteArray()));
            assertThat(result).isEqualTo(PushResult.ALL_STORED);
        }
        List<ConsumerRecord<byte[], byte[]>> records = records("split");
        assertThat(records).hasSize(4);
        int spans = 0;
        for (ConsumerRecord<byte[], byte[]> record : records) {
            assertThat(record.value().length).isLessThanOrEqualTo(1048576);
            spans += SpanLogRecord.decode(record.value()).spans().spanCount();
        }
        assertThat(spans).isEqualTo(31);
    }

    @Test
    void aBatchBeyondTheBufferWithoutLongValuesIsRefusedWithoutATry() throws Exception {
        try (KafkaSpanSink sink =
                connected(
                        config(
                                "buffer",
                                broker.address(),
                                "    producer_max_buffered_bytes: 100\n"))) {
            PushResult result =
                    sink.push(
                            TENANT,
                            OtlpScanner.scan(
                                    request(ScopeSpans.newBuilder().addSpans(span(1, 1, 200)))
                                            .toByteArray()));
            assertThat(result.refusedSpans()).isEqualTo(1);
        }
        assertThat(records("buffer")).isEmpty();
    }

    @Test
    void aBrokerThatHangsFillsTheBufferAndThenTakesWhatWaited() throws Exception {
        AtomicReference<Throwable> failure = new AtomicReference<>();
        try (KafkaSpanSink sink =
                connected(
                        config(
                                "hangs",
                                broker.address(),
                                "    write_timeout: 50s\n"
                                        + "    producer_max_buffered_bytes: 1000\n"))) {
            SpanBatch large =
                    OtlpScanner.scan(
                            request(ScopeSpans.newBuilder().addSpans(span(1, 1, 700)))
                                    .toByteArray());
            broker.kill();
            Thread waiting =
                    Thread.startVirtualThread(
                            () -> {
                                try {
                                    sink.push(TENANT, large);
                                } catch (IngestBackpressureException e) {
                                    failure.set(e);
                                }
                            });
            try {
                until(
                        () ->
                                registry.get("tempo_distributor_buffered_produce_bytes")
                                                .gauge()
                                                .value()
                                        > 700);
                assertThatThrownBy(() -> sink.push(TENANT, large))
                        .isInstanceOf(IngestBackpressureException.class)
                        .hasMessageContaining("of 1,000 bytes are already buffered");
            } finally {
                broker.start();
            }
            waiting.join();
        }
        assertThat(failure).hasNullValue();
        assertThat(records("hangs")).hasSize(1);
        assertThat(
                        registry.counter(
                                        "tempo_distributor_produce_failures_total",
                                        "reason",
                                        "buffer-full")
                                .count())
                .isEqualTo(1);
    }

    @Test
    void aPartitionWithoutALeaderDoesNotKeepSpansFromTheOthers() throws Exception {
        try (Admin admin = broker.admin()) {
            admin.createTopics(List.of(new NewTopic("led", 4, (short) 1))).all().get();
        }
        broker.loseLeaders("led", 2);
        TracePartitioner partitioner = new TracePartitioner(TENANT);
        int pushed = 0;
        try (KafkaSpanSink sink = connected(config("led", broker.address(), ""))) {
            for (int id = 1; id <= 20; id++) {
                if (partitioner.partition(0, id, 4) != 2) {
                    push(sink, id);
                    pushed++;
                }
            }
        }
        broker.electLeaders("led");
        assertThat(records("led")).hasSize(pushed);
    }

    @Test
    void aMissingTopicIsSaidWhereItMayNotBeCreated() throws Exception {
        try (KafkaSpanSink sink =
                new KafkaSpanSink(
                        broker,
                        config(
                                "missing",
                                broker.address(),
                                "    auto_create_topic_enabled: false\n"),
                        _ -> 0,
                        registry)) {
            until(() -> sink.unreadyReason().contains("does not host"));
            assertThat(sink.unreadyReason()).contains("topic missing");
        }
    }

    @Test
    void aMechanismWithoutCredentialsIsRefused() {
        assertThatThrownBy(
                        () ->
                                new KafkaSpanSink(
                                        broker,
                                        config(
                                                "x",
                                                broker.address(),
                                                "    sasl_mechanism: OAUTHBEARER\n"),
                                        _ -> 0,
                                        registry))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("OAUTHBEARER needs exactly one");
    }

    @Test
    void saysThatNoBrokerAnswersUntilOneDoesThoughNothingIsPushed() throws Exception {
        try (KafkaSpanSink sink =
                connected(config("away", broker.address(), "    write_timeout: 1s\n"))) {
            SpanBatch first = batch(1, 1);
            until(() -> takes(sink, first));
            broker.kill();
            try {
                assertThatThrownBy(() -> sink.push(TENANT, batch(2, 2)))
                        .isInstanceOf(IngestBackpressureException.class);
                assertThat(sink.unreadyReason()).contains("topic away");
                assertThat(sink.partitions()).hasValue(4);
            } finally {
                broker.start();
            }
            SpanBatch next = batch(3, 3);
            until(() -> sink.unreadyReason() == null && takes(sink, next));
        }
    }

    @Test
    void keepsItsAdminClientWhileTheBrokersRespond() throws Exception {
        List<String> calls = new CopyOnWriteArrayList<>();
        broker.beforeEachCall((client, method) -> calls.add(client + " " + method));
        try (KafkaSpanSink _ = connected(config("kept", broker.address(), "    client_id: kept\n"))) {
            assertThat(calls).contains("kept describeTopics").doesNotContain("kept close");
        } finally {
            broker.beforeEachCall((_, _) -> {});
        }
    }

    @Test
    void saysThatTheBrokersHaveGoneThoughNothingIsPushed() throws Exception {
        try (KafkaSpanSink sink =
                connected(config("gone", broker.address(), "    write_timeout: 1s\n"))) {
            broker.kill();
            try {
                until(() -> sink.unreadyReason() != null);
                assertThat(sink.unreadyReason()).contains("topic gone");
                assertThat(registry.get("tempo_ingest_kafka_up").gauge().value()).isZero();
            } finally {
                broker.start();
            }
            until(() -> sink.unreadyReason() == null);
        }
    }

    @Test
    void writesToPartitionsThatAreAddedOnceTheyHaveLeaders() throws Exception {
        try (KafkaSpanSink sink = connected(config("grows", broker.address(), ""));
                Admin admin = broker.admin()) {
            sink.push(TENANT, batch(1, 1));
            admin.createPartitions(Map.of("grows", NewPartitions.increaseTo(7))).all().get();
            until(
                    () -> {
                        push(sink, 2);
                        return sink.partitions().getAsInt() == 7;
                    });
            // The producer may hear of them later than the connection does.
            until(
                    () -> {
                        for (long id = 1; id <= 100; id++) {
                            push(sink, id);
                        }
                        return haveRecords(admin, "grows", 4, 7);
                    });
        }
    }

    private static boolean haveRecords(Admin admin, String topic, int from, int to) {
        Map<TopicPartition, OffsetSpec> last = new HashMap<>();
        for (int p = from; p < to; p++) {
            last.put(new TopicPartition(topic, p), OffsetSpec.latest());
        }
        try {
            return admin.listOffsets(last).all().get().values().stream()
                    .allMatch(end -> end.offset() > 0);
        } catch (Exception e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void makesATopicAgainThatSomebodyHasDeleted() throws Exception {
        try (KafkaSpanSink sink =
                        connected(
                                config(
                                        "deleted",
                                        broker.address(),
                                        "    write_timeout: 2s\n    dial_timeout: 1s\n"));
                Admin admin = broker.admin()) {
            SpanBatch first = batch(1, 1);
            until(() -> takes(sink, first));
            admin.deleteTopics(List.of("deleted")).all().get();
            until(
                    () -> {
                        try {
                            sink.push(TENANT, batch(2, 2));
                            return admin.listTopics().names().get().contains("deleted")
                                    && sink.unreadyReason() == null
                                    && !records("deleted").isEmpty();
                        } catch (IngestBackpressureException notYet) {
                            return false;
                        } catch (ExecutionException e) {
                            // The broker may still have had the old one when it took the push.
                            assertThat(e)
                                    .hasCauseInstanceOf(UnknownTopicOrPartitionException.class);
                            return false;
                        } catch (Exception e) {
                            throw new AssertionError(e);
                        }
                    });
        }
    }

    @Test
    void aPushThatIsInterruptedDisturbsNoOther() throws Exception {
        try (KafkaSpanSink sink = connected(config("interrupted", broker.address(), ""))) {
            for (int i = 0; i < 50; i++) {
                AtomicReference<Throwable> other = new AtomicReference<>();
                Thread cancelled = Thread.ofVirtual().unstarted(() -> pushQuietly(sink));
                Thread neighbour =
                        Thread.ofVirtual()
                                .unstarted(
                                        () -> {
                                            try {
                                                sink.push(TENANT, batch(7, 7));
                                            } catch (Exception e) {
                                                other.set(e);
                                            }
                                        });
                cancelled.start();
                neighbour.start();
                cancelled.interrupt();
                cancelled.join();
                neighbour.join();
                assertThat(other.get()).isNull();
                assertThat(sink.unreadyReason()).isNull();
            }
        }
    }

    private static void pushQuietly(KafkaSpanSink sink) {
        try {
            sink.push(TENANT, batch(6, 6));
        } catch (Exception cancelled) {
            // as it should be
        }
    }
}
