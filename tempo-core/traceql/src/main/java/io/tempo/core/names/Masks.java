package io.tempo.core.names;

import io.tempo.core.traceql.Static;

import java.util.regex.Pattern;

/** Replaces what varies from request to request in messages and names by placeholders. */
public final class Masks {

    private static final String NUMBER = "<n>";
    private static final String ID = Ids.MASK;
    private static final String VALUE = "<value>";

    /** Stands for bytes that are no UTF-8. */
    private static final String REPLACED = "\uFFFD";

    /** A word with a digit or an {@code @}, unless it is a status code that is named as one. */
    private static final Pattern WORD =
            Pattern.compile(
                    "(?i)\\b(?:status|code|http)[ :=]{1,3}\\d{1,5}\\b|(\\w++(?:[.@-]\\w++){0,16})");

    /** Quotes after a colon or an equals sign are around input; others mostly around a name. */
    private static final Pattern INPUT =
            Pattern.compile(
                    "(?<=[:=]"
                        + " ?)(?:\"[^\"\\s]{1,80}\"|'[^'\\s]{1,80}')(?=[.)]?$)|(?<=\\)=)\\([^()]{1,80}\\)");

    private static final Pattern URL_QUERY = Pattern.compile("(?s)(?<=[\\w/])\\?[\\w%$].*");

    /**
     * In a name: an e-mail address or a time (group 1); what stays, which is a loopback address, a
     * port, or the version or status after "HTTP"; numbers (group 2); or a word (group 3).
     */
    private static final Pattern TOKEN =
            Pattern.compile(
                    "([\\w.+-]{1,64}+(?:@|%40)[a-zA-Z][\\w-]*+(?:\\.[\\w-]++)++|\\d{4}-\\d\\d-\\d\\d[T"
                        + " ]\\d\\d:[\\d:.]++(?:Z|[+-][\\d:]++)?)|127\\.[\\d.]++|:(?<=(?://|\\.)[\\w-]{1,63}:)\\d{2,5}(?=/|$)|HTTP[/"
                        + " ]\\d[\\d.]*+|((?<![\\w.])\\d++(?:[.-]\\d++)*+(?![\\w-]))|([\\w-]++)");

    private static final Pattern QUOTED_ARGUMENT =
            Pattern.compile("(?<=[=(:] ?)(?:'[^']*+'|\"[^\"]*+\")");

    /** Of the name of an operation. */
    private static final int MAX_LENGTH = 200;

    private static final Pattern PLACEHOLDER =
            Pattern.compile(NUMBER + "|" + ID + "|" + VALUE + "|" + REPLACED + "|…$");
    private static final Pattern SPECIAL = Pattern.compile("[\\\\.+*?()|\\[\\]{}^$]");
    private static final Pattern DECIMAL = Pattern.compile("[\\d.]+");

    private Masks() {}

    /** A message with its numbers, ids and quoted input masked: "user 39 not found" has one. */
    public static String ofMessage(String message) {
        return WORD.matcher(INPUT.matcher(message).replaceAll(VALUE))
                .replaceAll(
                        word -> {
                            String text = word.group(1);
                            if (text == null) {
                                return "$0";
                            }
                            if (text.chars().noneMatch(Masks::marksAnId)) {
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
        String text = cut(name, 20 * MAX_LENGTH);
        if (Statements.isIn(text)) {
            return ofWords(Statements.masked(text));
        }
        if (text.indexOf('/') >= 0) {
            text = URL_QUERY.matcher(text).replaceFirst("?…");
        }
        return ofWords(QUOTED_ARGUMENT.matcher(text).replaceAll(VALUE));
    }

    static String ofWords(String text) {
        return cut(
                TOKEN.matcher(text)
                        .replaceAll(
                                token ->
                                        token.start(3) >= 0
                                                ? Ids.masked(token.group())
                                                : token.start(1) >= 0 || token.start(2) >= 0
                                                        ? ID
                                                        : "$0"),
                MAX_LENGTH);
    }

    /** A text of at most a length, which ends in "…" if it was longer. */
    public static String cut(String text, int length) {
        if (text.length() <= length) {
            return text;
        }
        int end = length - 1;
        return text.substring(0, Character.isLowSurrogate(text.charAt(end)) ? end - 1 : end) + "…";
    }

    /**
     * The TraceQL condition for the values of a field that a masked or truncated text stands for.
     */
    public static String condition(String field, String masked) {
        if (!PLACEHOLDER.matcher(masked).find()) {
            return field + " = " + literal(masked);
        }
        String regex =
                SPECIAL.matcher(masked)
                        .replaceAll("\\\\$0")
                        .replace(NUMBER, "[0-9.]+")
                        .replace(ID, "[\\w.@-]+")
                        .replace(VALUE, "(?s:.+)")
                        .replaceAll(REPLACED + "+", ".+")
                        .replaceFirst("…$", "(?s:.*)");
        return field + " =~ " + literal(regex);
    }

    /** A text in the quotes of TraceQL. */
    public static String literal(String text) {
        return new Static.StringValue(text).text();
    }
}
