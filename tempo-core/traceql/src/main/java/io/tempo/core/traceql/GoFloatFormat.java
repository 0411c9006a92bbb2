package io.tempo.core.traceql;

import java.math.BigDecimal;

/** Formats doubles as Go's {@code strconv} and {@code fmt} packages do. */
public final class GoFloatFormat {

    private GoFloatFormat() {}

    /**
     * The shortest digits that read back as the same double; in exponent form where the decimal
     * exponent is below -4 or at least 6, and else with at least one decimal: {@code 1.5}, {@code
     * 100.0}, {@code 1e+06}, {@code 1e-05}. {@code NaN}, {@code +Inf} and {@code -Inf} as such.
     */
    public static String floatText(double value) {
        return floatText(value, 6);
    }

    /**
     * Formats like {@link #floatText(double)}, but uses an exponent only from 1e21 on, like Go's
     * {@code %v}.
     */
    public static String valueText(double value) {
        return floatText(value, 21);
    }

    private static String floatText(double value, int firstExponent) {
        if (Double.isNaN(value)) {
            return "NaN";
        }
        if (Double.isInfinite(value)) {
            return value > 0 ? "+Inf" : "-Inf";
        }
        if (value == 0) {
            return Math.copySign(1, value) < 0 ? "-0.0" : "0.0";
        }
        BigDecimal decimal = new BigDecimal(Double.toString(value)).stripTrailingZeros();
        int exponent = decimal.precision() - decimal.scale() - 1;
        if (exponent >= -4 && exponent < firstExponent) {
            String plain = decimal.toPlainString();
            return plain.indexOf('.') < 0 ? plain + ".0" : plain;
        }
        String digits = decimal.unscaledValue().abs().toString();
        StringBuilder out = new StringBuilder(24);
        if (value < 0) {
            out.append('-');
        }
        out.append(digits.charAt(0));
        if (digits.length() > 1) {
            out.append('.').append(digits, 1, digits.length());
        }
        out.append(exponent < 0 ? "e-" : "e+");
        int magnitude = Math.abs(exponent);
        if (magnitude < 10) {
            out.append('0');
        }
        return out.append(magnitude).toString();
    }
}
