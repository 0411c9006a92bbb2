package io.tempo.core.names;

import io.tempo.core.traceql.Static;

import java.util.regex.Pattern;

/**
 * Replaces what varies from request to request in messages and span names by placeholders, so that
 * they can be grouped. For example, the message "user 39 not found" becomes {@code user <n> not
 * found}.
 */
public final class MessageNormalizer {

    private static final String NUMBER = "<n>";
    private static final String ID = IdMasker.MASK;
    private static final String VALUE = "<value>";

    /** The character that stands for bytes that are not valid UTF-8. */
    private static final String REPLACED = "\uFFFD";

    /**
     * Matches a word of a message as group 1. A status code that is named as one, such as "HTTP
     * 503", matches without the group, and so is not masked.
     */
    private static final Pattern WORD =
            Pattern.compile(
                    "(?i)\\b(?:status|code|http)[ :=]{1,3}\\d{1,5}\\b|(\\w++(?:[.@-]\\w++){0,16})");

    /**
     * Matches input that a message quotes: a quoted word after a colon or an equals sign at the
     * message's end, in the quotation marks of any language, or the value in {@code (key)=(value)}.
     * Other quotes are mostly around a name, which should stay.
     */
    private static final Pattern INPUT =
            Pattern.compile(
                    "(?<=[:=][ \u00a0]?)(?:\"[^\"\\s]{1,80}\"|'[^'\\s]{1,80}'"
                            + "|[«»„“‘‚‹›「]\\h?[^«»“”‘’‹›」\\h\\v]{1,80}\\h?[«»“”‘’‹›」])(?=[.)]?$)"
                            + "|(?<=\\)=)\\([^()]{1,80}\\)");

    /**
     * Matches an IPv6 address with its zone, or a MAC address. Without brackets, a port looks like
     * one more group. It needs a digit, since names in C++ and Rust have two colons too.
     */
    private static final Pattern IPV6_ADDRESS =
            Pattern.compile(
                    "(?i)(?<!\\w|::)(?=[a-f:]{0,39}+\\d)"
                            + "(?:(?:[\\da-f]{1,4}+:){0,7}(?:[\\da-f]{1,4}+)?::(?:[\\da-f]{1,5}+"
                            + "(?::[\\da-f]{1,5}+){0,7})?|[\\da-f]{1,4}+(?::[\\da-f]{1,5}+){5,8})"
                            + "(?:\\.\\d{1,3}+){0,3}(?:%\\w{1,16}+)?(?!\\w|::)");

    /** Matches a statement that a framework appends to the database's message, with its values. */
    private static final Pattern STATEMENT = Pattern.compile("(?s)(?<=[ (]SQL: ).+?(?=\\)?$)");

    private static final Pattern URL_QUERY = Pattern.compile("(?s)(?<=[\\w/])\\?[\\w%$].*");

    private static final Pattern MAIL_ADDRESS =
            Pattern.compile("[\\w.+-]{1,64}+(?:@|%40)[a-zA-Z][\\w-]*+(?:\\.[\\w-]++)++");
    private static final Pattern TIME =
            Pattern.compile("\\d{4}-\\d\\d-\\d\\d[T ]\\d\\d:[\\d:.]++(?:Z|[+-][\\d:]++)?");

    /** Matches an IPv6 address, or the MAC address of a network card. */
    private static final Pattern HEX_ADDRESS =
            Pattern.compile(
                    "(?i)(?<![\\w:])(?=[a-f:]{0,39}+\\d)[\\da-f]{2,4}+(?::[\\da-f]{0,4}+){3,7}+(?![\\w:])");

    private static final Pattern LOOPBACK = Pattern.compile("127(?:\\.\\d+){3}");

    /** Matches a text that ends with a host and a colon, so that the number after it is a port. */
    private static final Pattern HOST = Pattern.compile("(?://|\\.)[\\w-]++:$");

    private static final Pattern QUOTED_ARGUMENT =
            Pattern.compile("(?<=[=(:,] ?)(?:'[^']*+'|\"[^\"]*+\")");

    /** The most characters in the name of an operation. */
    static final int MAX_LENGTH = 200;

