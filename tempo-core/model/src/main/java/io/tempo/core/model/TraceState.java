package io.tempo.core.model;

/**
 * Reads OpenTelemetry's sampling values from a W3C {@code tracestate} in UTF-8, such as {@code
 * ot=th:c;rv:d1e4b6f0a2c398}. Allocates nothing.
 *
 * @see <a
 *     href="https://opentelemetry.io/docs/specs/otel/trace/tracestate-probability-sampling/">Probability
 *     Sampling</a>
 */
public final class TraceState {

    /** Thresholds and random values are below this number, 2^56. */
    public static final double RANGE = 0x1p56;

    private static final int DIGITS = 14;

    private TraceState() {}

    /** The rejection threshold {@code th}; -1 if it is missing or invalid. */
    public static long threshold(byte[] utf8, int offset, int length) {
        return value(utf8, offset, offset + length, "th:", 1, DIGITS);
    }

    /** The explicit random value {@code rv}; -1 if it is missing or invalid. */
    public static long randomValue(byte[] utf8, int offset, int length) {
        return value(utf8, offset, offset + length, "rv:", DIGITS, DIGITS);
    }

    /**
     * Whether it has Tempo's {@code zc:1}: the span was kept besides the sample, and stands for no
     * others.
     */
    public static boolean hasZeroCount(byte[] utf8, int offset, int length) {
        return value(utf8, offset, offset + length, "zc:1", 0, 0) == 0;
    }

    /** The number of spans that one sampled span stands for. */
    public static double adjustedCount(long threshold) {
        return RANGE / (RANGE - threshold);
    }

    private static long value(
            byte[] b, int offset, int end, String key, int fewestDigits, int mostDigits) {
        for (int member = offset; member < end; member = indexOf(b, member, end, ',') + 1) {
            int from = member;
            int to = indexOf(b, member, end, ',');
            while (from < to && isBlank(b[from])) {
                from++;
            }
            while (from < to && isBlank(b[to - 1])) {
                to--;
            }
            if (startsWith(b, from, to, "ot=")) {
                for (int part = from + 3; part < to; part = indexOf(b, part, to, ';') + 1) {
                    if (startsWith(b, part, to, key)) {
                        int last = indexOf(b, part, to, ';');
                        int digits = last - part - key.length();
                        return digits < fewestDigits || digits > mostDigits
                                ? -1
                                : hex(b, last - digits, last);
                    }
                }
            }
        }
        return -1;
    }

    /** Omitted digits at the end are zeros. */
    private static long hex(byte[] b, int from, int end) {
        long value = 0;
        for (int i = 0; i < DIGITS; i++) {
            int digit = from + i < end ? Character.digit(b[from + i], 16) : 0;
            if (digit < 0) {
                return -1;
            }
            value = value << 4 | digit;
        }
        return value;
    }

    private static boolean isBlank(byte b) {
        return b == ' ' || b == '\t';
    }

    private static int indexOf(byte[] b, int from, int end, char separator) {
        int at = from;
        while (at < end && b[at] != separator) {
            at++;
        }
        return at;
    }

    private static boolean startsWith(byte[] b, int from, int end, String ascii) {
        for (int i = 0; i < ascii.length(); i++) {
            if (from + i >= end || b[from + i] != ascii.charAt(i)) {
                return false;
            }
        }
        return true;
    }
}
