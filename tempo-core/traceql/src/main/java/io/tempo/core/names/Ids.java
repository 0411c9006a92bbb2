package io.tempo.core.names;

/**
 * Tells generated ids from the words that people choose, by their shape alone. The limits were
 * chosen with random ids, and with the names of functions in Java and Python. Short ids without
 * digits are often missed.
 */
final class Ids {

    static final String MASK = "<id>";

    /** In characters: from here on a part may be random; is likely to be; is rarely mistaken. */
    private static final int SHORT = 6;

    private static final int MEDIUM = 8;
    private static final int LONG = 12;

    /** For each letter, those that often follow it in English. */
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

    private Ids() {}

    static boolean isWordPart(char c) {
        return isDigit(c) || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || isSeparator(c);
    }

    static boolean isDigit(char c) {
        return c >= '0' && c <= '9';
    }

    private static boolean isSeparator(char c) {
        return c == '_' || c == '-';
    }

    /**
     * A word with its id masked. The plain words around the id stay, as in {@code cus_<id>} and
     * {@code import-<id>-retry}.
     *
     * @param word only of {@linkplain #isWordPart parts of words}
     */
    static String masked(String word) {
        int from = -1;
        int to = -1;
        boolean hasId = false;
        for (int start = 0; start <= word.length(); ) {
            int end = start;
            while (end < word.length() && !isSeparator(word.charAt(end))) {
                end++;
            }
            String part = word.substring(start, end);
            boolean isId = isId(part, start > 0);
            if (isId || !isPlain(part, start == 0)) {
                from = from < 0 ? start : from;
                to = end;
                hasId |= isId;
            }
            start = end + 1;
        }
        // Base64 has both separators among its digits.
        hasId =
                hasId
                        || (to - from > 10
                                && isMixedCase(word)
                                && oddShare(word.substring(from, to)) >= 0.45);
        return hasId ? word.substring(0, from) + MASK + word.substring(to) : word;
    }

    /** Whether a part is an ordinary word; the first may also be a prefix such as "ORD". */
    private static boolean isPlain(String part, boolean isFirst) {
        int length = part.length();
        int lower = count(part, 'a', 'z');
        if (length < 3) {
            return false;
        }
        if (lower == length) {
            return isFirst || oddShare(part) < 0.3;
        }
        boolean isCapitalized = lower == length - 1 && Character.isUpperCase(part.charAt(0));
        return isCapitalized ? length > 3 : isFirst && count(part, 'A', 'Z') == length;
    }

    private static boolean isId(String part, boolean followsPrefix) {
        int length = part.length();
        int digits = count(part, '0', '9');
        if (digits >= 4 || (digits == 3 && length == 3)) {
            return true;
        }
        if (length < SHORT) {
            return false;
        }
        if (digits + Math.max(count(part, 'a', 'f'), count(part, 'A', 'F')) == length) {
            return digits > 0 || length >= MEDIUM;
        }
        double odd = oddShare(part);
        if (digits == 0 && !isMixedCase(part)) {
            return length >= LONG && odd >= (length >= 2 * LONG ? 0.27 : 0.4);
        }
        if (length >= LONG) {
            return odd >= (followsPrefix ? 0.22 : 0.33);
        }
        // Words such as "OAuth2" and "html2text" have one number.
        return switch (numbersIn(part)) {
            case 0 -> length >= MEDIUM && odd >= 0.6;
            case 1 -> odd >= (length >= MEDIUM ? 0.5 : 0.65);
            default -> odd >= 0.35;
        };
    }

    private static int numbersIn(String part) {
        int numbers = 0;
        for (int i = 0; i < part.length(); i++) {
            numbers += isDigit(part.charAt(i)) && (i == 0 || !isDigit(part.charAt(i - 1))) ? 1 : 0;
        }
        return numbers;
    }

    private static boolean isMixedCase(String text) {
        return count(text, 'a', 'z') > 0 && count(text, 'A', 'Z') > 1;
    }

    private static int count(String text, char lowest, char highest) {
        int count = 0;
        for (int i = 0; i < text.length(); i++) {
            count += text.charAt(i) >= lowest && text.charAt(i) <= highest ? 1 : 0;
        }
        return count;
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

    private static boolean isRarePair(char left, char right) {
        return FOLLOWERS[left - 'a'].indexOf(right) < 0;
    }
}
