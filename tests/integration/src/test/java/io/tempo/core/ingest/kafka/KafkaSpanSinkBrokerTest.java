package io.tempo.core.ingest.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.tempo.core.ingest.IngestBackpressureException;
import io.tempo.core.ingest.PushResult;
import io.tempo.core.ingest.kafka.client.KafkaClients;
import io.tempo.core.otlp.OtlpScanner;
import io.tempo.core.otlp.SpanBatch;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.KafkaBroker;
import io.tempo.core.testing.SharedBroker;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.ResourceLock;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/** Behaviour of the sink that only a real broker can show. */
@ResourceLock(SharedBroker.LOCK)
@FullSuite
class KafkaSpanSinkBrokerTest extends SpanSinkKit<KafkaBroker> {

    KafkaSpanSinkBrokerTest() {
        super(SharedBroker.get());
    }

    @Test
    void everyCompressionIsRead() throws Exception {
        for (String compression : List.of("none", "gzip", "snappy", "lz4", "zstd")) {
            String topic = "compressed-" + compression;
            try (KafkaSpanSink sink =
                    connected(
                            config(
                                    topic,
                                    broker.address(),
                                    "    producer_compression: " + compression + "\n"))) {
                sink.push(TENANT, batch(1, 1));
            }
            assertThat(records(topic)).hasSize(1);
        }
    }

    @Test
    void logsInWithUserAndPassword() throws Exception {
        try (KafkaSpanSink sink =
                connected(
                        config(
                                "sasl",
                                broker.saslAddress(),
                                "    sasl_username: tempo\n    sasl_password: '"
                                        + KafkaBroker.SASL_PASSWORD
                                        + "'\n"))) {
            sink.push(TENANT, batch(1, 1));
        }
        assertThat(records("sasl")).hasSize(1);
    }

    @Test
    void aWrongPasswordIsSaidAndNotPrinted() throws Exception {
        try (KafkaSpanSink sink =
                new KafkaSpanSink(
                        KafkaClients.REAL,
                        config(
                                "sasl-wrong",
                                broker.saslAddress(),
                                "    sasl_username: tempo\n    sasl_password: hunter2\n"),
                        _ -> 0,
                        registry)) {
            until(() -> sink.unreadyReason().contains("Authentication failed"));
            assertThat(sink.unreadyReason()).doesNotContain("hunter2");
            assertThatThrownBy(() -> sink.push(TENANT, batch(1, 1)))
                    .isInstanceOf(IngestBackpressureException.class)
                    .hasMessageContaining("Authentication failed");
        }
    }

    /** With an idempotent producer, a refused batch may disturb the batches after it. */
    @Test
    void recordsThatAreTooLargeDisturbNoOthers() throws Exception {
        try (Admin admin = broker.admin()) {
            NewTopic small =
                    new NewTopic("small-batches", 4, (short) 1)
                            .configs(Map.of("max.message.bytes", "100000"));
            admin.createTopics(List.of(small)).all().get();
        }
        String uncompressed = "    producer_compression: none\n";
        Queue<Object> wrong = new ConcurrentLinkedQueue<>();
        try (KafkaSpanSink sink =
                connected(config("small-batches", broker.address(), uncompressed))) {
            List<Thread> pushers = new ArrayList<>();
            for (int t = 0; t < 8; t++) {
                int first = 1 + t * 1_000;
                pushers.add(
                        Thread.startVirtualThread(() -> {
                            try {
                                for (int push = 0; push < 20; push++) {
                                    // Every other one is too large in all partitions.
                                    int bytes = push % 2 == 0 ? 30_000 : 10;
                                    ScopeSpans.Builder scope = ScopeSpans.newBuilder();
                                    for (int i = 0; i < 20; i++) {
                                        int id = first + 20 * push + i;
                                        scope.addSpans(span(id, id, bytes));
                                    }
                                    PushResult result =
                                            sink.push(
                                                    TENANT,
                                                    OtlpScanner.scan(request(scope).toByteArray()));
                                    if (!result.equals(PushResult.ALL_STORED)) {
                                        wrong.add(result);
                                    }
                                }
                            } catch (Exception e) {
                                wrong.add(e);
                            }
                        }));
            }
            for (Thread pusher : pushers) {
                pusher.join();
            }
        }
        assertThat(wrong).isEmpty();
        int spans = 0;
        for (ConsumerRecord<byte[], byte[]> record : records("small-batches")) {
            spans += SpanLogRecord.decode(record.value()).spans().spanCount();
        }
        assertThat(spans).isEqualTo(8 * 20 * 20);
    }

