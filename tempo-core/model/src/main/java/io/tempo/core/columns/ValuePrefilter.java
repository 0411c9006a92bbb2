package io.tempo.core.columns;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tempo.core.regex.RequiredText;

import java.util.OptionalDouble;

/**
 * A cheap test that rules out attribute values that cannot match; see {@link
 * TraceTable#tracesWith}.
 *
 * @param text the text that a matching value must contain
 * @param maxBytes the maximum length of a matching text
 * @param number a wanted integer or float; empty if no number is wanted
 */
public record ValuePrefilter(RequiredText text, int maxBytes, OptionalDouble number) {

    /** Creates a prefilter for texts of any length. */
    public ValuePrefilter(RequiredText text, OptionalDouble number) {
        this(text, Integer.MAX_VALUE, number);
    }

    /** Creates a prefilter for exactly one non-empty text. */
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
