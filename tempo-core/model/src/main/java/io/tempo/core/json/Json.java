package io.tempo.core.json;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;

import java.util.Map;

/**
 * Shared instances of Jackson. Thread-safe; nobody may change the settings. A parser that needs
 * other limits has a factory of its own.
 */
public final class Json {

    /** For streaming parsers and generators. */
    public static final JsonFactory FACTORY = new JsonFactory();

    /** For trees. */
    public static final JsonMapper MAPPER = new JsonMapper();

    private Json() {}

    /** As {@link JsonNode#path(String)}, but ignores case as Go does, on which its clients rely. */
    public static JsonNode pathIgnoringCase(JsonNode object, String key) {
        if (!object.has(key)) {
            for (Map.Entry<String, JsonNode> field : object.properties()) {
                if (field.getKey().equalsIgnoreCase(key)) {
                    return field.getValue();
                }
            }
        }
        return object.path(key);
    }
}
