package io.tempo.querier.api.text;

import static io.tempo.querier.api.text.FreeTextComparison.KEY_AND_OPERATOR;
import static io.tempo.querier.api.text.FreeTextComparison.STRING;

import io.tempo.core.traceql.TraceQl;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Corrects common mistakes in a TraceQL query. It adds a missing scope, quote or unit, and replaces
 * {@code ==}, {@code AND} and {@code OR}.
 */
public final class QueryCorrection {

    /** A comparison, a brace, a string that is skipped, or a logical operator as a word. */
    private static final Pattern PART =
            Pattern.compile(
                    KEY_AND_OPERATOR
                            + "("
                            + STRING
                            + "|'[^']*+'|[^\\s(){}&|]++)|[{}]|"
                            + STRING
                            + "|(?<=[\\s)])(?i:and|or)(?=[\\s(])");

    /** A string that is skipped, or a text in the curly quotes of a word processor. */
    private static final Pattern CURLY =
            Pattern.compile(STRING + "|[“„]([^“”\"]*+)[”“]|(?<=[=~\\s])‘([^’\"]*+)’");

    private QueryCorrection() {}

    /** Replaces pairs of curly quotes outside of strings by straight ones. */
    static String straightened(String text) {
        return CURLY.matcher(text)
                .replaceAll(
                        one -> one.group(1) == null && one.group(2) == null ? "$0" : "\"$1$2\"");
    }

    /** Whether {@link #of} may need the names of attributes for a query. */
    public static boolean needsAttributes(String query) {
        return query.length() <= FreeTextTranslator.MAX_ANALYSED_LENGTH && !TraceQl.isValid(query);
    }

    /** The valid query that was probably meant; empty if there is nothing to correct. */
    public static Optional<String> of(String query, KnownAttributes known) {
        if (query.length() > FreeTextTranslator.MAX_ANALYSED_LENGTH) {
            return Optional.empty();
        }
        boolean isValid = TraceQl.isValid(query);
        StringBuilder corrected = new StringBuilder();
        boolean inFilter = false;
        Matcher part = PART.matcher(isValid ? query : straightened(query));
        while (part.find()) {
            String text = part.group();
            if (text.equals("{") || text.equals("}")) {
                inFilter = text.equals("{");
            } else if (!isValid && text.matches("(?i)and|or")) {
                text = text.equalsIgnoreCase("or") ? "||" : "&&";
            } else if (inFilter && part.group(1) != null) {
                FreeTextComparison comparison = FreeTextComparison.of(part);
                if (comparison.lacksUnit() || !(isValid || TraceQl.isValid("{" + text + "}"))) {
                    text = comparison.condition(known).or(comparison::unscoped).orElse(text);
                }
            }
            part.appendReplacement(corrected, Matcher.quoteReplacement(text));
        }
        return Optional.of(part.appendTail(corrected).toString())
                .filter(result -> !result.equals(query) && TraceQl.isValid(result));
    }
}
