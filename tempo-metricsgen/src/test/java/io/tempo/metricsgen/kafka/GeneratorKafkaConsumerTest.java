package io.tempo.metricsgen.kafka;

import static io.opentelemetry.proto.trace.v1.Span.SpanKind.SPAN_KIND_SERVER;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.config.Config;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.ingest.kafka.DuplicateRecordDetector;
import io.tempo.core.ingest.kafka.KafkaSpanSink;
import io.tempo.core.memory.MemoryAccount;
import io.tempo.core.model.TenantId;
import io.tempo.core.overrides.Overrides;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.kafka.SimulatedKafka;
import io.tempo.metricsgen.MetricsGenerator;
import io.tempo.metricsgen.processor.SentSpans;
import io.tempo.metricsgen.series.KeptSeries;

import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

class GeneratorKafkaConsumerTest {

    private static final TenantId TENANT = TenantId.SINGLE_TENANT;

    private final SimulatedKafka kafka = SimulatedKafka.threaded();
    private KafkaSpanSink sink;
    private long traces;

    @BeforeEach
    void createTopic() throws Exception {
        kafka.admin().createTopics(List.of(new NewTopic("spans", 4, (short) 1))).all().get();
        sink =
                new KafkaSpanSink(
                        kafka,
                        config("writer", "").ingest().kafka(),
                        _ -> 0,
                        new SimpleMeterRegistry());
        Eventually.until("the log can be written to", () -> sink.unreadyReason() == null);
    }

    @AfterEach
    void close() {
        sink.close();
        kafka.close();
    }

    private Config config(String instance, String more) {
        return ConfigLoader.fromYaml(
                """
                ingest: {kafka: {address: '%s', topic: spans, auto_create_topic_enabled: false}}
                metrics_generator: {instance_id: %s, %s}
                overrides: {defaults: {metrics_generator: {processors: [span-metrics-count]}}}
                """
                        .formatted(kafka.address(), instance, more));
    }

    /** A process that makes metrics of the span log. */
    private final class Reading implements AutoCloseable {

        final SimpleMeterRegistry meters = new SimpleMeterRegistry();
        final MetricsGenerator generator;
        final GeneratorKafkaConsumer reader;

        Reading(String instance, String more) {
            Config config = config(instance, more);
            generator =
                    new MetricsGenerator(
                            config,
                            Overrides.of(config.overrides().defaults()),
                            Optional.empty(),
                            new MemoryAccount(1 << 20),
                            kafka.clock(),
                            meters);
            reader =
                    new GeneratorKafkaConsumer(
                            GeneratorConsumerSettings.of(config),
                            generator,
                            kafka,
                            kafka.clock(),
                            () -> Duration.ofMillis(kafka.clock().millis()).toNanos(),
                            meters);
            reader.start();
        }

        int partitions() {
            return (int) meters.get("tempo_metrics_generator_assigned_partitions").gauge().value();
        }

        double dropped(String reason) {
            return meters.counter("tempo_metrics_generator_records_dropped_total", "reason", reason)
                    .count();
        }

        double calls() {
            KeptSeries series = new KeptSeries();
            generator.show(TENANT, series, false);
            return series.last().values().values().stream().mapToDouble(v -> v).sum();
        }

        @Override
        public void close() {
            reader.close();
            generator.close();
        }
    }

    /** Sends traces of one span each. */
    private void send(int count) throws Exception {
        SentSpans spans = new SentSpans().at(kafka.clock().millis()).service("shop");
        for (int i = 0; i < count; i++) {
            spans.trace(++traces).span(SPAN_KIND_SERVER, 1, 0, "GET /", 1);
        }
        sink.push(TENANT, spans.batch());
    }

