package io.tempo.core.otlp;

import io.tempo.core.model.ValueType;

import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.util.Base64;

/**
 * Reads an attribute's value in place from the bytes of a validated request, without allocating for
 * scalars. {@link #read} replaces the previous value. Not thread-safe.
 */
public final class AttributeValue {

    // Field numbers of AnyValue.
    private static final int STRING = 1;
    private static final int BOOL = 2;
    private static final int INT = 3;
    private static final int DOUBLE = 4;
    private static final int ARRAY = 5;
    private static final int KEY_VALUES = 6;
    private static final int BYTES = 7;

    /** Field number of the items of ArrayValue and KeyValueList. */
    private static final int VALUES = 1;

    private static final int STRING_TAG = STRING << 3 | MessageType.BYTES;

    private static final byte[] NO_BYTES = {};

    private byte[] bytes;
    private byte type;
    private int offset;
    private int length;
    private long number;

    /** Reads the encoded AnyValue between two offsets. */
    void read(byte[] body, int from, int end) {
        bytes = body;
        if (end - from >= 2 && body[from] == STRING_TAG && body[from + 1] == end - from - 2) {
            type = ValueType.STRING;
            offset = from + 2;
            length = end - offset;
            return;
        }
        type = ValueType.NIL;
        offset = from;
        length = end - from;
        WireCursor cursor = new WireCursor(body, from, end);
        while (cursor.next()) {
            switch (cursor.field()) {
                case STRING -> {
                    type = ValueType.STRING;
                    offset = cursor.start();
                    length = cursor.length();
                }
                case BOOL -> scalar(ValueType.BOOL, cursor.number() == 0 ? 0 : 1);
                case INT -> scalar(ValueType.INT, cursor.number());
                case DOUBLE -> scalar(ValueType.DOUBLE, cursor.fixed64());
                case ARRAY, KEY_VALUES, BYTES -> type = ValueType.OTHER;
                default -> {}
            }
        }
    }

    private void scalar(byte scalarType, long value) {
        type = scalarType;
        number = value;
    }

    /** Resets to no value. */
    void clear() {
        bytes = NO_BYTES;
        offset = 0;
        length = 0;
        type = ValueType.NIL;
    }

    /**
     * STRING, INT, DOUBLE or BOOL of {@link ValueType}; OTHER for lists, key-value lists and bytes;
     * NIL if there is none.
     */
    public byte type() {
        return type;
    }

    /** The array that holds a string. */
    public byte[] bytes() {
        return bytes;
    }

    /** Returns the offset of a string value in the request. */
    public int offset() {
        return offset;
    }

    /** Returns a string value's length in bytes. */
    public int length() {
        return length;
    }

    /** An INT, the bits of a DOUBLE, or 1 for a BOOL that is true. */
    public long number() {
        return number;
    }

    /**
     * Any value as text: strings as they are, numbers in plain decimal notation, lists and
     * key-value lists as JSON, bytes in Base64; "" if there is none.
     */
    public String text() {
        return switch (type) {
            case ValueType.NIL -> "";
            case ValueType.STRING -> new String(bytes, offset, length, StandardCharsets.UTF_8);
            case ValueType.INT -> Long.toString(number);
            case ValueType.BOOL -> number != 0 ? "true" : "false";
            case ValueType.DOUBLE -> decimal(Double.longBitsToDouble(number));
            default -> {
                StringBuilder out = new StringBuilder();
                json(new WireCursor(bytes, offset, offset + length), out, false);
                yield out.toString();
            }
        };
    }

    /** The {@link #text} of a well-formed, encoded AnyValue. */
    public static String text(byte[] encoded, int offset, int length) {
        AttributeValue value = new AttributeValue();
        value.read(encoded, offset, offset + length);
        return value.text();
    }

    private static String decimal(double value) {
        if (Double.isNaN(value) || Double.isInfinite(value)) {
            return Double.isNaN(value) ? "NaN" : value > 0 ? "+Inf" : "-Inf";
        }
        if (value == Math.rint(value) && Math.abs(value) < 1e15) {
            return Long.toString((long) value);
        }
        return BigDecimal.valueOf(value).stripTrailingZeros().toPlainString();
    }

    private void json(WireCursor value, StringBuilder out, boolean quoted) {
        int begin = out.length();
        while (value.next()) {
            switch (value.field()) {
                case STRING -> string(value.start(), value.end(), out);
                case BOOL -> out.append(value.number() != 0);
                case INT -> out.append(value.number());
                case DOUBLE -> out.append(decimal(Double.longBitsToDouble(value.fixed64())));
                case ARRAY -> list(new WireCursor(bytes, value.start(), value.end()), out);
                case KEY_VALUES -> map(new WireCursor(bytes, value.start(), value.end()), out);
                case BYTES -> {
                    String mark = quoted ? "\"" : "";
                    out.append(mark).append(base64(value)).append(mark);
                }
                default -> {}
            }
        }
        if (out.length() == begin) {
            out.append("null");
        }
    }

    private String base64(WireCursor value) {
        byte[] content = new byte[value.length()];
        System.arraycopy(bytes, value.start(), content, 0, content.length);
        return Base64.getEncoder().encodeToString(content);
    }

    private void list(WireCursor list, StringBuilder out) {
        String before = "[";
        while (list.next()) {
            if (list.field() == VALUES) {
                out.append(before);
                json(new WireCursor(bytes, list.start(), list.end()), out, true);
                before = ",";
            }
        }
        out.append(before.equals("[") ? "[]" : "]");
    }

    private void map(WireCursor list, StringBuilder out) {
        String before = "{";
        while (list.next()) {
            if (list.field() == VALUES) {
                out.append(before);
                entry(new WireCursor(bytes, list.start(), list.end()), out);
                before = ",";
            }
        }
        out.append(before.equals("{") ? "{}" : "}");
    }

    private void entry(WireCursor entry, StringBuilder out) {
        int keyFrom = 0;
        int keyEnd = 0;
        int valueFrom = 0;
        int valueEnd = 0;
        while (entry.next()) {
            if (entry.field() == 1) {
                keyFrom = entry.start();
                keyEnd = entry.end();
            } else if (entry.field() == 2) {
                valueFrom = entry.start();
                valueEnd = entry.end();
            }
        }
        string(keyFrom, keyEnd, out);
        out.append(':');
        json(new WireCursor(bytes, valueFrom, valueEnd), out, true);
    }

    private void string(int from, int end, StringBuilder out) {
        String text = new String(bytes, from, end - from, StandardCharsets.UTF_8);
        out.append('"');
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c == '"' || c == '\\') {
                out.append('\\').append(c);
            } else if (c < 0x20) {
                out.append("\\u00").append(Character.forDigit(c >> 4, 16));
                out.append(Character.forDigit(c & 15, 16));
            } else {
                out.append(c);
            }
        }
        out.append('"');
    }
}
