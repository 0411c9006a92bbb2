package io.tempo.core.ingest.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.MoreCollectors;
import com.google.protobuf.ByteString;

import io.opentelemetry.proto.common.v1.AnyValue;
import io.opentelemetry.proto.common.v1.ArrayValue;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.common.v1.KeyValueList;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.Status;
import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.config.IngestConfig;
import io.tempo.core.ingest.PushResult;
import io.tempo.core.otlp.OtlpScanner;
import io.tempo.core.otlp.SpanBatch;
import io.tempo.core.otlp.TruncationMarks;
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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;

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

    private static KeyValue attribute(String key, AnyValue.Builder value) {
        return KeyValue.newBuilder().setKey(key).setValue(value).build();
    }

    private static KeyValue text(String key, int length) {
        return attribute(key, AnyValue.newBuilder().setStringValue("v".repeat(length)));
    }

    private static AnyValue valueOf(Span span, String key) {
        return span.getAttributesList().stream()
                .filter(attribute -> attribute.getKey().equals(key))
                .collect(MoreCollectors.onlyElement())
                .getValue();
    }

    private static List<String> markOf(List<KeyValue> attributes) {
        return attributes.stream()
                .filter(attribute -> attribute.getKey().equals(TruncationMarks.ATTRIBUTES))
                .collect(MoreCollectors.onlyElement())
                .getValue()
                .getArrayValue()
                .getValuesList()
                .stream()
                .map(AnyValue::getStringValue)
                .toList();
    }

    private List<ResourceSpans> stored(String topic) throws Exception {
        List<ResourceSpans> stored = new ArrayList<>();
        for (ConsumerRecord<byte[], byte[]> record : records(topic)) {
            stored.addAll(SpanLogRecordTest.spans(SpanLogRecord.decode(record.value()).spans()));
        }
        return stored;
    }

    /** The first limit is known only from the broker's refusals; the second is configured. */
    @ParameterizedTest
    @CsvSource({"15983616, 500000", "1048576, 970000"})
    void aSpanThatIsTooLargeByItselfHasItsLongestValuesCut(int configured, int leastKept)
            throws Exception {
        topic("by-hand");
        String keys = UNCOMPRESSED + "    producer_max_record_size_bytes: " + configured + "\n";
        try (KafkaSpanSink sink = connected(config("by-hand", broker.address(), keys))) {
            ScopeSpans.Builder scope = ScopeSpans.newBuilder();
            for (int trace = 1; trace <= 20; trace++) {
                scope.addSpans(span(trace, trace, 10));
            }
            scope.addSpans(
                    span(7, 21, 10).toBuilder()
                            .addAttributes(text("prompt", 3_000_000))
                            .addAttributes(text("statement", 30_000)));
            assertThat(sink.push(TENANT, batch(scope))).isEqualTo(PushResult.ALL_STORED);
        }

        assertThat(spans("by-hand").values()).hasSize(21).containsOnly(1);
        Span cut =
                stored("by-hand").stream()
                        .map(alone -> alone.getScopeSpans(0).getSpans(0))
                        .filter(span -> span.getAttributesCount() > 0)
                        .collect(MoreCollectors.onlyElement());
        assertThat(valueOf(cut, "prompt").getStringValue().length())
                .isBetween(leastKept, 1_048_576);
        assertThat(cut.getAttributesList()).contains(text("statement", 30_000));
        assertThat(markOf(cut.getAttributesList())).containsExactly("prompt");
        assertThat(registry.get("tempo_distributor_attributes_truncated_total").counter().count())
                .isOne();
    }

    @Test
    void valuesOfEveryKindAreCut() throws Exception {
        topic("kinds");
        int length = 1_200_000;
        ArrayValue.Builder list = ArrayValue.newBuilder();
        IntStream.range(0, length / 4).forEach(i -> list.addValuesBuilder().setIntValue(i));
        KeyValueList map = KeyValueList.newBuilder().addValues(text("inner", length)).build();
        ByteString bytes = ByteString.copyFrom(new byte[length]);
        Span span =
                span(1, 1, length).toBuilder()
                        .addAttributes(attribute("list", AnyValue.newBuilder().setArrayValue(list)))
                        .addAttributes(attribute("map", AnyValue.newBuilder().setKvlistValue(map)))
                        .addAttributes(
                                attribute("bytes", AnyValue.newBuilder().setBytesValue(bytes)))
                        .addEvents(Span.Event.newBuilder().addAttributes(text("body", length)))
                        .setStatus(
                                Status.newBuilder()
                                        .setMessage("é".repeat(length))
                                        .setCode(Status.StatusCode.STATUS_CODE_ERROR))
                        .build();
        try (KafkaSpanSink sink = connected(config("kinds", broker.address(), UNCOMPRESSED))) {
            assertThat(sink.push(TENANT, batch(ScopeSpans.newBuilder().addSpans(span))))
                    .isEqualTo(PushResult.ALL_STORED);
        }

        Span cut = stored("kinds").getFirst().getScopeSpans(0).getSpans(0);
        assertThat(markOf(cut.getAttributesList()))
                .containsExactlyInAnyOrder("name", "list", "map", "bytes", "statusMessage");
        assertThat(markOf(cut.getEvents(0).getAttributesList())).containsExactly("body");
        assertThat(valueOf(cut, "list").getArrayValue().getValues(1_000).getIntValue())
                .isEqualTo(1_000);
        assertThat(valueOf(cut, "map").getKvlistValue().getValues(0).getKey()).isEqualTo("inner");
        assertThat(cut.getStatus().getCode()).isEqualTo(Status.StatusCode.STATUS_CODE_ERROR);
        assertThat(cut.getStatus().getMessage()).matches("é+");
    }

    @Test
    void aLongResourceOfManyTracesIsCutToFitTheBuffer() throws Exception {
        String keys = "    producer_max_buffered_bytes: 8000000\n";
        ResourceSpans.Builder resource = ResourceSpans.newBuilder();
        resource.getResourceBuilder().addAttributes(text("process.command_line", 1_000_000));
        ScopeSpans.Builder scope = resource.addScopeSpansBuilder();
        IntStream.rangeClosed(1, 20).forEach(trace -> scope.addSpans(span(trace, trace, 10)));
        byte[] request = TracesData.newBuilder().addResourceSpans(resource).build().toByteArray();
        try (KafkaSpanSink sink = connected(config("shared", broker.address(), keys))) {
            assertThat(sink.push(TENANT, OtlpScanner.scan(request)))
                    .isEqualTo(PushResult.ALL_STORED);
        }

        assertThat(stored("shared"))
                .map(alone -> markOf(alone.getResource().getAttributesList()))
                .hasSize(20)
                .containsOnly(List.of("process.command_line"));
    }

    @Test
    void onlyASpanWithoutLongValuesIsRefused() throws Exception {
        topic("many");
        Span.Builder many = span(1, 2, 10).toBuilder();
        IntStream.range(0, 10_000).forEach(i -> many.addAttributes(text("key" + i, 120)));
        try (KafkaSpanSink sink = connected(config("many", broker.address(), UNCOMPRESSED))) {
            PushResult result =
                    sink.push(
                            TENANT,
                            batch(ScopeSpans.newBuilder().addSpans(span(1, 1, 10)).addSpans(many)));

            assertThat(result.refusedSpans()).isOne();
            assertThat(result.refusals().getFirst().message())
                    .contains("too large for topic many", "max.message.bytes");
            assertThat(sink.unreadyReason()).isNull();
        }
        assertThat(spans("many")).isEqualTo(Map.of(1L, 1));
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
                for (int i = 1 + random.nextInt(60); i > 0; i--) {
                    // Leaves room for the overhead of a record.
                    boolean tooLarge = random.nextInt(50) == 0;
                    int bytes = tooLarge ? most + 1 : random.nextInt(most / 2);
                    scope.addSpans(span(random.nextInt(1, 9), ++id, bytes));
                    expected.put(id, 1);
                }
                assertThat(sink.push(TENANT, batch(scope)).refusedSpans())
                        .as("push %d with -Dseed=%d", push, seed)
                        .isZero();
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
        RecordSizeLimit packing = new RecordSizeLimit(16_000_000, () -> now[0]);
        packing.refused(4_000_000);
        packing.refused(8_000_000);
        assertThat(packing.bytes()).isEqualTo(2_000_000);
        now[0] = RecordSizeLimit.REMEMBERED_NANOS - 1;
        assertThat(packing.bytes()).isEqualTo(2_000_000);
        now[0] = RecordSizeLimit.REMEMBERED_NANOS;
        assertThat(packing.bytes()).isEqualTo(16_000_000);
        packing.refused(300);
        assertThat(packing.bytes()).isEqualTo(64 << 10);
    }
}
