package io.tempo.querier.api.text;

import static io.tempo.querier.api.text.FreeTextComparison.KEY_AND_OPERATOR;
import static io.tempo.querier.api.text.FreeTextComparison.STRING;

import io.tempo.core.traceql.FieldExpression.Attribute;

import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * Rewrites {@code key:value} as {@code key=value}. Colons are common in URLs, addresses and
 * messages, so the key must be known exactly.
 */
final class ColonFilters {

    private static final String QUOTED = STRING + "|'[^']*+'";

    /** Also matches comparisons, phrases and other words, so that their insides are skipped. */
    private static final Pattern TERM =
            Pattern.compile(
                    "[-!(]*+(?:"
                            + KEY_AND_OPERATOR
                            + "(?:"
                            + QUOTED
                            + "|\\S++)"
                            + "|(?<key>[\\p{L}_.][\\p{L}\\p{N}_.-]*+):(?!//|[:=~<>])"
                            // In prose, a word with a colon and a space has no dot or underscore.
                            + "(?: (?<=[._][\\w-]{1,40}: ))?(?<value>"
                            + QUOTED
                            + "|[^\\s)]++)|"
                            + QUOTED
                            + ")|(?i:or|and)(?!\\S)|[&|)]++(?!\\S)|(?<word>\\S++)");

    /** Matches a host and port. A host may have the name of an attribute, as in {@code db:5432}. */
    private static final Pattern HOST_AND_PORT =
            Pattern.compile("(?!duration:)[a-z-]++:(80|443|\\d{4,5})([/,.:].*)?");

    private ColonFilters() {}

    /** Whether a text has a term that is a filter if its key is known. */
    static boolean mayBeIn(String text) {
        return TERM.matcher(text).results().anyMatch(ColonFilters::isCandidate);
    }

    static String rewritten(String text, KnownAttributes known) {
        StringBuilder result = new StringBuilder(text);
        // A message such as "invalid user_id: abc" is searched as it is.
        boolean isProse = TERM.matcher(text).results().anyMatch(term -> term.group("word") != null);
        TERM.matcher(text)
                .results()
                .filter(ColonFilters::isCandidate)
                .filter(term -> !isProse || term.start("value") == term.end("key") + 1)
                .filter(term -> isFilter(term.group("key"), term.group("value"), known))
                .forEach(term -> result.setCharAt(term.end("key"), '='));
        return result.toString();
    }

    private static boolean isCandidate(MatchResult term) {
        return term.group("key") != null
                && !HOST_AND_PORT.matcher(term.group("key") + ":" + term.group("value")).matches();
    }

    private static boolean isFilter(String key, String value, KnownAttributes known) {
        // The file in "event.js:12" is a valid attribute in TraceQL.
        boolean isUnknown =
                !key.equals("span.kind")
                        && FreeTextComparison.parseField(key)
                                .filter(field ->
                                        field instanceof Attribute named && !known.has(named))
                                .isPresent();
        return !isUnknown && new FreeTextComparison(key, "=", value).condition(known).isPresent();
    }
}
