package io.tempo.distributor.format;

import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;

import io.opentelemetry.proto.common.v1.AnyValue;
import io.opentelemetry.proto.common.v1.KeyValue;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Collects the tags of a Zipkin or Jaeger span that become OTLP attributes. They keep their order,
 * and the last value of a key wins. Not thread-safe.
 */
final class Tags {

    private final Map<String, AnyValue> values = new LinkedHashMap<>();

    static AnyValue value(String text) {
        return AnyValue.newBuilder().setStringValue(text).build();
    }

    static AnyValue value(long number) {
        return AnyValue.newBuilder().setIntValue(number).build();
    }

    static AnyValue value(double number) {
        return AnyValue.newBuilder().setDoubleValue(number).build();
    }

    static AnyValue value(boolean truth) {
        return AnyValue.newBuilder().setBoolValue(truth).build();
    }

    static AnyValue value(ByteString bytes) {
        return AnyValue.newBuilder().setBytesValue(bytes).build();
    }

    void put(String key, AnyValue value) {
        values.put(key, value);
    }

    /** Adds a string, unless it is empty. */
    void putText(String key, String text) {
        if (!text.isEmpty()) {
            put(key, value(text));
        }
    }

    boolean has(String key) {
        return values.containsKey(key);
    }

    /** The value, or an empty one if the key is absent. */
    AnyValue get(String key) {
        return values.getOrDefault(key, AnyValue.getDefaultInstance());
    }

    /** An integer, or a string of one; null if the key is absent or has another value. */
    Long integer(String key) {
        AnyValue value = get(key);
        return value.hasIntValue()
                ? Long.valueOf(value.getIntValue())
                : Longs.tryParse(value.getStringValue());
    }

    /** Removes a key; returns its value, or an empty one if it was absent. */
    AnyValue remove(String key) {
        AnyValue value = values.remove(key);
        return value == null ? AnyValue.getDefaultInstance() : value;
    }

    /** Removes a string and returns it. A value of another type stays, and "" is returned. */
    String removeText(String key) {
        return get(key).hasStringValue() ? remove(key).getStringValue() : "";
    }

    List<KeyValue> toOtlp() {
        List<KeyValue> attributes = new ArrayList<>(values.size());
        values.forEach((key, value) ->
                attributes.add(KeyValue.newBuilder().setKey(key).setValue(value).build()));
        return attributes;
    }
}
