package io.tempo.querier.api.response;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.Message;

import io.tempo.core.json.Json;

/** Converts responses to JSON trees, so that callers can change them before they are sent. */
public final class JsonTrees {

    private JsonTrees() {}

    public static ObjectNode of(Record answer) {
        return Json.MAPPER.valueToTree(answer);
    }

    public static ObjectNode of(Message answer) {
        try {
            return Json.MAPPER.readValue(ProtoJson.print(answer), ObjectNode.class);
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("JSON that was just printed is malformed", e);
        }
    }
}
