package io.tempo.core.otlp;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;

import io.opentelemetry.proto.common.v1.AnyValue;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.testing.RandomTraces;

import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;

class AttributeTruncationProperties {

    @Property(tries = 200)
    void agreesWithCuttingGeneratedMessages(
            @ForAll long seed, @ForAll @IntRange(min = 1, max = 40) int limit) throws Exception {
        byte[] request = new RandomTraces(new Random(seed)).request().toByteArray();
        List<String> expectedKeys = new ArrayList<>();
        Message expected = cut(TracesData.parseFrom(request), limit, expectedKeys);

        SpanBatch whole = OtlpScanner.scan(request);
        List<String> keys = new ArrayList<>();
        SpanBatch batch = AttributeTruncation.apply(whole, limit, cut -> keys.add(cut.key()));
        assertThat(TracesData.parseFrom(Arrays.copyOf(batch.body(), batch.wireBytes())))
                .isEqualTo(expected);
        assertThat(keys).containsExactlyInAnyOrderElementsOf(expectedKeys);
        assertThat(batch == whole).isEqualTo(keys.isEmpty());
    }

    @Property(tries = 200)
    void nestedValuesAreCutUntilTheyFitAndMarkedOnce(
            @ForAll long seed, @ForAll @IntRange(min = 1_500, max = 20_000) int room)
            throws Exception {
        Random random = new Random(seed);
        TracesData.Builder request = TracesData.newBuilder();
        Span.Builder span =
                request.addResourceSpansBuilder().addScopeSpansBuilder().addSpansBuilder();
        span.setTraceId(ByteString.copyFromUtf8("sixteen  bytes  "))
                .setSpanId(ByteString.copyFromUtf8("8 bytes "));
        for (int i = 0; i < 3; i++) {
            span.addAttributesBuilder().setKey("key" + i).setValue(nested(random, 4));
        }
        SpanBatch batch = OtlpScanner.scan(request.build().toByteArray());
        List<String> heard = new ArrayList<>();
        for (int bytes : new int[] {2 * room, room}) {
            if (batch.wireBytes() > bytes) {
                batch =
                        AttributeTruncation.toFit(
                                batch,
                                cut -> cut.wireBytes() <= bytes,
                                cut -> heard.add(cut.key()));
            }
        }

        assertThat(batch.wireBytes()).isLessThanOrEqualTo(room);
        Span cut =
                TracesData.parseFrom(Arrays.copyOf(batch.body(), batch.wireBytes()))
                        .getResourceSpans(0)
                        .getScopeSpans(0)
                        .getSpans(0);
        for (int i = 0; i < 3; i++) {
            assertThat(cut.getAttributes(i).getKey()).isEqualTo("key" + i);
            assertThat(
                            heard.contains("key" + i)
                                    || cut.getAttributes(i).equals(span.getAttributes(i)))
                    .isTrue();
        }
        assertThat(cut.getAttributesCount()).isEqualTo(heard.isEmpty() ? 3 : 4);
        if (!heard.isEmpty()) {
            assertThat(cut.getAttributes(3).getValue().getArrayValue().getValuesList())
                    .map(AnyValue::getStringValue)
                    .doesNotHaveDuplicates()
                    .isEqualTo(heard);
        }
    }

    private static AnyValue nested(Random random, int depth) {
        AnyValue.Builder value = AnyValue.newBuilder();
        switch (random.nextInt(depth == 0 ? 3 : 7)) {
            case 0 -> value.setStringValue("a€😀".repeat(random.nextInt(400)));
            case 1 -> value.setBytesValue(ByteString.copyFrom(new byte[random.nextInt(2_000)]));
            case 2 -> value.setDoubleValue(random.nextDouble());
            case 3, 4 ->
                    random.ints(4)
                            .forEach(_ ->
                                    value.getArrayValueBuilder()
                                            .addValues(nested(random, depth - 1)));
            default ->
                    random.ints(4)
                            .forEach(i ->
                                    value.getKvlistValueBuilder()
                                            .addValuesBuilder()
                                            .setKey("é" + i)
                                            .setValue(nested(random, depth - 1)));
        }
        return value.build();
    }

    private static Message cut(Message message, int limit, List<String> allKeys) {
        Message.Builder result = message.toBuilder();
        for (FieldDescriptor field : message.getAllFields().keySet()) {
            if (field.getName().equals("attributes")) {
                KeyValue.Builder mark = KeyValue.newBuilder().setKey(TruncationMarks.ATTRIBUTES);
                for (int i = 0; i < message.getRepeatedFieldCount(field); i++) {
                    KeyValue sent = (KeyValue) message.getRepeatedField(field, i);
                    KeyValue.Builder kept = sent.toBuilder().setKey(cut(sent.getKey(), limit));
                    if (sent.getValue().hasStringValue()) {
                        kept.getValueBuilder()
                                .setStringValue(cut(sent.getValue().getStringValue(), limit));
                    }
                    if (!kept.build().equals(sent)) {
                        result.setRepeatedField(field, i, kept.build());
                        mark.getValueBuilder()
                                .getArrayValueBuilder()
                                .addValuesBuilder()
                                .setStringValue(kept.getKey());
                        allKeys.add(kept.getKey());
                    }
                }
                if (mark.hasValue()) {
                    result.addRepeatedField(field, mark.build());
                }
            } else if (message.getField(field) instanceof Message inner) {
                result.setField(field, cut(inner, limit, allKeys));
            } else if (field.getJavaType() == FieldDescriptor.JavaType.MESSAGE) {
                for (int i = 0; i < message.getRepeatedFieldCount(field); i++) {
                    result.setRepeatedField(
                            field,
                            i,
                            cut((Message) message.getRepeatedField(field, i), limit, allKeys));
                }
            }
        }
        return result.build();
    }

    private static String cut(String text, int limit) {
        String kept = text;
        while (kept.getBytes(StandardCharsets.UTF_8).length > limit) {
            kept = kept.substring(0, kept.offsetByCodePoints(kept.length(), -1));
        }
        return kept;
    }
}
