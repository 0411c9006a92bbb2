package io.tempo.core.names;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Tells generated ids from the words that people choose, by their shape alone. */
final class Ids {

    static final String MASK = "<id>";

    private static final Pattern PART = Pattern.compile("[^_-]+");
    private static final Pattern NUMBER_OR_HEX =
            Pattern.compile(
                    "(?<![a-zA-Z\\d])(?:\\d{3}(?![a-zA-Z])|[a-f\\d]{8,}+(?![a-zA-Z])|[A-F\\d]{8,}+(?![a-zA-Z]))|\\d{4}");

    /** Words such as "ec2", "OAuth2" and "sha256" have one number, at their end. */
    private static final Pattern WORD_AND_NUMBER = Pattern.compile("[a-zA-Z]{2,}\\d{1,3}");

    private static final Pattern ONE_STYLE = Pattern.compile("[A-Z]?[a-z]{2,}|[A-Z]{3,}");

    private static final int MIN_RANDOM_LENGTH = 6;
    private static final int LONG = 12;

    private Ids() {}

    /**
     * A word of ASCII letters, digits, {@code _} and {@code -} with its id masked. The plain words
     * around the id stay, as in "cus_&lt;id&gt;" and "import-&lt;id&gt;-retry".
     */
    static String masked(String word) {
        int from = -1;
        int to = -1;
        boolean hasId = false;
        for (Matcher parts = PART.matcher(word); parts.find(); ) {
            String part = parts.group();
            boolean isId = isId(part, parts.start() > 0);
            if (isId || part.length() < 3 || !ONE_STYLE.matcher(part).matches()) {
                from = from < 0 ? parts.start() : from;
                to = parts.end();
                hasId |= isId;
            }
        }
        // Base64 has both separators among its digits.
        hasId |= to - from >= 16 && oddShare(word.substring(from, to)) >= 0.45;
        return hasId ? word.substring(0, from) + MASK + word.substring(to) : word;
    }

    private static boolean isId(String part, boolean followsPrefix) {
        if (part.length() < 3) {
            return false;
        }
        if (NUMBER_OR_HEX.matcher(part).find()) {
            return true;
        }
        if (part.length() < MIN_RANDOM_LENGTH) {
            return false;
        }
        double odd = oddShare(part);
        boolean hasDigit = part.chars().anyMatch(Character::isDigit);
        if (part.length() < LONG) {
            return odd >= (hasDigit && !WORD_AND_NUMBER.matcher(part).matches() ? 0.45 : 0.6);
        }
        boolean isMixed = hasDigit || !ONE_STYLE.matcher(part).matches();
        return odd >= (followsPrefix && isMixed ? 0.22 : 0.33);
    }

    /** The share of neighbouring characters that are rare in words, and in names in camel case. */
    private static double oddShare(String text) {
        double odd = 0;
        for (int i = 1; i < text.length(); i++) {
            odd += oddness(text, i);
        }
        return odd / (text.length() - 1);
    }

    private static double oddness(String text, int at) {
        char left = text.charAt(at - 1);
        char right = text.charAt(at);
        if (!Character.isLetterOrDigit(left) || !Character.isLetterOrDigit(right)) {
            return 0.25;
        }
        if (Character.isDigit(left) || Character.isDigit(right)) {
            return Character.isDigit(left) && Character.isDigit(right) ? 0.5 : 1;
        }
        if (Character.isUpperCase(right)) {
            if (at + 1 < text.length() && Character.isLowerCase(text.charAt(at + 1))) {
                boolean isLongWord =
                        at + 2 < text.length() && Character.isLowerCase(text.charAt(at + 2));
                return isLongWord ? 0 : 0.5;
            }
            if (Character.isLowerCase(left)) {
                return 1;
            }
        }
        return isRarePair(Character.toLowerCase(left), Character.toLowerCase(right)) ? 1 : 0;
    }

    /** In English. */
    private static boolean isRarePair(char left, char right) {
        return !FOLLOWERS[left - 'a'].contains(String.valueOf(right));
    }

    /** For each letter, those that often follow it. */
    private static final String[] FOLLOWERS = {
        "bcdfgiklmnprstuvwxy",
        "aeilorsuyj",
        "acehiklorstuy",
        "adegilorsuy",
        "abcdefgilmnpqrstuvwxy",
        "aefilortuy",
        "aeghilmnorsu",
        "aeiortuy",
        "abcdefglmnoprstvxz",
        "aeosu",
        "aeinsu",
        "adeilostuvy",
        "abeilmopsuy",
        "acdefgiklnostuvy",
        "abcdfgiklmnoprstuvwx",
        "aehiloprstuy",
        "ul",
        "acdegiklmnorstuvy",
        "acehiklopqstuwy",
        "acehiloprstuy",
        "abcdegilmnprst",
        "aeio",
        "aehinors",
        "aceipt",
        "elmnpst",
        "aeio"
    };
}