    /** The most characters of a span's name that are examined. */
    static final int MAX_READ = 20 * MAX_LENGTH;

    /**
     * The first character of Unicode's private use area. While the ids in a name are replaced,
     * characters from this one on stand in for the {@link Part}s that must stay.
     */
    private static final char STAND_IN = '\uE000';

    private static final Pattern PLACEHOLDER =
            Pattern.compile(NUMBER + "|" + ID + "|" + VALUE + "|" + REPLACED + "|…$");
    private static final Pattern SPECIAL = Pattern.compile("[\\\\.+*?()|\\[\\]{}^$]");
    private static final Pattern DECIMAL = Pattern.compile("[\\d.]+");

    private MessageNormalizer() {}

    /**
     * Masks the numbers, ids and quoted input of a message: "user 39 not found" becomes {@code user
     * <n> not found}.
     */
    public static String ofMessage(String message) {
        String withoutSql = STATEMENT.matcher(message).replaceFirst(VALUE);
        String masked = INPUT.matcher(withoutSql).replaceAll(VALUE);
        if (masked.indexOf(':') != masked.lastIndexOf(':')) {
            masked = IPV6_ADDRESS.matcher(masked).replaceAll(VALUE);
        }
        return WORD.matcher(masked)
                .replaceAll(word -> {
                    String text = word.group(1);
                    if (text == null) {
                        return "$0";
                    }
                    if (text.chars().noneMatch(MessageNormalizer::marksAnId)) {
                        return ofWords(text).equals(text) ? "$0" : ID;
                    }
                    return DECIMAL.matcher(text).matches() ? NUMBER : ID;
                });
    }

    private static boolean marksAnId(int c) {
        return Character.isDigit(c) || c == '@';
    }

    /**
     * The name of a span without ids, numbers, the query of a URL and the values of a statement,
     * and cut to 200 characters.
     */
    public static String ofName(String name) {
        String text = cut(name, MAX_READ);
        if (SqlStatementNamer.isIn(text)) {
            return SqlStatementNamer.masked(text);
        }
        // Names with ids are all different, so each pattern is tried only where it can match.
        if (text.indexOf('?') >= 0 && text.indexOf('/') >= 0) {
            text = URL_QUERY.matcher(text).replaceFirst("?…");
        }
        if (text.indexOf('\'') >= 0 || text.indexOf('"') >= 0) {
            text = QUOTED_ARGUMENT.matcher(text).replaceAll(VALUE);
        }
        if (text.indexOf('@') >= 0 || text.contains("%40")) {
            text = MAIL_ADDRESS.matcher(text).replaceAll(ID);
        }
        if (text.indexOf(':') >= 0 && text.indexOf('-') >= 0) {
            text = TIME.matcher(text).replaceAll(ID);
        }
        if (text.indexOf(':') != text.lastIndexOf(':')) {
            text = HEX_ADDRESS.matcher(text).replaceAll(ID);
        }
        return ofWords(text);
    }

    /**
     * A piece of a span's name that is known to have few values, and so is protected from masking.
     *
     * @param sent the piece as the span's name has it
     * @param shown the text that replaces it in the operation's name
     */
    record Part(String sent, String shown) {}

    /**
     * Masks a name as {@link #ofName(String)} does, but leaves the given parts unmasked where the
     * name has them.
     */
    static String ofName(String name, Part... parts) {
        String text = cut(name, MAX_READ);
        for (int i = 0; i < parts.length; i++) {
            String sent = parts[i].sent;
            int at = indexOfWhole(text, sent);
            if (at >= 0) {
                text = text.substring(0, at) + standIn(i) + text.substring(at + sent.length());
            }
        }
        text = ofName(text);
        for (int i = 0; i < parts.length; i++) {
            text = text.replace(standIn(i), parts[i].shown);
        }
        return cut(text, MAX_LENGTH);
    }

    /**
     * The text that stands in for a {@link Part} while the ids in the rest of a name are replaced.
     * It has slashes, so that the query of a URL is still recognized after it.
     */
    private static String standIn(int part) {
        return "/" + (char) (STAND_IN + part) + "/";
    }

