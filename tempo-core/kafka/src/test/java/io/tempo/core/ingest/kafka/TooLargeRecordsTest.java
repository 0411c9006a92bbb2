package io.tempo.core.ingest.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;

import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.tempo.core.config.IngestConfig;
import io.tempo.core.ingest.PushResult;
import io.tempo.core.otlp.OtlpScanner;
import io.tempo.core.otlp.SpanBatch;
import io.tempo.core.testing.Seeds;
import io.tempo.core.testing.kafka.SimulatedKafka;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.record.TimestampType;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

/** Topics and brokers whose size limit is below the sink's record size. */
class TooLargeRecordsTest extends SpanSinkKit<SimulatedKafka> {

    private static final String UNCOMPRESSED = "    producer_compression: none\n";

    TooLargeRecordsTest() {
        super(SimulatedKafka.threaded());
    }

    @AfterEach
    void stopBroker() {
        broker.close();
    }

    /** As one that was made by hand, with the brokers' default of 1 MB. */
    private void topic(String name) throws Exception {
        try (Admin admin = broker.admin()) {
            admin.createTopics(List.of(new NewTopic(name, 4, (short) 1))).all().get();
        }
    }

    private static SpanBatch batch(ScopeSpans.Builder scope) throws Exception {
        return OtlpScanner.scan(request(scope).toByteArray());
    }

    /** How often each span is in a topic, by the number that is its id. */
    private Map<Long, Integer> spans(String topic) throws Exception {
        Map<Long, Integer> counts = new HashMap<>();
        for (ConsumerRecord<byte[], byte[]> record : records(topic)) {
            SpanBatch batch = SpanLogRecord.decode(record.value()).spans();
            for (ResourceSpans alone : SpanLogRecordTest.spans(batch)) {
                ByteString id = alone.getScopeSpans(0).getSpans(0).getSpanId();
                counts.merge(id.asReadOnlyByteBuffer().getLong(), 1, Integer::sum);
            }
        }
        return counts;
    }

    @Test
    void onlyASpanThatIsTooLargeByItselfIsRefused() throws Exception {
        topic("by-hand");
        try (KafkaSpanSink sink = connected(config("by-hand", broker.address(), UNCOMPRESSED))) {
            ScopeSpans.Builder scope = ScopeSpans.newBuilder();
            for (int trace = 1; trace <= 20; trace++) {
                scope.addSpans(span(trace, trace, 10));
            }
            scope.addSpans(span(7, 21, 1_500_000));
            PushResult result = sink.push(TENANT, batch(scope));
            assertThat(result.refusals()).hasSize(1);
            assertThat(result.refusals().getFirst().message())
                    .contains("topic by-hand rejects a record of 1,500,")
                    .contains("max.message.bytes");
            assertThat(result.refusedSpans()).isEqualTo(1);
            assertThat(sink.unreadyReason()).isNull();
        }
        Map<Long, Integer> stored = spans("by-hand");
        assertThat(stored).hasSize(20).doesNotContainKey(21L);
        assertThat(stored.values()).containsOnly(1);
    }

    @Test
    void aRecordThatIsSmallEnoughWhenCompressedStaysWhole() throws Exception {
        topic("compressed");
        try (KafkaSpanSink sink = connected(config("compressed", broker.address(), ""))) {
            ScopeSpans.Builder scope = ScopeSpans.newBuilder();
            for (int i = 1; i <= 4; i++) {
                scope.addSpans(span(1, i, 1_500_000));
            }
            assertThat(sink.push(TENANT, batch(scope))).isEqualTo(PushResult.ALL_STORED);
        }
        assertThat(records("compressed")).hasSize(1);
        assertThat(spans("compressed")).hasSize(4);
    }

