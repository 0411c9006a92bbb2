package io.tempo.querier.api.text;

import java.util.ArrayList;
import java.util.List;

/**
 * Builds regular expressions that match the decimal numbers in a range. They are needed because
 * some SDKs send numbers as strings, which TraceQL compares by their characters, so that "60" is
 * more than "500".
 */
final class NumericRangeRegex {

    private static final String FRACTION = "(\\.\\d+)?";
    private static final String ANY = "\\d+" + FRACTION;

    private NumericRangeRegex() {}

    /**
     * Returns a regular expression for the decimal numbers that satisfy a comparison with a limit.
     *
     * @param operator one of {@code < <= > >=}
     * @param limit digits, with or without a sign and a fraction
     */
    static String regex(String operator, String limit) {
        boolean isNegative = limit.startsWith("-");
        String[] parts = limit.substring(isNegative ? 1 : 0).split("\\.", -1);
        String whole = parts[0].replaceFirst("^0*", "");
        String fraction = parts.length > 1 ? parts[1].replaceFirst("0*$", "") : "";
        whole = whole.isEmpty() ? "0" : whole;
        boolean isAbove = operator.startsWith(">") != isNegative;
        List<String> sizes = isAbove ? above(whole, fraction) : below(whole, fraction);
        if (operator.endsWith("=")) {
            sizes.add(whole + (fraction.isEmpty() ? "(\\.0+)?" : "\\." + fraction + "0*"));
        }
        List<String> all = new ArrayList<>();
        sizes.forEach(size -> all.add(isNegative ? "-" + size : size));
        if (!isAbove) {
            all.add(isNegative ? ANY : "-" + ANY);
        }
        return String.join("|", all);
    }

    private static List<String> above(String whole, String fraction) {
        List<String> wholes = differingAtOneDigit(whole, true, true);
        wholes.add("[1-9]\\d{" + whole.length() + ",}");
        List<String> sizes = new ArrayList<>(List.of(anyOf(wholes) + FRACTION));
        List<String> fractions = differingAtOneDigit(fraction, true, false);
        fractions.add(fraction + "0*[1-9]");
        sizes.add(whole + "\\." + anyOf(fractions) + "\\d*");
        return sizes;
    }

    private static List<String> below(String whole, String fraction) {
        List<String> wholes = differingAtOneDigit(whole, false, true);
        if (whole.length() > 1) {
            wholes.add("\\d{1," + (whole.length() - 1) + "}");
        }
        List<String> sizes = new ArrayList<>();
        if (!wholes.isEmpty()) {
            sizes.add(anyOf(wholes) + FRACTION);
        }
        if (!fraction.isEmpty()) {
            List<String> fractions = new ArrayList<>();
            differingAtOneDigit(fraction, false, false).forEach(one -> fractions.add(one + "\\d*"));
            for (int length = 1; length < fraction.length(); length++) {
                fractions.add(fraction.substring(0, length));
            }
            sizes.add(whole + "(\\." + anyOf(fractions) + ")?");
        }
        return sizes;
    }

    /** The beginnings that are higher or lower than some digits; if filled, to the same length. */
    private static List<String> differingAtOneDigit(String digits, boolean higher, boolean filled) {
        List<String> found = new ArrayList<>();
        for (int at = 0; at < digits.length(); at++) {
            int digit = digits.charAt(at) - '0';
            int rest = filled ? digits.length() - at - 1 : 0;
            if (digit != (higher ? 9 : 0)) {
                found.add(
                        digits.substring(0, at)
                                + (higher ? "[" + (digit + 1) + "-9]" : "[0-" + (digit - 1) + "]")
                                + (rest == 0 ? "" : "\\d{" + rest + "}"));
            }
        }
        return found;
    }

    private static String anyOf(List<String> choices) {
        return "(" + String.join("|", choices) + ")";
    }
}
