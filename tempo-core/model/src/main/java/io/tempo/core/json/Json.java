package io.tempo.core.json;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;

import java.util.Map;

/**
 * Shared instances of Jackson. They are thread-safe, and must not be reconfigured. A parser that
 * needs other limits has its own factory.
 */
public final class Json {

    /** The factory for streaming parsers and generators. */
    public static final JsonFactory FACTORY = new JsonFactory();

    /** The mapper for JSON trees. */
    public static final JsonMapper MAPPER = new JsonMapper();

    private Json() {}

    /**
     * Looks up a field like {@link JsonNode#path(String)}, but ignores case, which Go clients rely
     * on.
     */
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
