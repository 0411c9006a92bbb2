package io.tempo.core.columns;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tempo.core.regex.RequiredText;

import java.util.OptionalDouble;

/**
 * A cheap test for wanted values; see {@link TraceTable#tracesWith}.
 *
 * @param text what a wanted text contains
 * @param maxBytes of a wanted text
 * @param number a wanted integer or float; empty if no number is wanted
 */
public record ValuePrefilter(RequiredText text, int maxBytes, OptionalDouble number) {

    /** For texts of any length. */
    public ValuePrefilter(RequiredText text, OptionalDouble number) {
        this(text, Integer.MAX_VALUE, number);
    }

    /** For one text, which is not empty. */
    public static ValuePrefilter equalTo(String text) {
        return new ValuePrefilter(
                RequiredText.literal(text), text.getBytes(UTF_8).length, OptionalDouble.empty());
    }

    /** Whether it is for one text. */
    public boolean isExact() {
        return maxBytes < Integer.MAX_VALUE;
    }

    /** Whether one of some strings may be wanted. */
    public boolean mayMatch(ByteStrings strings, int id) {
        return strings.length(id) <= maxBytes
                && text.mayMatch(strings.bytes(), strings.offset(id), strings.offset(id + 1));
    }
}
