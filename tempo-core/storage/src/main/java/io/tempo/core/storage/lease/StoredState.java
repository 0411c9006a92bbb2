package io.tempo.core.storage.lease;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;

import io.tempo.core.json.Json;
import io.tempo.core.json.JsonProblem;

import java.io.IOException;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.util.function.Consumer;

/**
 * A {@link SharedState} as it is stored: {@code {"lease": {"id": …, "holder": …, "renewed": …,
 * "renewals": …}, "state": {…}}}, without {@code lease} while it is free. Fields of later versions
 * stay.
 *
 * @param document is never changed
 */
record StoredState(ObjectNode document) {

    private static final String LEASE = "lease";
    private static final String STATE = "state";

    /** The state before the first write. */
    static final StoredState NONE = new StoredState(JsonNodeFactory.instance.objectNode());

    /**
     * Parses a stored object.
     *
     * @param key names the object in errors
     */
    static StoredState read(byte[] json, String key) throws IOException {
        String problem = "expected a JSON object whose \"state\" is an object";
        try {
            if (Json.MAPPER.readTree(json) instanceof ObjectNode document
                    && (!document.has(STATE) || document.get(STATE).isObject())) {
                return new StoredState(document);
            }
        } catch (JsonProcessingException e) {
            problem = JsonProblem.of(e).toString();
        }
        throw new IOException(
                key + " is damaged: " + problem + ". Repair it, or delete it to reset the state");
    }

    byte[] bytes() {
        try {
            return Json.MAPPER.writeValueAsBytes(document);
        } catch (JsonProcessingException e) {
            throw new IllegalStateException(e);
        }
    }

    /** The holder and its last renewal; changes with each renewal. Missing if the lease is free. */
    JsonNode lease() {
        return document.path(LEASE);
    }

    boolean isHeld() {
        return !leaseId().isEmpty();
    }

    /** Changes with each acquisition; "" while it is free. */
    String leaseId() {
        return lease().path("id").asText("");
    }

    /** The holder's name, for messages. */
    String holder() {
        return lease().path("holder").asText("");
    }

    /** Returns a copy of the state. */
    ObjectNode state() {
        return document.get(STATE) instanceof ObjectNode state
                ? state.deepCopy()
                : JsonNodeFactory.instance.objectNode();
    }

    /** Returns a copy with a changed state. */
    StoredState changed(Consumer<ObjectNode> change) {
        ObjectNode state = state();
        change.accept(state);
        ObjectNode next = document.deepCopy();
        next.set(STATE, state);
        return new StoredState(next);
    }

    /**
     * Returns a copy in which the lease is acquired or renewed.
     *
     * @param renewed the time by the holder's clock, for information only
     */
    StoredState heldBy(String id, String holder, Instant renewed) {
        long renewals = lease().path("renewals").asLong();
        ObjectNode next = document.deepCopy();
        next.putObject(LEASE)
                .put("id", id)
                .put("holder", holder)
                .put("renewed", DateTimeFormatter.ISO_INSTANT.format(renewed))
                .put("renewals", renewals + 1);
        return new StoredState(next);
    }

    /** Returns a copy in which the lease is free. */
    StoredState free() {
        ObjectNode next = document.deepCopy();
        next.remove(LEASE);
        return new StoredState(next);
    }
}
