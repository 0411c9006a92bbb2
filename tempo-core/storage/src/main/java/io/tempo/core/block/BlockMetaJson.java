package io.tempo.core.block;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;

import io.tempo.core.json.Json;
import io.tempo.core.json.JsonProblem;
import io.tempo.core.model.HashRange;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * {@code meta.json} to and from {@link BlockMeta}. Keys that are not known are ignored; numbers
 * that are missing are 0.
 */
public final class BlockMetaJson {

    private BlockMetaJson() {}

    /** The JSON object, in UTF-8. */
    public static byte[] write(BlockMeta meta) {
        return toJsonNode(meta).toString().getBytes(StandardCharsets.UTF_8);
    }

    /** The JSON object, for documents that hold several. */
    public static ObjectNode toJsonNode(BlockMeta meta) {
        ObjectNode node = JsonNodeFactory.instance.objectNode();
        node.put("format", meta.format());
        node.put("blockID", meta.blockId().toString());
        node.put("tenantID", meta.tenantId());
        node.put("startTime", DateTimeFormatter.ISO_INSTANT.format(meta.startTime()));
        node.put("endTime", DateTimeFormatter.ISO_INSTANT.format(meta.endTime()));
        node.put("totalObjects", meta.totalObjects());
        if (meta.size() != 0) {
            node.put("size", meta.size());
        }
        node.put("compactionLevel", meta.compactionLevel());
        node.put("indexPageSize", 0);
        node.put("totalRecords", meta.totalRecords());
        node.put("bloomShards", meta.bloomShards());
        node.put("footerSize", meta.footerSize());
        if (!meta.dedicatedColumns().isEmpty()) {
            node.set("dedicatedColumns", DedicatedColumns.toJsonNode(meta.dedicatedColumns()));
        }
        if (meta.replicationFactor() != 0) {
            node.put("replicationFactor", meta.replicationFactor());
        }
        if (!meta.bloomChecksums().isEmpty()) {
            ArrayNode checksums = node.putArray("bloomChecksums");
            meta.bloomChecksums().forEach(checksums::add);
        }
        if (meta.latestStartNanos() != 0) {
            node.put("latestStartNanos", meta.latestStartNanos());
        }
        if (!meta.hashRange().equals(HashRange.ALL)) {
            node.put("hashRange", meta.hashRange().toText());
        }
        if (!meta.retentionApplied().isEmpty()) {
            node.put("retentionApplied", meta.retentionApplied());
        }
        if (meta.recordedOrigin() != BlockOrigin.UNKNOWN) {
            node.put("origin", meta.recordedOrigin().text());
        }
        if (meta.hasPossibleDuplicates()) {
            node.put("possibleDuplicates", true);
        }
        if (!meta.options().isEmpty()) {
            new TreeMap<>(meta.options()).forEach(node.putObject("options")::put);
        }
        if (!meta.replaces().isEmpty()) {
            ArrayNode replaces = node.putArray("replaces");
            meta.replaces().forEach(id -> replaces.add(id.toString()));
        }
        return node;
    }

    /**
     * Parses a {@code meta.json}.
     *
     * @param name what the bytes are, for messages; usually the object's key
     * @throws IOException naming the object, the JSON key and what was expected
     */
    public static BlockMeta read(byte[] json, String name) throws IOException {
        JsonNode node;
        try {
            node = Json.MAPPER.readTree(json);
        } catch (JsonProcessingException e) {
            throw new IOException(name + ": " + JsonProblem.of(e), e);
        }
        return fromJsonNode(node, name);
    }

    /**
     * Whether bytes are a JSON document of another kind: complete and not empty, but without the
     * keys that name a block. Damage to a meta does not produce that.
     */
    public static boolean isOtherDocument(byte[] json) {
        try {
            JsonNode node = Json.MAPPER.readTree(json);
            return !node.isEmpty() && !node.has("blockID") && !node.has("tenantID");
        } catch (IOException notJson) {
            return false;
        }
    }

