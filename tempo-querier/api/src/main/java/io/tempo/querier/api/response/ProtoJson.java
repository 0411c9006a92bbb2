package io.tempo.querier.api.response;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.MessageOrBuilder;

import io.opentelemetry.proto.common.v1.KeyValue;
import io.tempo.core.tempopb.Sample;

import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Writes protobuf messages as JSON the way that clients of Tempo's HTTP API read them: the proto3
 * JSON mapping with fields in order of declaration, zero values left out, 64-bit integers as text,
 * bytes as padded base64, enum values by name, map keys sorted, and {@code < > &} escaped.
 */
public final class ProtoJson {

    /** Lists that an answer shows even when they are empty. */
    private static final Set<String> ALWAYS =
            Set.of(
                    "tempopb.SearchResponse.traces",
                    "tempopb.SearchTagsResponse.tagNames",
                    "tempopb.SearchTagsV2Response.scopes",
                    "tempopb.SearchTagValuesResponse.tagValues",
                    "tempopb.SearchTagValuesV2Response.tagValues",
                    "tempopb.QueryRangeResponse.series");

    private final StringBuilder out;
    private final Runnable afterElement;

    private ProtoJson(StringBuilder out, Runnable afterElement) {
        this.out = out;
        this.afterElement = afterElement;
    }

    /** The message as JSON, without any white space. */
    public static String print(Message message) {
        StringBuilder out = new StringBuilder(1024);
        append(out, message, () -> {});
        return out.toString();
    }

    /**
     * Appends a large message.
     *
     * @param afterElement called after elements of lists; may take the text out of {@code out}
     */
    static void append(StringBuilder out, Message message, Runnable afterElement) {
        new ProtoJson(out, afterElement).message(message);
    }

    private void message(MessageOrBuilder message) {
        // Samples and labels are most of a response, and take several times as long by reflection.
        if (message instanceof KeyValue label && isPlain(label)) {
            JsonText.text(out.append("{\"key\":"), label.getKey());
            if (label.getValue().hasStringValue()) {
                out.append(",\"value\":{\"stringValue\":");
                JsonText.text(out, label.getValue().getStringValue());
            } else {
                out.append(",\"value\":{\"doubleValue\":");
                JsonText.number(out, label.getValue().getDoubleValue());
            }
            out.append("}}");
            return;
        }
        if (message instanceof Sample sample && sample.getTimestampMs() != 0) {
            out.append("{\"timestampMs\":\"").append(sample.getTimestampMs()).append('"');
            if (Double.doubleToRawLongBits(sample.getValue()) != 0) {
                JsonText.number(out.append(",\"value\":"), sample.getValue());
            }
            out.append('}');
            return;
        }
        out.append('{');
        for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
            if (!shown(message, field)) {
                continue;
            }
            JsonText.text(JsonText.next(out), field.getJsonName());
            out.append(':');
            if (field.isMapField()) {
                map((List<?>) message.getField(field), field);
            } else if (field.isRepeated()) {
                list((List<?>) message.getField(field), field);
            } else {
                value(message.getField(field), field);
            }
        }
        out.append('}');
    }

    private static boolean isPlain(KeyValue label) {
        return !label.getKey().isEmpty()
                && label.getKeyStrindex() == 0
                && (label.getValue().hasStringValue() || label.getValue().hasDoubleValue());
    }

    private static boolean shown(MessageOrBuilder message, FieldDescriptor field) {
        if (field.isRepeated()) {
            return message.getRepeatedFieldCount(field) > 0 || ALWAYS.contains(field.getFullName());
        }
        return message.hasField(field);
    }

    private void list(List<?> values, FieldDescriptor field) {
        out.append('[');
        for (Object value : values) {
            JsonText.next(out);
            value(value, field);
            afterElement.run();
        }
        out.append(']');
    }

    private void map(List<?> entries, FieldDescriptor field) {
        FieldDescriptor keyField = field.getMessageType().findFieldByNumber(1);
        FieldDescriptor valueField = field.getMessageType().findFieldByNumber(2);
        Map<String, Object> sorted = new TreeMap<>();
        for (Object entry : entries) {
            Message e = (Message) entry;
            sorted.put(e.getField(keyField).toString(), e.getField(valueField));
        }
        out.append('{');
        for (Map.Entry<String, Object> entry : sorted.entrySet()) {
            JsonText.text(JsonText.next(out), entry.getKey());
            out.append(':');
            value(entry.getValue(), valueField);
        }
        out.append('}');
    }

    private void value(Object value, FieldDescriptor field) {
        switch (field.getType()) {
            case MESSAGE, GROUP -> message((MessageOrBuilder) value);
            case STRING -> JsonText.text(out, (String) value);
            case BYTES ->
                    out.append('"')
                            .append(
                                    Base64.getEncoder()
                                            .encodeToString(((ByteString) value).toByteArray()))
                            .append('"');
            case ENUM -> enumValue((EnumValueDescriptor) value);
            case BOOL, INT32, SINT32, SFIXED32 -> out.append(value);
            case UINT32, FIXED32 -> out.append(Integer.toUnsignedString((Integer) value));
            case INT64, SINT64, SFIXED64 -> out.append('"').append(value).append('"');
            case UINT64, FIXED64 ->
                    out.append('"').append(Long.toUnsignedString((Long) value)).append('"');
            case DOUBLE -> JsonText.number(out, (Double) value);
            case FLOAT -> JsonText.number(out, (Float) value);
        }
    }

    private void enumValue(EnumValueDescriptor value) {
        if (value.getIndex() < 0) {
            out.append(value.getNumber());
        } else {
            JsonText.text(out, value.getName());
        }
    }
}
