package io.tempo.querier.diagnosis;

import io.tempo.core.traceql.Static;

import java.util.regex.Pattern;

/** Replaces what varies from request to request in messages and names by placeholders. */
final class Masks {

    private static final String NUMBER = "<n>";
    private static final String ID = "<id>";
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

    private static final Pattern ID_IN_PATH =
            Pattern.compile("(?<=/)(?:\\d++|(?=[a-fA-F-]{0,32}\\d)[0-9a-fA-F-]{16,}+)(?=[/?]|$)");

    private static final Pattern URL_QUERY = Pattern.compile("(?s)(?<=[\\w/])\\?[\\w%$].*");
    private static final Pattern ADDRESS_IN_URL =
            Pattern.compile("(?<=//)(?!127\\.)\\d++(?:\\.\\d++){3}(?=[:/]|$)");

    private static final Pattern PLACEHOLDER =
            Pattern.compile(NUMBER + "|" + ID + "|" + VALUE + "|" + REPLACED + "|…$");
    private static final Pattern SPECIAL = Pattern.compile("[\\\\.+*?()|\\[\\]{}^$]");
    private static final Pattern DECIMAL = Pattern.compile("[\\d.]+");

    private Masks() {}

    /** A message with its numbers, ids and quoted input masked: "user 39 not found" has one. */
    static String ofMessage(String message) {
        return WORD.matcher(INPUT.matcher(message).replaceAll(VALUE))
                .replaceAll(
                        word -> {
                            String text = word.group(1);
                            if (text == null || text.chars().noneMatch(Masks::marksAnId)) {
                                return "$0";
                            }
                            return DECIMAL.matcher(text).matches() ? NUMBER : ID;
                        });
    }

    private static boolean marksAnId(int c) {
        return Character.isDigit(c) || c == '@';
    }

    /** The name of a span with the ids, the IP address and the query of its URL masked. */
    static String ofName(String name) {
        if (name.indexOf('/') < 0) {
            return name;
        }
        String masked = URL_QUERY.matcher(name).replaceFirst("?…");
        return ID_IN_PATH.matcher(ADDRESS_IN_URL.matcher(masked).replaceAll(ID)).replaceAll(ID);
    }

    /**
     * The TraceQL condition for the values of a field that a masked or truncated text stands for.
     */
    static String condition(String field, String masked) {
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

    /** The TraceQL conditions for the spans of an operation, whose name may be masked. */
    static String operation(String service, String name) {
        return "resource.service.name = " + literal(service) + " && " + condition("name", name);
    }

    static String literal(String text) {
        return new Static.StringValue(text).text();
    }
}
