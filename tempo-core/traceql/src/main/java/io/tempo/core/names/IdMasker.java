package io.tempo.core.names;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Distinguishes generated IDs from words that people chose, by their shape alone, and masks the
 * IDs. A <em>word</em> is split at {@code _} and {@code -} into <em>parts</em>, which are
 * classified one by one: {@code order-8f3a91c2} becomes {@code order-<id>}.
 *
 * <p>The limits were chosen with random ids, and with the names of functions in Java and Python.
 * Short ids without digits are often missed.
 */
final class IdMasker {

    static final String MASK = "<id>";

    /**
     * Lengths, in characters, of a part of a word between "_" and "-". Below {@code SHORT}, only
     * its digits can make a part an id. From {@code MEDIUM} and from {@code LONG} on, less evidence
     * of randomness is needed.
     */
    private static final int SHORT = 6;

    private static final int MEDIUM = 8;
    private static final int LONG = 12;

    /** Matches the version of an API, such as v1alpha1 and v1p1beta1. */
    private static final Pattern VERSION =
            Pattern.compile("v\\d{1,2}(?:p\\d)?(?:(?:alpha|beta|preview|rc)\\d{0,2})?");

    private static final Pattern CAMEL_CASE =
            Pattern.compile("[A-Z]?[a-z]{2,}+(?:[A-Z][a-z]{2,}+)++");

    /** Matches a short label, such as db, s3 and k8s. */
    private static final Pattern SHORT_LABEL = Pattern.compile("(?!.\\d\\d)[a-z][a-z\\d]{1,2}");

    /** Matches a word with a small number, such as oauth2. */
    private static final Pattern NUMBERED = Pattern.compile("[a-z]{3,}+\\d{1,2}");

    /**
     * Matches a word with a long number, such as backup20260101. The number needs five digits, so
     * that a user's name with a year does not match.
     */
    private static final Pattern WORD_AND_NUMBER =
            Pattern.compile("([A-Z]?[a-z]{4,}+(?:[A-Z][a-z]++)*+)\\d{5,}+");

    /** For each letter from a to z, the letters that often follow it in English. */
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

