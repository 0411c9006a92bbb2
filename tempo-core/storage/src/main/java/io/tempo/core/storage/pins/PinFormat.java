package io.tempo.core.storage.pins;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.hash.Hashing;
import com.google.common.primitives.Bytes;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.WireFormat;

import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.json.Json;

import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * The object with a pin's spans: an OTLP {@code TracesData} in protobuf. It begins with a field
 * that OTLP's readers skip, which has the pin's description and a checksum as JSON.
 */
final class PinFormat {

    /** The description ends within so many bytes. */
    static final int HEAD_BYTES = 16 << 10;

    private static final int FIELD = 2047;
    private static final String CHECKSUM = "crc32c";

    private PinFormat() {}

    static byte[] write(ObjectNode description, TracesData trace) throws IOException {
        byte[] spans = trace.toByteArray();
        byte[] json =
                Json.MAPPER.writeValueAsBytes(
                        description.deepCopy().put(CHECKSUM, checksum(spans, 0)));
        byte[] head = new byte[CodedOutputStream.computeByteArraySize(FIELD, json)];
        if (head.length > HEAD_BYTES) {
            throw new IllegalArgumentException("the description has " + json.length + " bytes");
        }
        CodedOutputStream.newInstance(head).writeByteArray(FIELD, json);
        return Bytes.concat(head, spans);
    }

    static ObjectNode description(String key, ByteBuffer head) throws IOException {
        return readHead(key, CodedInputStream.newInstance(head)).without(CHECKSUM);
    }

    /** Returns the content, once its checksum is verified. */
    static byte[] checked(String key, byte[] content) throws IOException {
        CodedInputStream in = CodedInputStream.newInstance(content);
        if (readHead(key, in).path(CHECKSUM).asLong()
                != checksum(content, in.getTotalBytesRead())) {
            throw new IOException(key + " is damaged: its checksum does not match");
        }
        return content;
    }

    private static ObjectNode readHead(String key, CodedInputStream in) throws IOException {
        try {
            if (WireFormat.getTagFieldNumber(in.readTag()) == FIELD
                    && Json.MAPPER.readTree(in.readByteArray()) instanceof ObjectNode json) {
                return json;
            }
        } catch (InvalidProtocolBufferException | JsonProcessingException e) {
            throw new IOException(key + " is damaged: its description cannot be parsed", e);
        }
        throw new IOException(key + " is damaged: it does not begin with a description");
    }

    private static long checksum(byte[] bytes, int from) {
        return Hashing.crc32c().hashBytes(bytes, from, bytes.length - from).padToLong();
    }
}
