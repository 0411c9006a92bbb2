package io.tempo.core.otlp;

import com.fasterxml.jackson.core.JsonGenerator;

import io.tempo.core.json.Json;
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

    private final byte[] bytes;
    private final JsonGenerator out;

    private OtlpJsonWriter(byte[] bytes, JsonGenerator out) {
        this.bytes = bytes;
        this.out = out;
    }

    /**
     * A trace as a JSON object in UTF-8, without line breaks.
     *
     * @param trace as {@link TraceEncoder} encodes it
     */
    public static byte[] toJson(byte[] trace) {
        ByteArrayOutputStream json = new ByteArrayOutputStream(3 * trace.length);
        try (JsonGenerator out = Json.FACTORY.createGenerator(json)) {
            new OtlpJsonWriter(trace, out).message(MessageType.REQUEST, 0, trace.length);
        } catch (IOException e) {
            throw new IllegalStateException("an encoded trace cannot be written as JSON", e);
        }
        return json.toByteArray();
    }

    private void message(MessageType type, int from, int end) throws IOException {
        out.writeStartObject();
        int lists = 0;
        WireCursor cursor = new WireCursor(bytes, from, end);
        while (cursor.next()) {
            Field field = type.field(cursor.field());
            if (field == null || (lists >> field.number() & 1) != 0) {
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
        out.writeEndObject();
    }

    /** All values of a field; others may be in between. */
    private void list(Field field, int from, int end) throws IOException {
        out.writeStartArray();
        WireCursor cursor = new WireCursor(bytes, from, end);
        while (cursor.next()) {
            if (cursor.field() == field.number()) {
                value(field, cursor);
            }
        }
        out.writeEndArray();
    }

    private void value(Field field, WireCursor at) throws IOException {
        switch (field.kind()) {
            case MESSAGE -> message(field.message(), at.start(), at.end());
            case TEXT -> out.writeUTF8String(bytes, at.start(), at.length());
            case TRACE_ID -> id(at, 16);
            case SPAN_ID -> id(at, 8);
            case BASE64 -> out.writeBinary(Arrays.copyOfRange(bytes, at.start(), at.end()));
            case BOOL -> out.writeBoolean(at.number() != 0);
            case INT32, SPAN_KIND, STATUS_CODE, SEVERITY -> out.writeNumber((int) at.number());
            case UINT32 -> out.writeNumber(at.number());
            case INT64 -> out.writeString(Long.toString(at.number()));
            case DOUBLE -> out.writeNumber(Double.longBitsToDouble(at.fixed64()));
            case FIXED64 -> out.writeString(Long.toUnsignedString(at.fixed64()));
            case FIXED32 -> out.writeNumber(LittleEndian.getInt(bytes, at.start()) & 0xFFFFFFFFL);
        }
    }

    /** Links may have ids of any length, for which readers would refuse the whole trace. */
    private void id(WireCursor at, int length) throws IOException {
        out.writeString(
                at.length() == length ? HexFormat.of().formatHex(bytes, at.start(), at.end()) : "");
    }
}