    @Test
    void aTruncatedLogIsReadFromWhereItDiverges() throws Exception {
        try (Reading reading = new Reading("a", "")) {
            send(40);
            SimulatedKafka.Flushed flushed = kafka.flush("spans");
            send(40);
            send(40);
            Eventually.until("it has all", () -> reading.calls() == 120);

            kafka.losePower(flushed, /* losesCommits= */ false);
            send(30);

            Eventually.until("it has the new spans", () -> reading.calls() >= 150);
            assertThat(reading.calls()).isEqualTo(150);
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void aLogThatWasTruncatedBeforeTheStartIsReadFromWhereItDiverges(int pushes) throws Exception {
        SimulatedKafka.Flushed flushed;
        try (Reading reading = new Reading("a", "")) {
            send(40);
            flushed = kafka.flush("spans");
            send(40);
            send(40);
            Eventually.until("it has all", () -> reading.calls() == 120);
        }
        kafka.losePower(flushed, /* losesCommits= */ false);
        // The log is then shorter or longer than it was at the commit.
        for (int i = 0; i < pushes; i++) {
            send(30);
        }

        try (Reading reading = new Reading("a", "")) {
            Eventually.until("it has the new spans", () -> reading.calls() >= pushes * 30);
            assertThat(reading.calls()).isEqualTo(pushes * 30);
        }
    }

    @Test
    void aGeneratorWithoutKafkaSaysSoAndResumes() throws Exception {
        try (Reading reading = new Reading("a", "")) {
            send(10);
            Eventually.until("it has all", () -> reading.calls() == 10);
            Gauge up = reading.meters.get("tempo_ingest_kafka_up").gauge();

            kafka.kill();
            Eventually.until(
                    "it notices",
                    () -> {
                        kafka.advance(Duration.ofSeconds(1));
                        return up.value() == 0;
                    });
            assertThat(reading.reader.unreadyReason().orElseThrow())
                    .contains("no broker is reachable");

            kafka.start();
            Eventually.until(
                    "it resumes",
                    () -> {
                        kafka.advance(Duration.ofSeconds(1));
                        return up.value() == 1 && reading.reader.unreadyReason().isEmpty();
                    });
        }
    }

    @Test
    void generatorsShareOutTheLog() throws Exception {
        try (Reading first = new Reading("a", "")) {
            send(100);
            Eventually.until("the first has all", () -> first.calls() == 100);
            try (Reading second = new Reading("b", "leave_consumer_group_on_shutdown: true")) {
                Eventually.until(
                        "each has a half",
                        () -> first.partitions() == 2 && second.partitions() == 2);
                send(200);
                Eventually.until("both have all", () -> first.calls() + second.calls() == 300);
                assertThat(second.calls()).isPositive();
                assertThat(second.reader.unreadyReason()).isEmpty();
            }
            Eventually.until("the first has all again", () -> first.partitions() == 4);
        }
    }

    @Test
    void whoComesBackGoesOnButNotWithWhatIsTooOld() throws Exception {
        send(7);
        kafka.advance(Duration.ofMinutes(11));
        send(10);
        try (Reading first = new Reading("a", "")) {
            Eventually.until("what is young is read", () -> first.calls() == 10);
            assertThat(
                            first.meters
                                    .get("tempo_metrics_generator_spans_received_total")
                                    .counter()
                                    .count())
                    .isLessThanOrEqualTo(10);
        }
        send(20);
        try (Reading again = new Reading("a", "")) {
            Eventually.until("what has come meanwhile is read", () -> again.calls() == 20);
        }
    }

    @Test
    void recordsThatWereDeletedOrAreTooOldAreCountedWhenTheyAreSkipped() throws Exception {
        try (Reading first = new Reading("a", "")) {
            send(40);
            Eventually.until("all is read", () -> first.calls() == 40);
        }
        send(40);
        Map<TopicPartition, RecordsToDelete> all = new HashMap<>();
        for (int partition = 0; partition < 4; partition++) {
            all.put(new TopicPartition("spans", partition), RecordsToDelete.beforeOffset(-1));
        }
        kafka.admin().deleteRecords(all).all().get();
        send(40);
        send(40);
        kafka.advance(Duration.ofMinutes(11));
        send(30);

        try (Reading again = new Reading("a", "")) {
            Eventually.until("the recent records are read", () -> again.calls() == 30);
            // Each request is one record in each partition.
            assertThat(again.dropped("deleted")).isEqualTo(4);
            assertThat(again.dropped("too_old")).isEqualTo(8);
        }
    }

    @Test
    void aRetryCountsOnceAlsoForTheNextOwnerOfThePartition() throws Exception {
        SentSpans retried = new SentSpans().at(kafka.clock().millis()).service("shop");
        for (int trace = 1; trace <= 50; trace++) {
            retried.trace(1_000L + trace).span(SPAN_KIND_SERVER, 1, 0, "GET /", 1);
        }
        String patient = "metrics_ingestion_time_range_slack: 1h";
        for (int expected : List.of(50 + 40, 40)) {
            sink.push(TENANT, retried.batch());
            sink.push(TENANT, retried.batch());
            send(40);
            try (Reading reading = new Reading("a", patient)) {
                Counter skipped = DuplicateRecordDetector.counter(reading.meters);
                int repeats = expected == 40 ? 8 : 4;
                Eventually.until(
                        "the copies in all partitions are skipped",
                        () -> skipped.count() == repeats);
                Eventually.until("the rest is counted", () -> reading.calls() == expected);
            }
        }
    }

    @Test
    void recordsMayBeOtlpAndWrongOnesAreCounted() throws Exception {
        try (Producer<byte[], byte[]> producer =
                        kafka.producer(
                                Map.of(
                                        "bootstrap.servers",
                                        kafka.address(),
                                        "key.serializer",
                                        ByteArraySerializer.class,
                                        "value.serializer",
                                        ByteArraySerializer.class));
                Reading reading = new Reading("a", "codec: otlp")) {
            byte[] value =
                    new SentSpans()
                            .at(kafka.clock().millis())
                            .service("shop")
                            .span(SPAN_KIND_SERVER, 1, 0, "GET /", 1)
                            .request()
                            .toByteArray();
            producer.send(new ProducerRecord<>("spans", 0, null, new byte[] {1, 2, 3})).get();
            producer.send(new ProducerRecord<>("spans", 0, null, value)).get();

            Eventually.until("the span is counted", () -> reading.calls() == 1);
            assertThat(
                            reading.meters
                                    .get("tempo_metrics_generator_records_dropped_total")
                                    .tag("reason", "decoding_failed")
                                    .counter()
                                    .count())
                    .isOne();
        }
    }
}
