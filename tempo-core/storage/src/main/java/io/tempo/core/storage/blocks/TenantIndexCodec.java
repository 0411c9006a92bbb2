package io.tempo.core.storage.blocks;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.ObjectWriter;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.github.luben.zstd.ZstdInputStream;
import com.github.luben.zstd.ZstdOutputStream;
import com.google.common.io.ByteStreams;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockMetaJson;
import io.tempo.core.json.Json;
import io.tempo.core.json.JsonProblem;

import java.io.BufferedOutputStream;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32;
import java.util.zip.CheckedOutputStream;
import java.util.zip.Deflater;
import java.util.zip.DeflaterOutputStream;
import java.util.zip.GZIPInputStream;

/**
 * The two forms of a {@link TenantIndex}: {@code index.pb.zst} (protobuf in a zstd frame) and
 * {@code index.json.gz}. Readers throw {@link DamagedBlockException} naming the object and what is
 * wrong with it; an index of more than {@value #MAX_BYTES} bytes is refused. Both forms are
 * converted one block at a time, since a whole document takes many times the heap of its metas.
 */
final class TenantIndexCodec {

    /** The size limit of an index: about half a million blocks in JSON, and more in protobuf. */
    static final int MAX_BYTES = 512 << 20;

    /** Reads one value of a longer document. */
    private static final ObjectReader TREES =
            Json.MAPPER.reader().without(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);

    private TenantIndexCodec() {}

    /** Writes one form of an index, and leaves the stream open. */
    interface Writer {
        void write(TenantIndex index, OutputStream out) throws IOException;
    }

    /** Reads one form of an index. */
    interface Reader {
        TenantIndex read(byte[] bytes, String key) throws IOException;
    }

    // ---- protobuf ----
    static void writeProtobuf(TenantIndex index, OutputStream out) throws IOException {
        try (OutputStream zstd = new ZstdOutputStream(new KeptOpen(out))) {
            TenantIndexProtobuf.write(index, zstd);
        }
    }

    static TenantIndex readProtobuf(byte[] bytes, String key) throws IOException {
        try (InputStream in = new ZstdInputStream(new ByteArrayInputStream(bytes))) {
            return TenantIndexProtobuf.read(in, key);
        } catch (DamagedBlockException e) {
            throw e;
        } catch (IOException e) {
            throw new DamagedBlockException(key + " is not zstd: " + e.getMessage(), e);
        }
    }

    // ---- JSON ----

    /** Writes gzip (RFC 1952) with the name of the file in its header, as Tempo does. */
    static void writeJson(TenantIndex index, OutputStream out) throws IOException {
        out.write(new byte[] {0x1F, (byte) 0x8B, 8, 8, 0, 0, 0, 0, 0, (byte) 0xFF});
        out.write("index.json\0".getBytes(StandardCharsets.ISO_8859_1));
        CRC32 crc = new CRC32();
        Deflater deflater = new Deflater(Deflater.BEST_SPEED, true);
        try {
            OutputStream deflated = new DeflaterOutputStream(new KeptOpen(out), deflater);
            try (JsonGenerator json =
                    Json.MAPPER.createGenerator(new CheckedOutputStream(deflated, crc))) {
                writeDocument(index, json);
            }
            ByteBuffer trailer = ByteBuffer.allocate(8).order(ByteOrder.LITTLE_ENDIAN);
            out.write(trailer.putInt((int) crc.getValue()).putInt((int) deflater.getBytesRead()).array());
        } finally {
            deflater.end();
        }
    }

    private static void writeDocument(TenantIndex index, JsonGenerator json) throws IOException {
        ObjectWriter trees = Json.MAPPER.writer().without(SerializationFeature.FLUSH_AFTER_WRITE_VALUE);
        json.writeStartObject();
        json.writeStringField("created_at", DateTimeFormatter.ISO_INSTANT.format(index.createdAt()));
        json.writeArrayFieldStart("meta");
        for (BlockMeta meta : index.blocks().live()) {
            trees.writeValue(json, BlockMetaJson.toJsonNode(meta));
        }
        json.writeEndArray();
        json.writeArrayFieldStart("compacted");
        for (CompactedBlock block : index.blocks().compacted()) {
            ObjectNode node = BlockMetaJson.toJsonNode(block.meta());
            node.put("compactedTime", DateTimeFormatter.ISO_INSTANT.format(block.compactedTime()));
            trees.writeValue(json, node);
        }
        json.writeEndArray();
        if (!index.noCompact().isEmpty()) {
            json.writeFieldName("noCompact");
            trees.writeValue(json, index.noCompact());
        }
        json.writeEndObject();
    }

    static TenantIndex readJson(byte[] bytes, String key) throws IOException {
        try (InputStream in = new GZIPInputStream(new ByteArrayInputStream(bytes));
                JsonParser json = Json.MAPPER.createParser(ByteStreams.limit(in, MAX_BYTES))) {
            TenantIndex index = readDocument(json, key);
            // This also reads the checksum at the end.
            if (json.nextToken() != null) {
                throw new DamagedBlockException(key + " is not valid JSON: it has a second value");
            }
            return index;
        } catch (JsonProcessingException e) {
            throw new DamagedBlockException(key + ": " + JsonProblem.of(e), e);
        } catch (DamagedBlockException e) {
            throw e;
        } catch (IOException e) {
            throw new DamagedBlockException(key + " is not gzip: " + e.getMessage(), e);
        }
    }

    private static TenantIndex readDocument(JsonParser json, String key) throws IOException {
        if (json.nextToken() != JsonToken.START_OBJECT) {
            throw new DamagedBlockException(key + " is not a JSON object");
        }
        List<BlockMeta> live = new ArrayList<>();
        List<CompactedBlock> compacted = new ArrayList<>();
        ObjectNode rest = JsonNodeFactory.instance.objectNode();
        for (String name = json.nextFieldName(); name != null; name = json.nextFieldName()) {
            JsonToken value = json.nextToken();
            if (name.equals("created_at")) {
                rest.set(name, TREES.readTree(json));
            } else if (value == JsonToken.VALUE_NULL || !(name.equals("meta") || name.equals("compacted"))) {
                json.skipChildren();
            } else if (value != JsonToken.START_ARRAY) {
                throw new DamagedBlockException(key + ": " + name + " is not a list");
            } else {
                while (json.nextToken() != JsonToken.END_ARRAY) {
                    JsonNode node = TREES.readTree(json);
                    if (name.equals("meta")) {
                        live.add(meta(node, key));
                    } else {
                        compacted.add(new CompactedBlock(meta(node, key), time(node, "compactedTime", key)));
                    }
                }
            }
        }
        return new TenantIndex(time(rest, "created_at", key), new TenantBlocks(live, compacted));
    }

    private static BlockMeta meta(JsonNode node, String key) throws IOException {
        try {
            return BlockMetaJson.fromJsonNode(node, key);
        } catch (IOException e) {
            throw new DamagedBlockException(e.getMessage(), e);
        }
    }

    private static Instant time(JsonNode node, String name, String key) throws IOException {
        try {
            return OffsetDateTime.parse(node.path(name).asText()).toInstant();
        } catch (DateTimeException e) {
            throw new DamagedBlockException(
                    key + ": " + name + " is not an RFC 3339 time: " + node.path(name), e);
        }
    }

    /** Buffers the writes to a stream, and only flushes when it is closed. */
    private static final class KeptOpen extends BufferedOutputStream {
        KeptOpen(OutputStream out) {
            super(out, 1 << 16);
        }

        @Override
        public void close() throws IOException {
            flush();
        }
    }
}
