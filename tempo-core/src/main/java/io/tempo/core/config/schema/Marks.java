package io.tempo.core.config.schema;

import java.util.Collection;
import java.util.List;

/**
 * Stands for values in a text: YAML takes a mark for letters, whatever is in the value. A mark is
 * {@code open}, two letters that are the value's number, and {@code pad} as often as needed.
 *
 * @param open a character that is nowhere else
 * @param pad another one
 */
record Marks(char open, char pad) {

    private static final char FIRST_PRIVATE = '\uE000';

    /** Letters in a row, of any script. */
    private static final char DIGIT_ZERO = '\u4E00';

    private static final int BASE = 10_000;

    /** Marks that neither a text nor the values have. */
    static Marks notIn(String text, Collection<String> values) {
        char open = unused(FIRST_PRIVATE, text, values);
        return new Marks(open, unused((char) (open + 1), text, values));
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
     * The mark of a value.
     *
     * @param length in characters, if that is enough for it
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

    /** The text with the values. */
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
