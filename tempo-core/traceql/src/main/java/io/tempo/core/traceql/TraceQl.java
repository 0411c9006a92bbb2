package io.tempo.core.traceql;

/**
 * Reads TraceQL queries. Stateless, safe for use by several threads.
 *
 * <p>Time and memory are linear in the length of the text; the caller limits the length.
 */
public final class TraceQl {

    private TraceQl() {}

    /**
     * Parses a query and folds its constants.
     *
     * @throws TraceQlException of kind {@code PARSE}
     */
    public static Query parse(String text) {
        return new Parser(text).query();
    }

    /**
     * Checks types, ranges and what is supported.
     *
     * @throws TraceQlException of kind {@code VALIDATION} or {@code UNSUPPORTED}
     */
    public static void validate(Query query) {
        Validator.validate(query);
    }

    /**
     * Parses and checks a query.
     *
     * @throws TraceQlException of any kind
     */
    public static Query parseAndValidate(String text) {
        Query query = parse(text);
        validate(query);
        return query;
    }

    /**
     * Adds a hint such as {@code sample=true} to a query, before its other hints. A text that does
     * not parse is returned unchanged, so that the error refers to what the user wrote.
     */
    public static String withHint(String text, String hint) {
        Hints hints;
        try {
            hints = parse(text).hints();
        } catch (TraceQlException e) {
            return text;
        }
        if (hints.list().isEmpty()) {
            // On a new line, because the text may end in a comment.
            return text + "\nwith (" + hint + ")";
        }
        Position first = hints.list().getFirst().at();
        int lineStart = 0;
        for (int line = 1; line < first.line(); line++) {
            lineStart = text.indexOf('\n', lineStart) + 1;
        }
        int at = text.offsetByCodePoints(lineStart, first.column() - 1);
        return text.substring(0, at) + hint + ", " + text.substring(at);
    }

    /**
     * Parses a tag name: an attribute with its scope or leading dot, or an intrinsic.
     *
     * @throws TraceQlException of kind {@code PARSE}; its columns count from 2, as if the name
     *     stood in braces, which is what clients of the tag values endpoint are used to
     */
    public static FieldExpression.Field parseAttribute(String name) {
        return new Parser("{" + name + "}").onlyField();
    }

    /** Whether {@link #parseAndValidate} accepts a text. */
    public static boolean isValid(String text) {
        try {
            parseAndValidate(text);
            return true;
        } catch (TraceQlException e) {
            return false;
        }
    }
}
