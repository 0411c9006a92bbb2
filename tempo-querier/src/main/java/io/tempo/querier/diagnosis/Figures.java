package io.tempo.querier.diagnosis;

import java.math.BigDecimal;
import java.math.MathContext;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.function.ToDoubleFunction;

/** Quantiles, and numbers as answers show them. */
public final class Figures {

    private static final double NANOS_PER_MILLI = 1e6;

    private Figures() {}

    /** The quantile of a figure among all requests that some traces stand for; 0 of none. */
    public static double quantile(
            Collection<WeightedTrace> traces, ToDoubleFunction<WeightedTrace> figure, double q) {
        return quantile(traces, WeightedTrace::weight, figure, q);
    }

    /** The quantile of a figure among things that have weights; 0 of none. */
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

    /** The lower of two; 0 of no values. */
    public static double median(double[] values) {
        double[] sorted = values.clone();
        Arrays.sort(sorted);
        return sorted.length == 0 ? 0 : sorted[(sorted.length - 1) / 2];
    }

    public static double mean(double[] values) {
        return Arrays.stream(values).average().orElse(0);
    }

    /** Whether the larger of two figures is at least a factor times the smaller. */
    public static boolean differ(double a, double b, double factor) {
        return a != b && Math.max(a, b) >= factor * Math.min(a, b);
    }

    /** The difference of two figures as a share of the larger. */
    public static double gap(double a, double b) {
        return a == b ? 0 : Math.abs(a - b) / Math.max(a, b);
    }

    public static double millis(long nanos) {
        return nanos / NANOS_PER_MILLI;
    }

    static long unixMillis(long nanos) {
        return Long.divideUnsigned(nanos, 1_000_000);
    }

    /** Four significant digits, for JSON. */
    public static double rounded(double value) {
        return new BigDecimal(value).round(new MathContext(4)).doubleValue();
    }

    /** Two significant digits, or all that are before the point. */
    public static String number(double value) {
        return Math.abs(value) >= 10
                ? Long.toString(Math.round(value))
                : new BigDecimal(value)
                        .round(new MathContext(2))
                        .stripTrailingZeros()
                        .toPlainString();
    }

    /** Such as "40 ms" or "12 s". */
    public static String duration(double millis) {
        return Math.abs(millis) >= 10_000 ? number(millis / 1000) + " s" : number(millis) + " ms";
    }

    public static String signedDuration(double millis) {
        return (millis < 0 ? "−" : "+") + duration(Math.abs(millis));
    }

    /** Such as "1.5 → 12". */
    public static String change(double before, double after) {
        return number(before) + " → " + number(after);
    }

    /** Never 100% for less than all. */
    public static String percent(double share) {
        return (share < 1 && share > 0.99 ? "99" : number(100 * share)) + "%";
    }

    /** Such as "3 traces". */
    public static String count(long count, String noun) {
        return count + " " + noun + (count == 1 ? "" : "s");
    }
}
