package io.tempo.core.otlp;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;

import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceRequest;
import io.opentelemetry.proto.common.v1.AnyValue;
import io.opentelemetry.proto.common.v1.ArrayValue;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.common.v1.KeyValueList;
import io.opentelemetry.proto.resource.v1.Resource;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.tempo.core.model.ValueType;
import io.tempo.core.testing.RandomTraces;
import io.tempo.core.testing.Traces;

import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** Compares the fields read from spans and resources with protobuf's generated classes. */
class SpanFieldReaderProperties {

    private static final List<String> KEYS =
            List.of("service.name", "http.method", "", "schlüssel", "k8s.pod.name", "never sent");

    @Property(tries = 200)
    void readsWhatProtobufReads(@ForAll long seed) throws Exception {
        Random random = new Random(seed);
        byte[] request = new RandomTraces(random).request().toByteArray();
        byte[] body =
                new WireShuffler(random, random.nextBoolean())
                        .shuffle(MessageType.REQUEST, request);
        SpanBatch batch = OtlpScanner.scan(body);
        SpanFieldReader fields = new SpanFieldReader(new AttributeKeys(KEYS));
        AttributeCursor cursor = new AttributeCursor();
        fields.begin(batch);
        int s = 0;
        int resources = 0;
        int before = 0;
        for (ResourceSpans resource :
                ExportTraceServiceRequest.parseFrom(body).getResourceSpansList()) {
            resources++;
            for (ScopeSpans scope : resource.getScopeSpansList()) {
                for (Span span : scope.getSpansList()) {
                    boolean first = resources != before;
                    before = resources;
                    Resource sent = resource.getResource();
                    assertThat(fields.read(s)).isEqualTo(first);
                    assertSpan(fields, span, batch.spanLength(s));
                    assertAttributes(fields.attributes, span.getAttributesList());
                    assertAttributes(fields.resourceAttributes, sent.getAttributesList());
                    cursor.begin(fields);
                    assertThat(all(cursor)).isEqualTo(texts(sent.getAttributesList()));
                    s++;
                }
            }
        }
        assertThat(s).isEqualTo(batch.spanCount());
    }

    private static void assertSpan(SpanFieldReader fields, Span span, int length) {
        assertThat(fields.encodedLength).isEqualTo(length);
        assertThat(Traces.spanId(fields.id)).isEqualTo(span.getSpanId());
        assertThat(fields.parentId == 0 ? ByteString.EMPTY : Traces.spanId(fields.parentId))
                .isEqualTo(span.getParentSpanId());
        assertThat(text(fields, fields.nameOffset, fields.nameLength)).isEqualTo(span.getName());
        assertThat(fields.kind).isEqualTo(span.getKindValue());
        assertThat(fields.startNanos).isEqualTo(span.getStartTimeUnixNano());
        assertThat(fields.endNanos).isEqualTo(span.getEndTimeUnixNano());
        assertThat(fields.statusCode).isEqualTo(span.getStatus().getCodeValue());
        assertThat(text(fields, fields.statusMessageOffset, fields.statusMessageLength))
                .isEqualTo(span.getStatus().getMessage());
        assertThat(text(fields, fields.traceStateOffset, fields.traceStateLength))
                .isEqualTo(span.getTraceState());
    }

    private static String text(SpanFieldReader fields, int offset, int length) {
        return new String(fields.bytes, offset, length, StandardCharsets.UTF_8);
    }

    private static void assertAttributes(AttributePositions read, List<KeyValue> expected) {
        for (int key = 0; key < KEYS.size(); key++) {
            String name = KEYS.get(key);
            AnyValue value =
                    expected.stream()
                            .filter(a -> a.getKey().equals(name))
                            .map(KeyValue::getValue)
                            .reduce((first, last) -> last)
                            .orElse(null);
            assertThat(read.has(key)).isEqualTo(value != null);
            assertValue(read.get(key), value == null ? AnyValue.getDefaultInstance() : value);
        }
    }

