package io.tempo.backend.redaction;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;

import io.tempo.backend.job.RedactionSelector;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.UUID;

/** Converts a {@link Redaction} to and from JSON, for the shared state and for API responses. */
final class RedactionJson {

    private RedactionJson() {}

    /** The fields that the API shows. */
    static ObjectNode view(Redaction redaction) {
        return common(redaction).put("state", redaction.state().name().toLowerCase(Locale.ROOT));
    }

    /** Returns a redaction in the form that is stored in the shared state. */
    static ObjectNode write(Redaction redaction) {
        ObjectNode node = common(redaction).put("tenant", redaction.tenant().value());
        put(node, "rewritten", redaction.rewritten());
        flag(node, "searched", redaction.search() != Redaction.Search.OPEN);
        flag(node, "searchIncomplete", redaction.search() == Redaction.Search.INCOMPLETE);
        put(node, "searchedUntil", redaction.searchedUntil());
        flag(node, "erased", redaction.erased());
        if (!redaction.lists().isEmpty()) {
            ArrayNode lists = node.putArray("lists");
            redaction.lists().forEach(list -> lists.add(list.toString()));
        }
        return node;
    }

    private static ObjectNode common(Redaction redaction) {
        ObjectNode node =
                JsonNodeFactory.instance
                        .objectNode()
                        .put("id", redaction.id().toString())
                        .put("what", redaction.what())
                        .put("dryRun", redaction.dryRun());
        if (redaction.traces() != null) {
            node.setAll(write(redaction.traces()));
        }
        put(node, "requested", redaction.requested());
        put(node, "hidden", redaction.hidden());
        put(node, "done", redaction.done());
        put(node, "problem", redaction.problem());
        put(node, "waitingFor", redaction.waitingFor());
        put(node, "warning", redaction.warning());
        return node.put("found", redaction.found());
    }

    static ObjectNode write(RedactionSelector traces) {
        ObjectNode node = JsonNodeFactory.instance.objectNode();
        if (traces.query() != null) {
            node.put("query", traces.query());
        } else {
            ArrayNode ids = node.putArray("traceIds");
            traces.traceIds().forEach(id -> ids.add(id.toHex()));
        }
        put(node, "start", traces.from());
        put(node, "end", traces.to());
        flag(node, "keepLaterSpans", traces.keepLaterSpans());
        return node;
    }

    private static void put(ObjectNode node, String key, Object value) {
        if (value != null) {
            node.put(key, value.toString());
        }
    }

    private static void flag(ObjectNode node, String key, boolean value) {
        if (value) {
            node.put(key, true);
        }
    }

    /**
     * Reads the stored form.
     *
     * @throws IllegalArgumentException or {@link java.time.DateTimeException}, if it is malformed
     */
    static Redaction read(JsonNode node) {
        List<UUID> lists = new ArrayList<>();
        node.path("lists").forEach(list -> lists.add(UUID.fromString(list.asText())));
        Redaction.Search search = Redaction.Search.OPEN;
        if (node.path("searched").asBoolean()) {
            boolean incomplete = node.path("searchIncomplete").asBoolean();
            search = incomplete ? Redaction.Search.INCOMPLETE : Redaction.Search.COMPLETE;
        }
        return new Redaction(
                UUID.fromString(node.path("id").asText()),
                new TenantId(node.path("tenant").asText()),
                node.path("what").asText(),
                node.has("query") || node.has("traceIds") ? readSelector(node) : null,
                node.path("dryRun").asBoolean(),
                time(node, "requested"),
                time(node, "rewritten"),
                time(node, "hidden"),
                time(node, "done"),
                node.path("found").asLong(),
                search,
                time(node, "searchedUntil"),
                lists,
                node.path("erased").asBoolean(),
                node.path("problem").textValue(),
                node.path("waitingFor").textValue(),
                node.path("warning").textValue());
    }

    /** Reads a selector; throws as {@link #read}. */
    static RedactionSelector readSelector(JsonNode node) {
        List<TraceId> ids = new ArrayList<>();
        node.path("traceIds").forEach(id -> ids.add(TraceId.fromHex(id.asText())));
        return new RedactionSelector(
                ids,
                node.path("query").textValue(),
                time(node, "start"),
                time(node, "end"),
                node.path("keepLaterSpans").asBoolean());
    }

    private static Instant time(JsonNode node, String key) {
        return node.has(key) ? Instant.parse(node.get(key).asText()) : null;
    }
}
