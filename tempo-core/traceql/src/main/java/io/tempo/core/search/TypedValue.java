package io.tempo.core.search;

import io.tempo.core.model.ValueType;
import io.tempo.core.tempopb.TagValue;
import io.tempo.core.traceql.GoFloatFormat;

/**
 * A tag's value, with its type.
 *
 * @param type {@code string}, {@code int}, {@code float}, {@code bool} or {@code keyword}
 * @param value the value as text
 */
public record TypedValue(String type, String value) {

    public static final String STRING = "string";
    public static final String INT = "int";
    public static final String FLOAT = "float";
    public static final String BOOL = "bool";

    /** The type of TraceQL keywords: statuses and span kinds. */
    public static final String KEYWORD = "keyword";

    /** Converts a column's number or boolean, whose type is a {@link ValueType}. */
    public static TypedValue of(byte type, long value) {
        return switch (type) {
            case ValueType.INT -> new TypedValue(INT, Long.toString(value));
            case ValueType.DOUBLE ->
                    new TypedValue(FLOAT, GoFloatFormat.valueText(Double.longBitsToDouble(value)));
            case ValueType.BOOL -> new TypedValue(BOOL, value != 0 ? "true" : "false");
            default -> throw new IllegalArgumentException("no number or boolean: type " + type);
        };
    }

    /** The value as API message. */
    public TagValue toProto() {
        return TagValue.newBuilder().setType(type).setValue(value).build();
    }
}
