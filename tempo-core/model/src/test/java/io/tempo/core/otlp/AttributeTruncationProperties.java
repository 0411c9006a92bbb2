package io.tempo.core.otlp;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;

import io.opentelemetry.proto.common.v1.KeyValue;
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
