package io.tempo.core.json;

import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonStreamContext;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.core.io.JsonEOFException;
import com.fasterxml.jackson.databind.node.TextNode;

import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * What is wrong with a text that should be JSON, for whoever sent it: what there is, and what was
 * expected instead.
 *
 * @param line counted from 1; 0 if it is not known
 * @param column counted from 1; 0 if it is not known
 */
public record JsonProblem(String what, int line, int column) {

    /** The word or character that a message of Jackson's is about. */
    private static final Pattern FOUND =
            Pattern.compile(
                    "(?:token|character \\(|marker) ?'(.+?)'(?::| \\(code)", Pattern.DOTALL);

    /** In messages of Jackson's about the place of a value. */
    private static final Pattern VALUE = Pattern.compile("token '|expected a (valid )?value");

    /** Numbers that many languages print, and JSON has not. */
    private static final Set<String> NOT_FINITE = Set.of("NaN", "Infinity", "-Infinity");

    /** What a parser found. */
    public static JsonProblem of(JsonProcessingException found) {
        return of(found, found.getProcessor() instanceof JsonParser parser ? parser : null);
    }

    /** What a parser found, which need not have said where; the parser may be null. */
    public static JsonProblem of(JsonProcessingException found, JsonParser parser) {
        JsonLocation where = found.getLocation();
        if (parser != null && (where == null || where.getLineNr() < 1)) {
            where = parser.currentLocation();
        }
        return new JsonProblem(
                what(found, parser),
                where == null ? 0 : Math.max(0, where.getLineNr()),
                where == null ? 0 : Math.max(0, where.getColumnNr()));
    }

    private static String what(JsonProcessingException found, JsonParser parser) {
        return switch (found) {
            case JsonEOFException end when isText(end.getTokenBeingDecoded()) ->
                    "the text ends within a string: expected its closing quote";
            case JsonEOFException end -> "the text ends early: expected " + expected(parser);
            case StreamConstraintsException beyond -> limits(parser);
            default -> "not valid JSON: " + syntax(found.getOriginalMessage(), parser);
        };
    }

    /**
     * What was expected and what there is. A parser tells the latter only in its message; where
     * that is worded otherwise, it is left out.
     */
    private static String syntax(String message, JsonParser parser) {
        if (message.startsWith("Illegal unquoted character")) {
            return "expected line breaks, tabs and the like within a string to be escaped, as \\n";
        }
        if (message.startsWith("Unrecognized character escape")) {
            return "expected a backslash within a string to be doubled, as \\\\";
        }
        if (message.startsWith("Invalid UTF-8")) {
            return "expected text in UTF-8, got another encoding";
        }
        Matcher found = FOUND.matcher(message);
        String got = found.find() ? shortened(found.group(1)) : "";
        if (got.isEmpty()) {
            return "expected " + expected(parser);
        }
        if (message.contains("numeric value")) {
            return "expected a number such as 0.5, got '" + got + "'";
        }
        JsonStreamContext within = parser == null ? null : parser.getParsingContext();
        boolean inObject = within != null && within.inObject();
        boolean value = VALUE.matcher(message).find();
        String expected = expected(parser);
        if (inObject && value) {
            expected = "the value of " + quoted(within.getCurrentName());
        } else if (within != null
                && !within.inRoot()
                && within.hasCurrentIndex()
                && got.equals(inObject ? "}" : "]")) {
            expected = "another entry after the comma";
        }
        return "expected "
                + expected
                + ", got "
                + (NOT_FINITE.contains(got) ? got + " without quotes" : "'" + got + "'");
    }

    private static boolean isText(JsonToken token) {
        return token == JsonToken.VALUE_STRING || token == JsonToken.FIELD_NAME;
    }

    private static String expected(JsonParser parser) {
        JsonStreamContext within = parser == null ? null : parser.getParsingContext();
        if (within == null || within.inRoot()) {
            return "a value";
        }
        if (within.inArray()) {
            return "a value or the end of the list";
        }
        return parser.currentToken() == JsonToken.FIELD_NAME
                ? "a colon and the value of " + quoted(within.getCurrentName())
                : "a name in quotes with its value, or the end of the object";
    }

    /** A name as JSON writes it, so that the message stays on one line. */
    static String quoted(String name) {
        return TextNode.valueOf(shortened(String.valueOf(name))).toString();
    }

    private static String shortened(String name) {
        return name.length() > 40 ? name.substring(0, 40) + "…" : name;
    }

    private static String limits(JsonParser parser) {
        StreamReadConstraints most =
                parser == null ? StreamReadConstraints.defaults() : parser.streamReadConstraints();
        return ("the JSON exceeds a limit: expected at most %d levels, names of %d characters, numbers of %d, "
                + "strings of %d")
                .formatted(
                        most.getMaxNestingDepth(),
                        most.getMaxNameLength(),
                        most.getMaxNumberLength(),
                        most.getMaxStringLength());
    }

    /** All in one line. */
    @Override
    public String toString() {
        return line == 0 ? what : what + ", at line " + line + ", column " + column;
    }
}
