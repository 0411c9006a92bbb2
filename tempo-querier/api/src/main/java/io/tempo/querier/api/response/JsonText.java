package io.tempo.querier.api.response;

import java.math.BigDecimal;
import java.util.HexFormat;

/** Writes the scalars of JSON answers. Stateless. */
final class JsonText {

    /** Below this, whole numbers are written as such. */
    private static final double MAX_EXACT = 1L << 53;

    private JsonText() {}

    /** Shortest decimal that reads back the same; with an exponent below 1e-6 and from 1e21. */
    static void number(StringBuilder out, double d) {
        if (!Double.isFinite(d)) {
            out.append('"').append(d).append('"');
        } else if (d == 0) {
            out.append(1 / d < 0 ? "-0" : "0");
        } else if (Math.rint(d) == d && Math.abs(d) < MAX_EXACT) {
            out.append((long) d);
        } else if (Math.abs(d) >= 1e-3 && Math.abs(d) < 1e7) {
            out.append(d); // Java writes these without an exponent
        } else {
            BigDecimal decimal = new BigDecimal(Double.toString(d)).stripTrailingZeros();
            boolean isPlain = Math.abs(d) >= 1e-6 && Math.abs(d) < 1e21;
            out.append(isPlain ? decimal.toPlainString() : decimal.toString().replace('E', 'e'));
        }
    }

    /** Writes the comma before an element or a field, unless it is the first. */
    static StringBuilder next(StringBuilder out) {
        // Text that was already sent ended with an element.
        char last = out.isEmpty() ? '}' : out.charAt(out.length() - 1);
        return last == '{' || last == '[' ? out : out.append(',');
    }

    static void text(StringBuilder out, String s) {
        out.append('"');
        int plain = plain(s);
        out.append(s.substring(0, plain)); // copied at once, unlike a range of s
        for (int i = plain; i < s.length(); i++) {
            char c = s.charAt(i);
            switch (c) {
                case '"' -> out.append("\\\"");
                case '\\' -> out.append("\\\\");
                case '\n' -> out.append("\\n");
                case '\r' -> out.append("\\r");
                case '\t' -> out.append("\\t");
                case '<', '>', '&', '\u2028', '\u2029' -> escape(out, c);
                default -> {
                    if (c < 0x20 || unpaired(s, i)) {
                        escape(out, c < 0x20 ? c : '\uFFFD');
                    } else {
                        out.append(c);
                    }
                }
            }
        }
        out.append('"');
    }

    /** How many characters at the beginning stand for themselves. */
    private static int plain(String s) {
        for (int i = 0; i < s.length(); i++) {
            char c = s.charAt(i);
            if (c < 0x20 || c > 0x7e || c == '"' || c == '\\' || c == '<' || c == '>' || c == '&') {
                return i;
            }
        }
        return s.length();
    }

    /** Half a surrogate pair cannot be written as UTF-8. */
    private static boolean unpaired(String s, int i) {
        char c = s.charAt(i);
        if (Character.isHighSurrogate(c)) {
            return i + 1 == s.length() || !Character.isLowSurrogate(s.charAt(i + 1));
        }
        return Character.isLowSurrogate(c)
                && (i == 0 || !Character.isHighSurrogate(s.charAt(i - 1)));
    }

    private static void escape(StringBuilder out, char c) {
        out.append("\\u").append(HexFormat.of().toHexDigits(c));
    }
}