    @Test
    void whatWasAcknowledgedIsInTheLogAfterTheBrokerWasKilled() throws Exception {
        Set<Long> acknowledged = ConcurrentHashMap.newKeySet();
        AtomicInteger refused = new AtomicInteger();
        AtomicBoolean stop = new AtomicBoolean();
        List<Throwable> unexpected = new ArrayList<>();
        try (KafkaSpanSink sink =
                connected(config("killed", broker.address(), "    write_timeout: 1s\n"))) {
            List<Thread> pushers = new ArrayList<>();
            for (int t = 0; t < 8; t++) {
                long first = 1 + t * 1_000_000L;
                pushers.add(
                        Thread.startVirtualThread(() -> {
                            for (long id = first; !stop.get(); id++) {
                                try {
                                    sink.push(TENANT, batch(id, id));
                                    acknowledged.add(id);
                                } catch (IngestBackpressureException e) {
                                    refused.incrementAndGet();
                                } catch (Throwable e) {
                                    synchronized (unexpected) {
                                        unexpected.add(e);
                                    }
                                    return;
                                }
                            }
                        }));
            }
            until(() -> acknowledged.size() > 500);
            broker.kill();
            int refusedBefore = refused.get();
            until(() -> refused.get() >= refusedBefore + 8);
            int before = acknowledged.size();
            broker.start();
            until(() -> acknowledged.size() > before + 200);
            stop.set(true);
            for (Thread pusher : pushers) {
                pusher.join();
            }
        }
        assertThat(unexpected).isEmpty();
        Set<Long> read = new HashSet<>();
        for (ConsumerRecord<byte[], byte[]> record : records("killed")) {
            SpanBatch batch = SpanLogRecord.decode(record.value()).spans();
            for (int s = 0; s < batch.spanCount(); s++) {
                read.add(batch.traceIdLow(s));
            }
        }
        assertThat(read).containsAll(acknowledged);
        assertThat(registry.get("tempo_distributor_buffered_produce_bytes").gauge().value())
                .isZero();
        assertThat(
                        registry.counter(
                                        "tempo_distributor_produce_failures_total",
                                        "reason",
                                        "timeout")
                                .count())
                .isPositive();
    }

    /** The first batches of a new topic come in any order, and none is refused for that. */
    @Test
    void takesPushesAsSoonAsItsTopicIsMade() throws Exception {
        for (int topic = 0; topic < 4; topic++) {
            List<Throwable> failures = new ArrayList<>();
            try (KafkaSpanSink sink =
                    connected(
                            config(
                                    "first-" + topic,
                                    broker.address(),
                                    "    write_timeout: 30s\n"))) {
                List<Thread> pushers = new ArrayList<>();
                for (int t = 0; t < 32; t++) {
                    long id = t + 1L;
                    pushers.add(
                            Thread.startVirtualThread(() -> {
                                try {
                                    sink.push(TENANT, batch(id, id));
                                } catch (Exception e) {
                                    synchronized (failures) {
                                        failures.add(e);
                                    }
                                }
                            }));
                }
                for (Thread pusher : pushers) {
                    pusher.join();
                }
            }
            assertThat(failures).isEmpty();
        }
    }
}