    /**
     * The first position at which a text has {@code part} without cutting a word; -1 if there is
     * none.
     */
    private static int indexOfWhole(String text, String part) {
        int at = part.isEmpty() ? -1 : text.indexOf(part);
        while (at >= 0 && (isInWord(text, at) || isInWord(text, at + part.length()))) {
            at = text.indexOf(part, at + 1);
        }
        return at;
    }

    private static boolean isInWord(String text, int at) {
        return at > 0
                && at < text.length()
                && Character.isLetterOrDigit(text.charAt(at - 1))
                && Character.isLetterOrDigit(text.charAt(at));
    }

    /**
     * Replaces the numbers and ids in a text by {@code <id>}, and cuts it to {@link #MAX_LENGTH}.
     */
    static String ofWords(String text) {
        StringBuilder out = new StringBuilder();
        int at = 0;
        while (at < text.length() && out.length() <= MAX_LENGTH) {
            int end = at;
            while (end < text.length() && IdMasker.isWordPart(text.charAt(end))) {
                end++;
            }
            int number = afterNumber(text, at);
            if (end == at) {
                out.append(text.charAt(end++));
            } else if (number >= end) {
                end = number;
                out.append(isConstant(text, at, end) ? text.substring(at, end) : ID);
            } else {
                out.append(IdMasker.masked(text.substring(at, end)));
            }
            at = end;
        }
        return cut(out.toString(), MAX_LENGTH);
    }

    /**
     * The end of the number that begins at a position. A number may have a minus sign, and single
     * dots and dashes between its digits.
     */
    private static int afterNumber(String text, int from) {
        int end = text.startsWith("-", from) && isDigit(text, from + 1) ? from + 1 : from;
        while (isDigit(text, end)
                || (end > from && isDigit(text, end + 1) && ".-".indexOf(text.charAt(end)) >= 0)) {
            end++;
        }
        // In "7.3fa2", the number is only 7.
        boolean goesOn = end > from && end < text.length() && IdMasker.isWordPart(text.charAt(end));
        return goesOn ? Math.max(from, text.lastIndexOf('.', end - 1)) : end;
    }

    private static boolean isDigit(String text, int at) {
        return at < text.length() && IdMasker.isDigit(text.charAt(at));
    }

    /**
     * Whether a number in a text stays unmasked, because it is a loopback address, a version, an
     * HTTP status or a port.
     */
    private static boolean isConstant(String text, int from, int to) {
        return (text.startsWith("127.", from) && LOOPBACK.matcher(text).region(from, to).matches())
                || (from > 1
                        && text.charAt(from - 1) == '.'
                        && isDigit(text, from - 2)
                        && to - from < 3)
                || text.startsWith("HTTP", from - "HTTP/".length())
                || (text.startsWith(":", from - 1) && HOST.matcher(text).region(0, from).find());
    }

    /** Cuts a text to at most {@code length} characters. A text that was longer ends in "…". */
    public static String cut(String text, int length) {
        if (text.length() <= length) {
            return text;
        }
        int end = length - 1;
        return text.substring(0, Character.isLowSurrogate(text.charAt(end)) ? end - 1 : end) + "…";
    }

    /**
     * Returns a TraceQL condition that matches the original values of a field, given a text that
     * has placeholders such as {@code <id>} or was truncated.
     */
    public static String condition(String field, String masked) {
        if (!PLACEHOLDER.matcher(masked).find()) {
            return field + " = " + literal(masked);
        }
        return field + " =~ " + literal(regexOf(masked));
    }

    /**
     * Builds a condition like {@link #condition}, for a text that is only a part of the field's
     * value.
     */
    public static String containing(String field, String masked) {
        return field + " =~ " + literal("(?s:.*)" + regexOf(masked) + "(?s:.*)");
    }

    private static String regexOf(String masked) {
        return SPECIAL.matcher(masked)
                .replaceAll("\\\\$0")
                .replace(NUMBER, "[0-9.]+")
                .replace(ID, "[\\w.@-]+")
                .replace(VALUE, "(?s:.+)")
                .replaceAll(REPLACED + "+", ".+")
                .replaceFirst("…$", "(?s:.*)");
    }

    /** Quotes a text as a TraceQL string literal. */
    public static String literal(String text) {
        return new Static.StringValue(text).text();
    }
}
