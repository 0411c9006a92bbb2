package io.tempo.core.ingest.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.tempo.core.ingest.PushResult;
import io.tempo.core.ingest.kafka.client.KafkaClients;
import io.tempo.core.otlp.OtlpScanner;
import io.tempo.core.otlp.SpanBatch;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.KafkaBroker;
import io.tempo.core.testing.SharedBroker;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.ResourceLock;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;

@ResourceLock(SharedBroker.LOCK)
@FullSuite
class FirstRecordGateTest extends SpanSinkKit<KafkaBroker> {

    private static final String TOPIC = "first-records";

    private final ObservedClients clients = new ObservedClients();
    private final List<Thread> pushers = new ArrayList<>();
    private final List<Future<PushResult>> results = new ArrayList<>();

    FirstRecordGateTest() {
        super(SharedBroker.get());
    }

    @Test
    void aFirstBatchThatIsRefusedIsNotOvertakenByTheSecond() throws Exception {
        try (Admin admin = broker.admin()) {
            NewTopic small =
                    new NewTopic(TOPIC, 4, (short) 1)
                            .configs(Map.of("max.message.bytes", "100000"));
            admin.createTopics(List.of(small)).all().get();
        }
        String uncompressed = "    producer_compression: none\n";
        try (KafkaSpanSink sink =
                new KafkaSpanSink(
                        clients, config(TOPIC, broker.address(), uncompressed), _ -> 0, registry)) {
            until(() -> sink.unreadyReason() == null);
            // The producer then has its id and its connection.
            push(sink, traceInAnotherPartitionThan(1));
            broker.pause();
            try {
                // Each fits the topic, but not all in one batch.
                pushAtOnce(sink, spansOfTrace(1, 4, 30_000));
                pushAtOnce(sink, spansOfTrace(5, 5, 10));
            } finally {
                broker.resume();
            }
            for (Future<PushResult> result : results) {
                assertThat(result.get()).isEqualTo(PushResult.ALL_STORED);
            }
        }
        assertThat(records(TOPIC)).hasSize(6);
    }

    private static long traceInAnotherPartitionThan(long trace) {
        TracePartitioner partitioner = new TracePartitioner(TENANT);
        return LongStream.iterate(trace, id -> id + 1)
                .filter(id -> partitioner.partition(0, id, 4) != partitioner.partition(0, trace, 4))
                .findFirst()
                .orElseThrow();
    }

    private static List<SpanBatch> spansOfTrace(int first, int last, int bytes) throws Exception {
        List<SpanBatch> batches = new ArrayList<>();
        for (int id = first; id <= last; id++) {
            ScopeSpans.Builder scope = ScopeSpans.newBuilder().addSpans(span(1, id, bytes));
            batches.add(OtlpScanner.scan(request(scope).toByteArray()));
        }
        return batches;
    }

    /** Returns when all pushes wait, and the producer has sent every record that it was given. */
    private void pushAtOnce(KafkaSpanSink sink, List<SpanBatch> batches) {
        for (SpanBatch batch : batches) {
            FutureTask<PushResult> push = new FutureTask<>(() -> sink.push(TENANT, batch));
            results.add(push);
            pushers.add(Thread.startVirtualThread(push));
        }
        until(() ->
                pushers.stream()
                                .map(Thread::getState)
                                .allMatch(state ->
                                        state == Thread.State.TIMED_WAITING
                                                || state == Thread.State.TERMINATED)
                        && clients.haveSentAll());
    }

    private static final class ObservedClients implements KafkaClients {

        private final AtomicInteger records = new AtomicInteger();
        private volatile Producer<byte[], byte[]> producer;

        boolean haveSentAll() {
            return producer.metrics().entrySet().stream()
                    .filter(metric -> metric.getKey().group().equals("producer-metrics"))
                    .filter(metric -> metric.getKey().name().equals("record-send-total"))
                    .anyMatch(metric -> (double) metric.getValue().metricValue() >= records.get());
        }

        @Override
        public Producer<byte[], byte[]> producer(Map<String, Object> settings) {
            producer =
                    new KafkaProducer<>(settings) {
                        @Override
                        public Future<RecordMetadata> send(
                                ProducerRecord<byte[], byte[]> record, Callback callback) {
                            records.incrementAndGet();
                            return super.send(record, callback);
                        }
                    };
            return producer;
        }

        @Override
        public Consumer<byte[], byte[]> consumer(Map<String, Object> settings) {
            return REAL.consumer(settings);
        }

        @Override
        public Admin admin(Map<String, Object> settings) {
            return REAL.admin(settings);
        }
    }
}
