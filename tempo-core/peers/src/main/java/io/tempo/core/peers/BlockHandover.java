package io.tempo.core.peers;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;

import io.tempo.core.json.Json;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.NoSuchObjectException;
import io.tempo.core.storage.ObjectStore;

import java.io.IOException;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/**
 * The blocks of a member that other members may not have listed yet. When the member is gone, they
 * add these to their block lists instead of listing all tenants. It is stored as {@code
 * @peers/blocks/<id>.json}: {@code {"complete": true, "blocks": {"<block id>": "<tenant>", …}}}.
 * Without a complete one the others poll, so it can be deleted at any time.
 *
 * @param complete whether the member has left or was taken over, so that no block will follow
 */
public record BlockHandover(Map<UUID, TenantId> blocks, boolean complete) {
    /** The folder of these objects. */
    public static final String FOLDER = PeerLifecycle.FOLDER + "blocks/";

    public BlockHandover {
        blocks = Collections.unmodifiableMap(new LinkedHashMap<>(blocks));
    }

    /** The key of a member's object. */
    public static String key(UUID incarnation) {
        return FOLDER + incarnation + ".json";
    }

    /** Whether a key is that of a member's object, and not another program's. */
    public static boolean isKey(String key) {
        return key.matches(FOLDER + ObjectStore.UUID_REGEX + "\\.json");
    }

    /** Reads a member's object; empty if it is absent or damaged. */
    public static Optional<BlockHandover> read(ObjectStore store, UUID incarnation)
            throws IOException {
        try {
            return parse(store.get(key(incarnation)));
        } catch (NoSuchObjectException none) {
            return Optional.empty();
        }
    }

    private static Optional<BlockHandover> parse(byte[] content) {
        try {
            JsonNode json = Json.MAPPER.readTree(content);
            Map<UUID, TenantId> blocks = new LinkedHashMap<>();
            for (Map.Entry<String, JsonNode> block : json.required("blocks").properties()) {
                blocks.put(
                        UUID.fromString(block.getKey()), new TenantId(block.getValue().asText()));
            }
            return Optional.of(new BlockHandover(blocks, json.path("complete").asBoolean()));
        } catch (IOException | IllegalArgumentException damaged) {
            return Optional.empty();
        }
    }

    /** Replaces a member's object. */
    public void write(ObjectStore store, UUID incarnation) throws IOException {
        ObjectNode json = Json.MAPPER.createObjectNode().put("complete", complete);
        ObjectNode ids = json.putObject("blocks");
        blocks.forEach((block, tenant) -> ids.put(block.toString(), tenant.value()));
        store.put(key(incarnation), Json.MAPPER.writeValueAsBytes(json));
    }
}
