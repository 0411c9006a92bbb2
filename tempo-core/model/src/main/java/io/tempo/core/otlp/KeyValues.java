package io.tempo.core.otlp;

import io.opentelemetry.proto.common.v1.KeyValue;

import java.util.List;

/** Reads decoded attributes, and the labels of series. */
public final class KeyValues {
    private KeyValues() {}

    /** The last value of a key if it is a text, else "". */
    public static String text(List<KeyValue> attributes, String key) {
        for (KeyValue attribute : attributes.reversed()) {
            if (attribute.getKey().equals(key)) {
                return attribute.getValue().getStringValue();
            }
        }
        return "";
    }
}
