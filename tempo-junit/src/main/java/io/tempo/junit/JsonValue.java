package io.tempo.junit;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * A minimal JSON value and parser (RFC 8259), which keeps a JSON library off the user's class path.
 * Protobuf's JSON omits empty fields, so a missing value reads as empty.
 *
 * @param value a map or list of {@code JsonValue}; the text of a string, number or literal; or null
 */
record JsonValue(Object value) {

    private static final JsonValue MISSING = new JsonValue(null);

    /**
     * Parses a document.
     *
     * @throws IllegalStateException if it is malformed
     */
    static JsonValue parse(String text) {
        Parser parser = new Parser(text);
        try {
            return parser.value();
        } catch (IndexOutOfBoundsException | NumberFormatException e) {
            throw parser.malformed();
        }
    }

    JsonValue get(String field) {
        return value instanceof Map<?, ?> map && map.get(field) instanceof JsonValue json
                ? json
                : MISSING;
    }

    boolean exists() {
        return value != null;
    }

    List<JsonValue> items() {
        return value instanceof List<?> list
                ? list.stream().map(JsonValue.class::cast).toList()
                : List.of();
    }

    /** The values of an object's fields. */
    List<JsonValue> fields() {
        return value instanceof Map<?, ?> map
                ? map.values().stream().map(JsonValue.class::cast).toList()
                : List.of();
    }

    String text() {
        return value instanceof String text ? text : "";
    }

    long number() {
        return exists() ? Long.parseLong(text()) : 0;
    }

    private static final class Parser {

        private final String text;
        private int position;

        Parser(String text) {
            this.text = text;
        }

        JsonValue value() {
            if (take('{')) {
                Map<String, JsonValue> fields = new LinkedHashMap<>();
                while (!take('}')) {
                    expect(fields.isEmpty() || take(','));
                    expect(take('"'));
                    String name = string();
                    expect(take(':'));
                    fields.put(name, value());
                }
                return new JsonValue(fields);
            }
            if (take('[')) {
                List<JsonValue> items = new ArrayList<>();
                while (!take(']')) {
                    expect(items.isEmpty() || take(','));
                    items.add(value());
                }
                return new JsonValue(items);
            }
            if (take('"')) {
                return new JsonValue(string());
            }
            int start = position;
            while ("+-.0123456789Eaeflnrstu".indexOf(text.charAt(position)) >= 0) {
                position++;
            }
            expect(position > start);
            String word = text.substring(start, position);
            return word.equals("null") ? MISSING : new JsonValue(word);
        }

        /** Reads the rest of a string whose opening quote has been taken. */
        private String string() {
            StringBuilder string = new StringBuilder();
            for (char c = text.charAt(position++); c != '"'; c = text.charAt(position++)) {
                string.append(c == '\\' ? escaped() : c);
            }
            return string.toString();
        }

        private char escaped() {
            char c = text.charAt(position++);
            if (c == 'u') {
                position += 4;
                return (char) Integer.parseInt(text, position - 4, position, 16);
            }
            int control = "bfnrt".indexOf(c);
            return control < 0 ? c : "\b\f\n\r\t".charAt(control);
        }

        /** Skips white space, then takes a character if it is the next one. */
        private boolean take(char expected) {
            while (Character.isWhitespace(text.charAt(position))) {
                position++;
            }
            boolean found = text.charAt(position) == expected;
            position += found ? 1 : 0;
            return found;
        }

        private void expect(boolean condition) {
            if (!condition) {
                throw malformed();
            }
        }

        IllegalStateException malformed() {
            return new IllegalStateException(
                    "the answer is not valid JSON at character %d: %.200s"
                            .formatted(position, text));
        }
    }
}
