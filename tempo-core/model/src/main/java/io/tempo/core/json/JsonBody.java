package io.tempo.core.json;

import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.exc.MismatchedInputException;
import com.fasterxml.jackson.databind.node.MissingNode;

import java.io.IOException;

/**
 * Parses the JSON body of a request. Text after the value and repeated names are refused, since
 * ignoring either would do something other than what was asked. Thread-safe.
 */
public final class JsonBody {

    private static final ObjectReader READER =
            Json.MAPPER.reader(DeserializationFeature.FAIL_ON_READING_DUP_TREE_KEY);

    private JsonBody() {}

    /**
     * Returns the body's value, or a missing node if the body is blank. It may begin with a byte
     * order mark.
     *
     * @throws IllegalArgumentException saying what is wrong, and where
     */
    public static JsonNode parse(byte[] body) {
        try (JsonParser parser = READER.createParser(body)) {
            JsonNode value = value(parser);
            requireEnd(parser);
            return value == null ? MissingNode.getInstance() : value;
        } catch (IOException e) {
            throw new IllegalArgumentException("expected JSON in UTF-8", e);
        }
    }

    private static JsonNode value(JsonParser parser) throws IOException {
        try {
            return READER.readTree(parser);
        } catch (MismatchedInputException repeated) {
            // A tree takes values of any type, so nothing else can be a mismatch.
            String name = JsonProblem.quoted(parser.currentName());
            throw invalid("expected " + name + " only once", parser.currentTokenLocation());
        } catch (JsonProcessingException e) {
            throw new IllegalArgumentException(JsonProblem.of(e, parser).toString(), e);
        }
    }

    private static void requireEnd(JsonParser parser) throws IOException {
        JsonLocation end = parser.currentLocation();
        try {
            if (parser.nextToken() == null) {
                return;
            }
        } catch (JsonProcessingException notEvenJson) {
            // The cause is the same: usually a brace that closes the object too early.
        }
        throw invalid("expected one value and nothing after it", end);
    }

    private static IllegalArgumentException invalid(String what, JsonLocation where) {
        return new IllegalArgumentException(
                new JsonProblem("not valid JSON: " + what, where.getLineNr(), where.getColumnNr())
                        .toString());
    }
}