    @Test
    void spansAreStoredOnceWhateverTheTopicTakesAtTheMoment() throws Exception {
        long seed = Long.getLong("seed", Seeds.ofRun());
        Random random = new Random(seed);
        topic("changing");
        Map<Long, Integer> expected = new HashMap<>();
        try (KafkaSpanSink sink = connected(config("changing", broker.address(), UNCOMPRESSED))) {
            long id = 0;
            for (int push = 0; push < 60; push++) {
                int most = 1_000 << random.nextInt(8);
                broker.maxMessageBytes("changing", most);
                ScopeSpans.Builder scope = ScopeSpans.newBuilder();
                int refused = 0;
                for (int i = 1 + random.nextInt(60); i > 0; i--) {
                    // Leaves room for the overhead of a record.
                    boolean tooLarge = random.nextInt(50) == 0;
                    int bytes = tooLarge ? most + 1 : random.nextInt(most / 2);
                    scope.addSpans(span(random.nextInt(1, 9), ++id, bytes));
                    if (tooLarge) {
                        refused++;
                    } else {
                        expected.put(id, 1);
                    }
                }
                assertThat(sink.push(TENANT, batch(scope)).refusedSpans())
                        .as("push %d with -Dseed=%d", push, seed)
                        .isEqualTo(refused);
            }
        }
        assertThat(spans("changing")).as("-Dseed=%d", seed).isEqualTo(expected);
    }

    @Test
    void sizesFollowFromTheLargestRecordThatIsConfigured() {
        // Tempo's records have to fit into a topic that was made here.
        assertSizes("", 16_000_000, 15_983_616);
        // Confluent Cloud takes messages up to 8 MiB.
        assertSizes("    producer_max_record_size_bytes: 8388608\n", 8_388_608, 8_372_224);
        // Event Hubs ends connections with requests beyond 1,046,528 bytes.
        IngestConfig.Kafka least =
                config("sizes", "x:1", "    producer_max_record_size_bytes: 1048576\n");
        assertThat(requestBytes(least)).isLessThan(1_046_528 - 1_000);
        assertThat(RecordSizes.of(least).record()).isLessThan(requestBytes(least) - 10_000);
    }

    private static void assertSizes(String more, int message, int record) {
        IngestConfig.Kafka kafka = config("sizes", "x:1", more);
        assertThat(RecordSizes.of(kafka).message()).isEqualTo(message);
        assertThat(RecordSizes.of(kafka).record()).isEqualTo(record);
        assertThat(requestBytes(kafka)).isBetween(record + 10_000, message);
    }

    private static int requestBytes(IngestConfig.Kafka kafka) {
        return (int) ProducerSettings.of(kafka, 0).get(ProducerConfig.MAX_REQUEST_SIZE_CONFIG);
    }

    @Test
    void aTopicIsMadeWithoutTheSettingsThatAPolicyForbids() throws Exception {
        broker.forbidTopicSetting(TopicConfig.MAX_MESSAGE_BYTES_CONFIG);
        try (KafkaSpanSink sink = connected(config("policy", broker.address(), UNCOMPRESSED))) {
            ScopeSpans.Builder scope = ScopeSpans.newBuilder();
            for (int i = 1; i <= 4; i++) {
                scope.addSpans(span(1, i, 500_000));
            }
            assertThat(sink.push(TENANT, batch(scope))).isEqualTo(PushResult.ALL_STORED);
        }
        assertThat(spans("policy")).hasSize(4);
        assertThat(records("policy"))
                .extracting(ConsumerRecord::timestampType)
                .containsOnly(TimestampType.LOG_APPEND_TIME);

        broker.forbidTopicSetting(TopicConfig.MESSAGE_TIMESTAMP_TYPE_CONFIG);
        try (KafkaSpanSink sink = connected(config("strict", broker.address(), ""))) {
            push(sink, 1);
        }
        assertThat(records("strict")).hasSize(1);
    }

    @Test
    void whatATopicTakesIsRememberedForSomeMinutes() {
        long[] now = {0};
        RecordPacking packing = new RecordPacking(16_000_000, () -> now[0]);
        packing.refused(4_000_000);
        packing.refused(8_000_000);
        assertThat(packing.bytes()).isEqualTo(2_000_000);
        now[0] = RecordPacking.REMEMBERED_NANOS - 1;
        assertThat(packing.bytes()).isEqualTo(2_000_000);
        now[0] = RecordPacking.REMEMBERED_NANOS;
        assertThat(packing.bytes()).isEqualTo(16_000_000);
        packing.refused(300);
        assertThat(packing.bytes()).isEqualTo(64 << 10);
    }
}
