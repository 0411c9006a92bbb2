package io.tempo.distributor.format;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.util.JsonParserDelegate;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.common.base.Ascii;
import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;

import io.grpc.Status;
import io.opentelemetry.proto.common.v1.AnyValue;
import io.tempo.core.json.JsonProblem;
import io.tempo.core.server.RequestException;

import java.io.IOException;
import java.io.InputStream;

/**
 * Reads JSON as a stream of tokens down to the spans, and each span as a tree whose fields are read
 * with type checks. A field that is null counts as absent, and one of a wrong type makes its span
 * {@linkplain #invalid invalid}. Not thread-safe.
 */
final class JsonFieldReader extends FieldReader {

    /** Deep enough for the nested attribute values of OTLP. */
    private static final int MAX_NESTING = 160;

    private static final ObjectMapper MAPPER =
            new ObjectMapper(
                    JsonFactory.builder()
                            // Jackson then decodes with a Reader, which replaces invalid bytes.
                            .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
                            .streamReadConstraints(
                                    StreamReadConstraints.builder()
                                            .maxNestingDepth(MAX_NESTING)
                                            .maxStringLength(Integer.MAX_VALUE)
                                            .build())
                            .build());

    private static final class TooManyFields extends IOException {
        private static final long serialVersionUID = 1L;
    }

    private final JsonParser parser;
    private final JsonParser counting;

    /** Where the tree that was read last begins; null while tokens are read. */
    private JsonLocation treeStart;

    /**
     * @param bytes UTF-8, or UTF-16 with a byte order mark
     */
    JsonFieldReader(String format, InputStream bytes) throws IOException {
        super(format);
        parser = MAPPER.createParser(bytes);
        counting =
                new JsonParserDelegate(parser) {
                    @Override
                    public JsonToken nextToken() throws IOException {
                        if (!countField()) {
                            throw new TooManyFields();
                        }
                        return super.nextToken();
                    }
                };
    }

    JsonParser parser() {
        return parser;
    }

    @Override
    String place() {
        JsonLocation at = treeStart == null ? parser.currentTokenLocation() : treeStart;
        return place(at.getLineNr(), Math.max(1, at.getColumnNr()));
    }

    private static String place(int line, int column) {
        return "line " + line + ", column " + column;
    }

    /** The refusal of text that is not JSON. */
    RequestException malformed(JsonProcessingException e) {
        JsonProblem problem = JsonProblem.of(e, parser);
        return malformed(place(problem.line(), problem.column()), problem.what());
    }

    /** The refusal of binary data, which Jackson takes for UTF-32 if it begins with zeros. */
    static RequestException notText(String format) {
        return new RequestException(
                Status.Code.INVALID_ARGUMENT, "malformed " + format + ": not UTF-8 text");
    }

    /** Moves to the next token and returns it; null at the end of the text. */
    JsonToken next() throws IOException {
        treeStart = null;
        return parser.nextToken();
    }

    /** Checks the current token. */
    void expect(JsonToken token, String description) throws RequestException {
        if (parser.currentToken() != token) {
            throw malformed("expected " + description);
        }
    }

    /** Reads the object that begins at the current token. */
    JsonNode tree(String description) throws IOException, RequestException {
        expect(JsonToken.START_OBJECT, description);
        treeStart = beginTree();
        return value();
    }

    /** Begins a span at the current token, whose place is returned. */
    JsonLocation beginTree() {
        beginSpan();
        return parser.currentTokenLocation();
    }

    /** Makes errors point to the start of a span that was read field by field. */
    void endTree(JsonLocation start) {
        treeStart = start;
    }

    /** Reads the value that begins at the current token, as a part of the current span. */
    JsonNode value() throws IOException, RequestException {
        try {
            return MAPPER.readTree(counting);
        } catch (TooManyFields e) {
            throw tooManyFields();
        }
    }

    static boolean isAbsent(JsonNode value) {
        return value.isMissingNode() || value.isNull();
    }

    /** A value as an attribute of the nearest type; a list or object as its JSON text. */
    static AnyValue attribute(JsonNode value) {
        if (value.isBoolean()) {
            return Tags.value(value.booleanValue());
        }
        if (value.isNumber()) {
            return value.canConvertToExactIntegral() && value.canConvertToLong()
                    ? Tags.value(value.longValue())
                    : Tags.value(value.doubleValue());
        }
        return Tags.value(asText(value));
    }

    /** Any value as text; a list or object as its JSON. */
    static String asText(JsonNode value) {
        return value.isContainerNode() ? value.toString() : value.asText("");
    }

    /** A string, number or boolean as text; "" if it is absent. */
    String text(JsonNode object, String name) {
        JsonNode value = object.path(name);
        if (value.isContainerNode()) {
            unexpected(name, "a string", value);
        }
        return isAbsent(value) ? "" : value.asText();
    }

    /** A number, without its fraction, or a string of one; 0 if it is absent. */
    long number(JsonNode object, String name) {
        JsonNode value = object.path(name);
        if (isAbsent(value) || value.canConvertToLong()) {
            return value.asLong();
        }
        Long parsed = value.isTextual() ? Longs.tryParse(value.textValue()) : null;
        if (parsed == null) {
            unexpected(name, "a whole number", value);
            return 0;
        }
        return parsed;
    }

    /** An id of up to this many bytes in hex; empty if it is absent. */
    ByteString id(JsonNode object, String name, int bytes) {
        ByteString id = OtlpIds.fromHex(text(object, name), bytes);
        if (id == null) {
            unexpected(name, "up to " + 2 * bytes + " hex digits", object.path(name));
            return ByteString.EMPTY;
        }
        return id;
    }

    /** An object; a node without fields if it is absent. */
    JsonNode object(JsonNode object, String name) {
        JsonNode value = object.path(name);
        if (!isAbsent(value) && !value.isObject()) {
            unexpected(name, "an object", value);
        }
        return value;
    }

    /** A list of objects; empty if it is absent. */
    Iterable<JsonNode> objects(JsonNode object, String name) {
        JsonNode list = object.path(name);
        if (!isAbsent(list) && !list.isArray()) {
            unexpected(name, "a list", list);
        }
        for (JsonNode element : list) {
            if (!element.isObject()) {
                unexpected(name, "objects in the list", element);
            }
        }
        return list;
    }

    private void unexpected(String name, String expected, JsonNode found) {
        invalid(
                "%s: expected %s, got %s"
                        .formatted(name, expected, Ascii.truncate(found.toString(), 50, "…")));
    }
}
