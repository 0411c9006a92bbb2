package io.tempo.core.config.schema;

import com.google.common.base.Ascii;
import com.google.common.math.LongMath;

import java.math.BigDecimal;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Parses and formats data sizes such as {@code 50GiB}, {@code 1.5 TB}, {@code 200G}, or a number of
 * bytes.
 */
final class DataSize {

    private static final Pattern FORM =
            Pattern.compile("([0-9]{1,18}(?:\\.[0-9]{1,6})?) ?([kmgtp]?)(i?)b?");

    private static final Map<String, Integer> POWERS =
            Map.of("", 0, "k", 1, "m", 2, "g", 3, "t", 4, "p", 5);

    private DataSize() {}

    /**
     * Returns the size in bytes.
     *
     * @throws IllegalArgumentException with the reason
     */
    static long parse(String text) {
        Matcher size = FORM.matcher(text.toLowerCase(Locale.ROOT));
        if (!size.matches() || (size.group(2).isEmpty() && !size.group(3).isEmpty())) {
            throw new IllegalArgumentException("'" + text + "' is not a size");
        }
        BigDecimal unit = BigDecimal.valueOf(size.group(3).isEmpty() ? 1000 : 1024);
        BigDecimal bytes =
                new BigDecimal(size.group(1)).multiply(unit.pow(POWERS.get(size.group(2))));
        if (bytes.compareTo(BigDecimal.valueOf(Long.MAX_VALUE)) > 0) {
            throw new IllegalArgumentException("'" + text + "' is too large");
        }
        return bytes.longValue();
    }

    /**
     * Parses a sum of binary units, such as {@code 63KiB1023B}.
     *
     * @throws IllegalArgumentException with the reason
     */
    static long parseBinary(String text) {
        if (!text.matches("([0-9]{1,15}([KMGTP]i)?B){1,6}")) {
            throw new IllegalArgumentException(
                    "'%s' is not a size with a unit (B, KiB, MiB, GiB), such as 64KiB"
                            .formatted(Ascii.truncate(text, 64, "…")));
        }
        return Stream.of(text.split("(?<=B)"))
                .mapToLong(DataSize::parse)
                .reduce(0, LongMath::saturatedAdd);
    }

    /** Writes a number of bytes as {@link #parseBinary} reads it. */
    static String formatBinary(long bytes) {
        StringBuilder text = new StringBuilder();
        long rest = bytes;
        for (int power = 5; power > 0; power--) {
            if (rest >> (10 * power) > 0) {
                text.append(rest >> (10 * power)).append(" KMGTP".charAt(power)).append("iB");
                rest %= 1L << (10 * power);
            }
        }
        return rest > 0 || text.isEmpty() ? text + (rest + "B") : text.toString();
    }
}
