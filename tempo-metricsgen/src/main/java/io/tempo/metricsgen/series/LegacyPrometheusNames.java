package io.tempo.metricsgen.series;

/**
 * Names that every version of Prometheus accepts on a scrape page: {@code [a-zA-Z_][a-zA-Z0-9_]*},
 * with colons in metric names. One other name makes Prometheus reject the whole page.
 */
public final class LegacyPrometheusNames {

    private LegacyPrometheusNames() {}

    /** A label name, with an underscore for each invalid character and before a leading digit. */
    public static String label(String name) {
        return replace(name, false);
    }

    /** Sanitizes a metric name like {@link #label}, but keeps colons. */
    public static String metric(String name) {
        return replace(name, true);
    }

    private static String replace(String name, boolean colons) {
        StringBuilder valid = new StringBuilder(name.length() + 1);
        if (!name.isEmpty() && isDigit(name.charAt(0))) {
            valid.append('_');
        }
        name.codePoints()
                .forEach(c -> valid.append(isValid(c) || (colons && c == ':') ? (char) c : '_'));
        return valid.toString();
    }

    /** Whether a label name may contain this character, or this byte of UTF-8. */
    public static boolean isValid(int c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || isDigit(c) || c == '_';
    }

    private static boolean isDigit(int c) {
        return c >= '0' && c <= '9';
    }
}