    private static void assertValue(AttributeValue read, AnyValue expected) {
        switch (expected.getValueCase()) {
            case STRING_VALUE -> {
                assertThat(read.type()).isEqualTo(ValueType.STRING);
                assertThat(read.text()).isEqualTo(expected.getStringValue());
                assertThat(read.length()).isEqualTo(expected.getStringValueBytes().size());
            }
            case INT_VALUE -> assertScalar(read, ValueType.INT, expected.getIntValue());
            case BOOL_VALUE -> assertScalar(read, ValueType.BOOL, expected.getBoolValue() ? 1 : 0);
            case DOUBLE_VALUE ->
                    assertScalar(
                            read,
                            ValueType.DOUBLE,
                            Double.doubleToRawLongBits(expected.getDoubleValue()));
            case VALUE_NOT_SET -> assertThat(read.type()).isEqualTo(ValueType.NIL);
            default -> assertThat(read.type()).isEqualTo(ValueType.OTHER);
        }
    }

    private static void assertScalar(AttributeValue read, byte type, long number) {
        assertThat(read.type()).isEqualTo(type);
        assertThat(read.number()).isEqualTo(number);
    }

    private static List<String> all(AttributeCursor cursor) {
        List<String> all = new ArrayList<>();
        while (cursor.next()) {
            String key =
                    new String(
                            cursor.bytes(),
                            cursor.keyOffset(),
                            cursor.keyLength(),
                            StandardCharsets.UTF_8);
            all.add(key + "=" + cursor.value().text());
        }
        return all;
    }

    private static List<String> texts(List<KeyValue> attributes) {
        AttributeValue value = new AttributeValue();
        return attributes.stream()
                .map(a -> {
                    byte[] bytes = a.getValue().toByteArray();
                    value.read(bytes, 0, bytes.length);
                    return a.getKey() + "=" + value.text();
                })
                .toList();
    }

    @Example
    void givesEachValueAsText() {
        assertThat(textOf(AnyValue.newBuilder().setIntValue(-5))).isEqualTo("-5");
        assertThat(textOf(AnyValue.newBuilder().setBoolValue(true))).isEqualTo("true");
        assertThat(textOf(AnyValue.newBuilder().setDoubleValue(2))).isEqualTo("2");
        assertThat(textOf(AnyValue.newBuilder().setDoubleValue(0.25))).isEqualTo("0.25");
        assertThat(textOf(AnyValue.newBuilder().setDoubleValue(Double.NaN))).isEqualTo("NaN");
        assertThat(textOf(AnyValue.newBuilder())).isEmpty();
        assertThat(textOf(AnyValue.newBuilder().setBytesValue(Traces.hex("0102"))))
                .isEqualTo("AQI=");
        AnyValue text = AnyValue.newBuilder().setStringValue("a \"b\"\n\\").build();
        assertThat(textOf(text.toBuilder())).isEqualTo("a \"b\"\n\\");
        ArrayValue list =
                ArrayValue.newBuilder()
                        .addValues(text)
                        .addValues(AnyValue.newBuilder().setIntValue(1))
                        .addValues(AnyValue.newBuilder().setBytesValue(Traces.hex("0102")))
                        .addValues(AnyValue.getDefaultInstance())
                        .build();
        assertThat(textOf(AnyValue.newBuilder().setArrayValue(list)))
                .isEqualTo("[\"a \\\"b\\\"\\u000a\\\\\",1,\"AQI=\",null]");
        KeyValueList map =
                KeyValueList.newBuilder()
                        .addValues(Traces.attribute("k", "v"))
                        .addValues(
                                KeyValue.newBuilder()
                                        .setValue(AnyValue.newBuilder().setArrayValue(list)))
                        .build();
        assertThat(textOf(AnyValue.newBuilder().setKvlistValue(map)))
                .startsWith("{\"k\":\"v\",\"\":[\"a");
    }

    private static String textOf(AnyValue.Builder value) {
        byte[] bytes = value.build().toByteArray();
        AttributeValue read = new AttributeValue();
        read.read(bytes, 0, bytes.length);
        return read.text();
    }
}