    private IdMasker() {}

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
     * Replaces the ids in a word by {@code <id>}. The words beside an id stay, as in {@code
     * cus_<id>}, {@code db_backup_<id>} and {@code import-<id>-retry}.
     *
     * @param word has only {@linkplain #isWordPart letters, digits and separators}
     */
    static String masked(String word) {
        int from = -1;
        int to = -1;
        int firstId = -1;
        boolean mayBeBase64 = false;
        for (int start = 0; start <= word.length(); ) {
            int end = endOfPart(word, start);
            String part = word.substring(start, end);
            boolean isId = isId(part, start > 0);
            if (isId || !isPlain(part, start == 0)) {
                from = from < 0 ? start : from;
                to = end;
            }
            if (isId) {
                firstId = firstId < 0 ? start : firstId;
                mayBeBase64 |= isMixedCase(part);
            }
            start = end + 1;
        }
        if (firstId >= 0) {
            return word.substring(0, from)
                    + withWords(word, from, to, firstId, mayBeBase64)
                    + word.substring(to);
        }
        // No single part is an id, but the parts together may be one: Base64 for URLs uses both
        // separators as digits.
        return to - from > 10 && isMixedCase(word) && oddShare(word.substring(from, to)) >= 0.45
                ? word.substring(0, from) + MASK + word.substring(to)
                : word;
    }

    private static int endOfPart(String word, int start) {
        int end = start;
        while (end < word.length() && !isSeparator(word.charAt(end))) {
            end++;
        }
        return end;
    }

    /**
     * Replaces the ids between {@code from} and {@code to} in a word. Of the parts between "_" and
     * "-", ordinary words stay, and each sequence of others becomes one {@link #MASK}.
     */
    private static String withWords(
            String word, int from, int to, int firstId, boolean mayBeBase64) {
        // If a plain word precedes the id, a person put the separators there, and they are no
        // digits of Base64.
        boolean hasWord = hasWordBefore(word, firstId);
        StringBuilder out = new StringBuilder();
        boolean inMask = false;
        for (int start = from; start <= to; ) {
            int end = endOfPart(word, start);
            String part = word.substring(start, end);
            boolean stays;
            if (isId(part, start > 0)) {
                stays = false;
            } else if (mayBeBase64) {
                boolean isShort = part.length() == 2 && SHORT_LABEL.matcher(part).matches();
                stays =
                        (CAMEL_CASE.matcher(part).matches() && isPronounceable(part))
                                || (start < firstId
                                        && hasWord
                                        && (isShort || isPlain(part, false)));
            } else if (start < firstId) {
                boolean beginsId =
                        end + 1 == firstId && part.length() <= 3 && count(part, 'A', 'Z') > 1;
                stays = !beginsId && isLabel(part, hasWord);
            } else {
                // A group of a UUID can spell a word, such as "face".
                stays = isWord(part) && !(part.length() % 2 == 0 && isHex(part));
            }
            String kept = stays ? part : wordBeforeNumber(part);
            if (start > from && !(inMask && kept.isEmpty())) {
                out.append(word.charAt(start - 1));
            }
            out.append(kept).append(stays || (inMask && kept.isEmpty()) ? "" : MASK);
            inMask = !stays;
            start = end + 1;
        }
        return out.toString();
    }

    private static boolean hasWordBefore(String word, int id) {
        for (int start = 0; start < id; start = endOfPart(word, start) + 1) {
            String part = word.substring(start, endOfPart(word, start));
            if (part.length() > 3 && count(part, '0', '9') == 0 && isPronounceable(part)) {
                return true;
            }
        }
        return false;
    }

    /**
     * Whether the text before a separator and an id is a label, as in {@code cus_8841}, and not the
     * beginning of the id. Any run of lower-case letters is a label, since random suffixes only
     * follow ids. Capitals can begin an id, as in AB-1234.
     */
    private static boolean isLabel(String part, boolean besideWord) {
        int digits = count(part, '0', '9');
        return isWord(part)
                || SHORT_LABEL.matcher(part).matches()
                || (besideWord && digits < Math.min(2, part.length()) && part.length() <= 3)
                || (digits == 0 && !part.isEmpty() && count(part, 'a', 'z') == part.length())
                || (NUMBERED.matcher(part).matches()
                        && isPronounceable(part.substring(0, part.length() - digits)));
    }

    /**
     * Whether the text after an id and a separator is a word, such as "csv" or "v2", and not the
     * end of the id.
     */
    private static boolean isWord(String part) {
        if (count(part, '0', '9') > 0) {
            return isVersion(part);
        }
        return part.length() > 3
                ? isPronounceable(part)
                : part.length() > 1 && count(part, 'A', 'Z') <= 1;
    }

    private static boolean isPronounceable(String part) {
        return oddShare(part) < 0.3;
    }

    private static boolean isVersion(String part) {
        return part.startsWith("v") && VERSION.matcher(part).matches();
    }

    private static boolean isHex(String part) {
        return count(part, '0', '9') + Math.max(count(part, 'a', 'f'), count(part, 'A', 'F'))
                == part.length();
    }

    /**
     * The word before a number of five or more digits, such as "backup" in "backup20260101"; "" if
     * the text has another form.
     */
    private static String wordBeforeNumber(String part) {
        Matcher both = WORD_AND_NUMBER.matcher(part);
        return both.matches() && !isHex(part) && isPronounceable(both.group(1))
                ? both.group(1)
                : "";
    }

    /**
     * Whether the text between two separators of a name is an ordinary word. At the start of the
     * name, a prefix such as "ORD" counts too.
     */
    private static boolean isPlain(String part, boolean isFirst) {
        int length = part.length();
        int lower = count(part, 'a', 'z');
        if (length < 3) {
            return false;
        }
        if (lower == length) {
            return isFirst || isPronounceable(part);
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
        if (length < SHORT || isVersion(part)) {
            return false;
        }
        if (isHex(part)) {
            return digits > 0 || length >= MEDIUM;
        }
        double odd = oddShare(part);
        if (digits == 0 && !isMixedCase(part)) {
            return length >= LONG && odd >= (length >= 2 * LONG ? 0.27 : 0.4);
        }
        if (length >= LONG) {
            return odd >= (followsPrefix ? 0.22 : 0.33);
        }
        // Words such as "OAuth2" and "html2text" have one number, so a part with one needs more
        // evidence than a part with several.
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

    /**
     * How random a text looks, from 0 to 1: the share of its pairs of neighbouring characters that
     * are rare in words and in names in camel case.
     */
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
