package io.tempo.core.config.schema;

import java.util.Collection;
import java.util.List;

/**
 * Placeholders for values in a text. YAML parses a mark as plain letters, whatever the value
 * contains. A mark is {@code open}, two letters that encode the value's number, and {@code pad} as
 * often as needed.
 *
 * @param open a character that occurs nowhere else
 * @param pad another such character
 */
record ValuePlaceholders(char open, char pad) {

    private static final char FIRST_PRIVATE = '\uE000';

    /** The start of a range of consecutive letters, of any script. */
    private static final char DIGIT_ZERO = '\u4E00';

    private static final int BASE = 10_000;

    /** Chooses marks that occur neither in the text nor in the values. */
    static ValuePlaceholders notIn(String text, Collection<String> values) {
        char open = unused(FIRST_PRIVATE, text, values);
        return new ValuePlaceholders(open, unused((char) (open + 1), text, values));
    }

    private static char unused(char from, String text, Collection<String> values) {
        char c = from;
        while (text.indexOf(c) >= 0 || contains(values, c)) {
            c++;
        }
        return c;
    }

    private static boolean contains(Collection<String> values, char c) {
        return values.stream().anyMatch(value -> value.indexOf(c) >= 0);
    }

    /**
     * Returns the placeholder (mark) of a value.
     *
     * @param length the wanted length in characters; the mark is longer if that is too short
     */
    String mark(int value, int length) {
        return ""
                + open
                + (char) (DIGIT_ZERO + value / BASE)
                + (char) (DIGIT_ZERO + value % BASE)
                + String.valueOf(pad).repeat(Math.max(0, length - 3));
    }

    /** Whether a text has marks. */
    boolean isIn(String text) {
        return text.indexOf(open) >= 0;
    }

    /** Replaces the marks in a text with their values. */
    String fill(String text, List<String> values) {
        if (!isIn(text)) {
            return text;
        }
        StringBuilder out = new StringBuilder();
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (c == open) {
                int high = text.charAt(++i) - DIGIT_ZERO;
                int low = text.charAt(++i) - DIGIT_ZERO;
                out.append(values.get(high * BASE + low));
            } else if (c != pad) {
                out.append(c);
            }
        }
        return out.toString();
    }
}
