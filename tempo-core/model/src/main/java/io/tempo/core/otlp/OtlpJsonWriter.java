package io.tempo.core.otlp;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.json.JsonWriteFeature;

import io.tempo.core.columns.Utf8;
import io.tempo.core.model.LittleEndian;
import io.tempo.core.otlp.MessageType.Field;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.Arrays;
import java.util.HexFormat;

/**
 * Writes traces as OTLP/JSON (OTLP specification, "JSON Protobuf Encoding"): ids in hexadecimal,
 * enums as numbers, 64-bit integers as text. {@link OtlpJson} reads it back as the same trace,
 * without ids of links that have a wrong length.
 */
public final class OtlpJsonWriter {

    private static final JsonFactory FACTORY =
            JsonFactory.builder().disable(JsonWriteFeature.WRITE_HEX_UPPER_CASE).build();

    private final byte[] bytes;
    private final JsonGenerator out;
    private int valueDepth;

    private OtlpJsonWriter(byte[] bytes, JsonGenerator out) {
        this.bytes = bytes;
        this.out = out;
    }

    /**
     * A trace as a JSON object in UTF-8, without line breaks.
     *
     * @param trace the trace as {@link TraceEncoder} encodes it
     */
    public static byte[] toJson(byte[] trace) {
        return toJson(MessageType.REQUEST, trace);
    }

    static byte[] toJson(MessageType type, byte[] encoded) {
        ByteArrayOutputStream json = new ByteArrayOutputStream(3 * encoded.length);
        try (JsonGenerator out = FACTORY.createGenerator(json)) {
            new OtlpJsonWriter(encoded, out).message(type, 0, encoded.length);
        } catch (IOException e) {
            throw new IllegalStateException("an encoded trace cannot be written as JSON", e);
        }
        return json.toByteArray();
    }

    private void message(MessageType type, int from, int end) throws IOException {
        out.writeStartObject();
        int lists = 0;
        int values = type == MessageType.ANY_VALUE ? 1 : 0;
        valueDepth += values;
        WireCursor cursor =
                new WireCursor(bytes, type.oneof ? lastField(type, from, end) : from, end);
        while (cursor.next()) {
            Field field = fieldAt(type, cursor);
            if (field == null
                    || (lists >> field.number() & 1) != 0
                    || (field.repeated() && valueDepth > AnyValueJson.MAX_DEPTH)) {
                continue;
            }
            out.writeFieldName(field.jsonName());
            if (field.repeated()) {
                lists |= 1 << field.number();
                list(field, cursor.tagStart(), end);
            } else {
                value(field, cursor);
            }
        }
        valueDepth -= values;
        out.writeEndObject();
    }

    /**
     * Returns the field at a cursor. It is null if it is unknown, or an index into a profile's
     * strings, for which Tempo would refuse a value.
     */
    private static Field fieldAt(MessageType type, WireCursor cursor) {
        Field field = type.field(cursor.field());
        return field != null
                        && field.wireType() == (cursor.tag() & 7)
                        && field.kind() != MessageType.Kind.INT32
                ? field
                : null;
    }

    private int lastField(MessageType type, int from, int end) {
        int last = end;
        WireCursor cursor = new WireCursor(bytes, from, end);
        while (cursor.next()) {
            last = fieldAt(type, cursor) == null ? last : cursor.tagStart();
        }
        return last;
    }

    /** Writes all values of a repeated field as a list; other fields may lie between them. */
    private void list(Field field, int from, int end) throws IOException {
        out.writeStartArray();
        WireCursor cursor = new WireCursor(bytes, from, end);
        while (cursor.next()) {
            if (cursor.tag() == (field.number() << 3 | field.wireType())) {
                value(field, cursor);
            }
        }
        out.writeEndArray();
    }

    private void value(Field field, WireCursor at) throws IOException {
        switch (field.kind()) {
            case MESSAGE -> message(field.message(), at.start(), at.end());
            case TEXT -> {
                byte[] text = Utf8.repair(bytes, at.start(), at.length());
                out.writeUTF8String(text, 0, text.length);
            }
            case TRACE_ID -> id(at, 16);
            case SPAN_ID -> id(at, 8);
            case BASE64 -> out.writeBinary(Arrays.copyOfRange(bytes, at.start(), at.end()));
            case BOOL -> out.writeBoolean(at.number() != 0);
            case INT32, SPAN_KIND, STATUS_CODE, SEVERITY -> out.writeNumber((int) at.number());
            case UINT32 -> out.writeNumber(at.number());
            case INT64 -> out.writeString(Long.toString(at.number()));
            case DOUBLE -> number(Double.longBitsToDouble(at.fixed64()));
            case FIXED64 -> out.writeString(Long.toUnsignedString(at.fixed64()));
            case FIXED32 -> out.writeNumber(LittleEndian.getInt(bytes, at.start()) & 0xFFFFFFFFL);
        }
    }

    /** Writes 2 rather than 2.0, as blocks of Tempo have it. */
    private void number(double value) throws IOException {
        String text = Double.toString(value);
        if (text.endsWith(".0")) {
            out.writeNumber(text.substring(0, text.length() - 2));
        } else {
            out.writeNumber(value);
        }
    }

    /** Links may have ids of any length, for which readers would refuse the whole trace. */
    private void id(WireCursor at, int length) throws IOException {
        out.writeString(
                at.length() == length ? HexFormat.of().formatHex(bytes, at.start(), at.end()) : "");
    }
}
