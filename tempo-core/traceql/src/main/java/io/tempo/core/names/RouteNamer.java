package io.tempo.core.names;

import java.util.regex.Pattern;

/**
 * Names the template of a URL's path, such as {@code /api/2/issues/{key}}. Templates have few
 * values, so the numbers in them are not masked. Some frameworks report the path itself as the
 * route, or the path up to a nested router, so what is clearly an id is still masked.
 */
final class RouteNamer {

    /** The marks of parameters and wildcards, in the syntax of any framework. */
    private static final Pattern PARAMETER = Pattern.compile("[{<*]|^[\\[(:$]");

    private static final Pattern VERSION =
            Pattern.compile("\\d{1,3}(?:\\.\\d{1,3}){0,2}|20\\d\\d(?:-\\d\\d){0,2}");

    /**
     * Matches a segment of a path that a version may follow. The empty segment is the one before
     * the first slash.
     */
    private static final Pattern BEFORE_VERSION = Pattern.compile("(?i)|api|rest|v|version");

    /** Matches a word with a number, such as form1099, which in a template is not an id. */
    private static final Pattern NUMBERED = Pattern.compile("[a-zA-Z]{3,}\\d{1,4}");

    /** A question mark that begins the query of a URL, and is no part of a pattern. */
    private static final Pattern QUERY = Pattern.compile("(?s)(?<![(])\\?[\\w\\[\\]%.-]+=.*");

    private RouteNamer() {}

    static String nameOf(String route) {
        String path =
                QUERY.matcher(MessageNormalizer.cut(route, MessageNormalizer.MAX_READ))
                        .replaceFirst("?…");
        String[] segments = path.split("/", -1);
        boolean isTemplate = false;
        for (String segment : segments) {
            isTemplate |= PARAMETER.matcher(segment).find();
        }
        String name = isTemplate ? ofTemplate(segments) : ofPath(route, segments);
        return MessageNormalizer.cut(name, MessageNormalizer.MAX_LENGTH);
    }

    private static String ofTemplate(String[] segments) {
        for (int i = 0; i < segments.length; i++) {
            String segment = segments[i];
            if (!NUMBERED.matcher(segment).matches()
                    && !PARAMETER.matcher(segment).find()
                    && !VERSION.matcher(segment).matches()) {
                segments[i] = MessageNormalizer.ofName(segment);
            }
        }
        return String.join("/", segments);
    }

    /**
     * Names a path that has no parameter. Only the position of a number then tells a version, as in
     * {@code /api/2/issues}, from an id.
     */
    private static String ofPath(String route, String[] segments) {
        for (int i = 1; i < segments.length; i++) {
            // A plain number is often an id at the beginning or the end of a path.
            boolean isPlain = segments[i].chars().allMatch(Character::isDigit);
            if (VERSION.matcher(segments[i]).matches()
                    && BEFORE_VERSION.matcher(segments[i - 1]).matches()
                    && !(isPlain && (i == 1 || i == segments.length - 1))) {
                String version = segments[i - 1] + "/" + segments[i];
                return MessageNormalizer.ofName(
                        route, new MessageNormalizer.Part(version, version));
            }
        }
        return MessageNormalizer.ofName(route);
    }
}
