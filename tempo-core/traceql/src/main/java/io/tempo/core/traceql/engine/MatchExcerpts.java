package io.tempo.core.traceql.engine;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.opentelemetry.proto.common.v1.AnyValue;
import io.tempo.core.traceql.SearchWords;

import java.util.stream.Collectors;

/** Shortens a long value in which {@code words()} matched to the part around the first match. */
final class MatchExcerpts {

    private MatchExcerpts() {}

    /**
     * Returns a value unchanged if its text has at most {@code length} characters. Otherwise
     * returns about that many as a string, with "…" where text was left out.
     */
    static AnyValue of(AnyValue value, SearchWords words, int length) {
        String text = textOf(value);
        if (text.length() <= length) {
            return value;
        }
        // Bisect for the end of the first match, so that the rules of matching stay in one place.
        int low = 0;
        int high = text.length();
        while (low < high) {
            int middle = (low + high) >>> 1;
            byte[] start = text.substring(0, withWholeNumber(text, middle)).getBytes(UTF_8);
            if (words.inText(start, 0, start.length) != 0) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        int from = Math.clamp(low - length / 2, 0, text.length() - length);
        int to = withWholeCharacter(text, from + length);
        return AnyValue.newBuilder()
                .setStringValue(
                        (from > 0 ? "…" : "")
                                + text.substring(withWholeCharacter(text, from), to)
                                + (to < text.length() ? "…" : ""))
                .build();
    }

    private static String textOf(AnyValue value) {
        return value.hasArrayValue()
                ? value.getArrayValue().getValuesList().stream()
                        .map(MatchExcerpts::textOf)
                        .collect(Collectors.joining(" "))
                : value.getStringValue();
    }

    /** A word does not match inside a longer number, but would in a number that is cut. */
    private static int withWholeNumber(String text, int end) {
        while (end < text.length() && Character.isDigit(text.charAt(end))) {
            end++;
        }
        return end;
    }

    private static int withWholeCharacter(String text, int at) {
        return at < text.length() && Character.isLowSurrogate(text.charAt(at)) ? at + 1 : at;
    }
}