    /**
     * Reads a parsed {@code meta.json}.
     *
     * @throws IOException as {@link #read}
     */
    public static BlockMeta fromJsonNode(JsonNode node, String name) throws IOException {
        if (!node.isObject()) {
            throw new IOException(name + " is not a JSON object");
        }
        try {
            return meta(node);
        } catch (IllegalArgumentException e) {
            throw new IOException(name + ": " + e.getMessage(), e);
        }
    }

    private static BlockMeta meta(JsonNode node) {
        return new BlockMeta(
                format(node),
                blockId(node),
                text(node, "tenantID"),
                time(node, "startTime"),
                time(node, "endTime"),
                number(node, "totalObjects", Long.MAX_VALUE),
                number(node, "size", Long.MAX_VALUE),
                (int) number(node, "compactionLevel", Integer.MAX_VALUE),
                (int) number(node, "totalRecords", Integer.MAX_VALUE),
                (int) number(node, "bloomShards", Integer.MAX_VALUE),
                (int) number(node, "footerSize", Integer.MAX_VALUE),
                DedicatedColumns.fromJsonNode(node.path("dedicatedColumns")),
                (int) number(node, "replicationFactor", Integer.MAX_VALUE),
                replaces(node.path("replaces")),
                node.path("bloomChecksums").valueStream().map(JsonNode::asInt).toList(),
                number(node, "latestStartNanos", Long.MAX_VALUE),
                HashRange.ofText(node.path("hashRange").asText()),
                node.path("retentionApplied").asText(""),
                BlockOrigin.ofText(node.path("origin").asText()),
                node.path("possibleDuplicates").asBoolean(),
                node.path("options")
                        .propertyStream()
                        .collect(Collectors.toMap(Map.Entry::getKey, e -> e.getValue().asText())));
    }

    private static String format(JsonNode node) {
        String format = text(node, "format");
        if (BlockVersion.ofFormat(format) == null && !format.contains("preview")) {
            throw new IllegalArgumentException(
                    "format \""
                            + format
                            + "\" is not supported: expected vParquet3, vParquet4 or vParquet5");
        }
        return format;
    }

    private static UUID blockId(JsonNode node) {
        return blockId("blockID", text(node, "blockID"));
    }

    private static UUID blockId(String key, String text) {
        try {
            UUID id = UUID.fromString(text);
            if (id.toString().equals(text.toLowerCase(Locale.ROOT))) {
                return id;
            }
        } catch (IllegalArgumentException e) {
            // told below, with the key
        }
        throw new IllegalArgumentException(key + " must be a UUID of 36 characters: got " + text);
    }

    private static List<UUID> replaces(JsonNode array) {
        if (!array.isArray() && !array.isMissingNode() && !array.isNull()) {
            throw new IllegalArgumentException("replaces must be a list of block ids: got " + array);
        }
        List<UUID> ids = new ArrayList<>(array.size());
        for (JsonNode id : array) {
            ids.add(blockId("replaces", id.asText()));
        }
        return ids;
    }

    private static String text(JsonNode node, String key) {
        JsonNode value = node.path(key);
        if (!value.isTextual() || value.textValue().isEmpty()) {
            throw new IllegalArgumentException(key + " must be a non-empty string: got " + value);
        }
        return value.textValue();
    }

    private static Instant time(JsonNode node, String key) {
        JsonNode value = node.path(key);
        if (value.isMissingNode() || value.isNull()) {
            return BlockMeta.ZERO_TIME;
        }
        try {
            return OffsetDateTime.parse(value.asText()).toInstant();
        } catch (DateTimeException e) {
            throw new IllegalArgumentException(
                    key + " must be an RFC 3339 time such as 2026-01-02T15:04:05Z: got " + value, e);
        }
    }

    private static long number(JsonNode node, String key, long max) {
        JsonNode value = node.path(key);
        if (value.isMissingNode() || value.isNull()) {
            return 0;
        }
        if (!value.isIntegralNumber()
                || !value.canConvertToLong()
                || value.longValue() < 0
                || value.longValue() > max) {
            throw new IllegalArgumentException(
                    key + " must be a whole number from 0 to " + max + ": got " + value);
        }
        return value.longValue();
    }
}
