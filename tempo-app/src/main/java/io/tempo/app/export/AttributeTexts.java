package io.tempo.app.export;

import com.fasterxml.jackson.core.io.JsonStringEncoder;

import io.tempo.core.columns.ByteDictionary;
import io.tempo.core.columns.ByteStrings;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.model.ValueType;
import io.tempo.core.otlp.AnyValueJson;

import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;

/**
 * Converts the strings and attribute values of span columns to valid UTF-8 text, and numbers these
 * texts. Numbers become decimal, and arrays and nested values become JSON. Not thread-safe.
 */
final class AttributeTexts {

    private final SpanColumns columns;
    private final ByteDictionary texts = new ByteDictionary();

    /**
     * Maps each string ID of the columns to its ID in this class plus one; 0 if it has none yet.
     */
    private final int[] known;

    AttributeTexts(SpanColumns columns) {
        this.columns = columns;
        this.known = new int[columns.strings.size()];
    }

    /** Returns all texts that have been given an ID. */
    ByteStrings strings() {
        return texts.strings();
    }

    int id(String text) {
        return texts.intern(text.getBytes(StandardCharsets.UTF_8));
    }

    /** Returns this class's ID for a string of the columns. */
    int id(int string) {
        if (known[string] == 0) {
            known[string] = id(columns.strings.text(string)) + 1;
        }
        return known[string] - 1;
    }

    /** Returns the ID of an attribute value's text. */
    int id(byte type, long value) {
        return switch (type) {
            case ValueType.STRING -> id((int) value);
            case ValueType.OTHER ->
                    texts.intern(AnyValueJson.toJson(columns.strings.get((int) value)));
            default -> id(text(type, value));
        };
    }

    /** Returns an attribute's value as text. */
    String text(byte type, long value) {
        return switch (type) {
            case ValueType.STRING -> columns.strings.text((int) value);
            case ValueType.OTHER -> texts.strings().text(id(type, value));
            case ValueType.INT -> Long.toString(value);
            case ValueType.DOUBLE -> decimal(Double.longBitsToDouble(value), false);
            case ValueType.BOOL -> Boolean.toString(value != 0);
            case ValueType.EMPTY_ARRAY -> "[]";
            case ValueType.STRING_ARRAY,
                    ValueType.INT_ARRAY,
                    ValueType.DOUBLE_ARRAY,
                    ValueType.BOOL_ARRAY ->
                    array(type, value);
            default -> "";
        };
    }

    private String array(byte type, long value) {
        StringBuilder json = new StringBuilder("[");
        int start = ValueType.arrayStart(value);
        for (int e = start; e < start + ValueType.arrayCount(value); e++) {
            long element = columns.elements[e];
            json.append(e == start ? "" : ",");
            if (type == ValueType.STRING_ARRAY) {
                json.append(quoted(columns.strings.text((int) element)));
            } else if (type == ValueType.DOUBLE_ARRAY) {
                json.append(decimal(Double.longBitsToDouble(element), true));
            } else {
                json.append(text(ValueType.elementType(type), element));
            }
        }
        return json.append(']').toString();
    }

    /**
     * Formats a double as DuckDB does in text or JSON, so that exports equal the SQL view of
     * blocks.
     */
    static String decimal(double value, boolean inJson) {
        if (value == 0 || !Double.isFinite(value)) {
            String text = Double.toString(value);
            return inJson ? text : text.replace("NaN", "nan").replace("Infinity", "inf");
        }
        BigDecimal digits = BigDecimal.valueOf(value).stripTrailingZeros();
        int exponent = digits.precision() - digits.scale() - 1;
        if (inJson ? exponent >= -6 && exponent < 21 : exponent >= -4 && exponent < 16) {
            return digits.toPlainString() + (digits.scale() > 0 ? "" : ".0");
        }
        return digits.scaleByPowerOfTen(-exponent).toPlainString()
                + (inJson ? "e" + exponent : "e%+03d".formatted(exponent));
    }

    private static String quoted(String text) {
        return '"' + new String(JsonStringEncoder.getInstance().quoteAsString(text)) + '"';
    }
}
