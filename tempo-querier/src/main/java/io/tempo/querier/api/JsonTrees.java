package io.tempo.querier.api;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.protobuf.Message;

/** Answers as JSON trees, which can be changed before they are sent. */
final class JsonTrees {

    private static final JsonMapper JSON = new JsonMapper();

    private JsonTrees() {}

    static ObjectNode of(Record answer) {
        return JSON.valueToTree(answer);
    }

    static ObjectNode of(Message answer) {
        try {
            return JSON.readValue(ProtoJson.print(answer), ObjectNode.class);
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("JSON that was just printed is malformed", e);
        }
    }
}
