package io.tempo.core.json;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.databind.json.JsonMapper;

/**
 * Jackson with its default settings. Thread-safe; nobody may change the settings. A parser that
 * needs other limits has a factory of its own.
 */
public final class Json {

    /** For streaming parsers and generators. */
    public static final JsonFactory FACTORY = new JsonFactory();

    /** For trees. */
    public static final JsonMapper MAPPER = new JsonMapper();

    private Json() {}
}
