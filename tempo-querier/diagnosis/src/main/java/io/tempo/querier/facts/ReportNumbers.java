package io.tempo.querier.facts;

import java.math.BigDecimal;
import java.math.MathContext;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.function.ToDoubleFunction;

/** Helpers that compute quantiles and ratios, and that format numbers for reports. */
public final class ReportNumbers {

    private static final double NANOS_PER_MILLI = 1e6;

    private ReportNumbers() {}

    /** Returns the weighted {@code q}-quantile of a figure; 0 if the collection is empty. */
    public static <T> double quantile(
            Collection<T> things,
            ToDoubleFunction<T> weight,
            ToDoubleFunction<T> figure,
            double q) {
        double below = q * things.stream().mapToDouble(weight).sum();
        for (T thing : things.stream().sorted(Comparator.comparingDouble(figure)).toList()) {
            below -= weight.applyAsDouble(thing);
            if (below <= 0) {
                return figure.applyAsDouble(thing);
            }
        }
        return 0;
    }

    /** Returns the median, or the lower of the two middle values; 0 if there are no values. */
    public static double median(double[] values) {
        double[] sorted = values.clone();
        Arrays.sort(sorted);
        return sorted.length == 0 ? 0 : sorted[(sorted.length - 1) / 2];
    }

    /** Returns the arithmetic mean; 0 if there are no values. */
    public static double mean(double[] values) {
        return Arrays.stream(values).average().orElse(0);
    }

    /**
     * Returns whether two figures differ, and the larger is at least {@code factor} times the
     * smaller.
     */
    public static boolean differ(double a, double b, double factor) {
        return a != b && Math.max(a, b) >= factor * Math.min(a, b);
    }

    /** Returns the difference of two figures as a share of the larger one. */
    public static double gap(double a, double b) {
        return a == b ? 0 : Math.abs(a - b) / Math.max(a, b);
    }

    /** Converts nanoseconds to milliseconds. */
    public static double millis(long nanos) {
        return nanos / NANOS_PER_MILLI;
    }

    public static long unixMillis(long nanos) {
        return Long.divideUnsigned(nanos, 1_000_000);
    }

    /** Rounds a value to four significant digits, for JSON responses. */
    public static double rounded(double value) {
        return new BigDecimal(value).round(new MathContext(4)).doubleValue();
    }

    /** Formats a number with two significant digits, or as a whole number from 10 on. */
    public static String number(double value) {
        return Math.abs(value) >= 10
                ? Long.toString(Math.round(value))
                : new BigDecimal(value)
                        .round(new MathContext(2))
                        .stripTrailingZeros()
                        .toPlainString();
    }

    /** Formats a duration, such as "40 ms" or "12 s". */
    public static String duration(double millis) {
        return Math.abs(millis) >= 10_000 ? number(millis / 1000) + " s" : number(millis) + " ms";
    }

    /** Formats a change of duration with its sign, such as "+40 ms". */
    public static String signedDuration(double millis) {
        return (millis < 0 ? "−" : "+") + duration(Math.abs(millis));
    }

    /** Formats a change of a figure, such as "1.5 → 12". */
    public static String change(double before, double after) {
        return number(before) + " → " + number(after);
    }

    /** Formats a share from 0 to 1 as a percentage. A share below 1 is never rounded up to 100%. */
    public static String percent(double share) {
        return (share < 1 && share > 0.99 ? "99" : number(100 * share)) + "%";
    }

    /** Formats a count with its noun, such as "1 trace" or "3 traces". */
    public static String count(long count, String noun) {
        return count + " " + noun + (count == 1 ? "" : "s");
    }
}
