package io.tempo.querier.api.text;

import static io.tempo.querier.api.text.FreeTextComparison.KEY_AND_OPERATOR;
import static io.tempo.querier.api.text.FreeTextComparison.STRING;

import io.tempo.core.traceql.FieldExpression;
import io.tempo.core.traceql.SpansetExpression.SpansetFilter;
import io.tempo.core.traceql.SpansetExpression.SpansetOperation;
import io.tempo.core.traceql.Stage;
import io.tempo.core.traceql.TraceQl;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds the terms in a user's search text that exclude whole traces. One form is {@code
 * name!=value}. The other is a word, phrase, comparison or parenthesized group that follows {@code
 * -}, {@code !} or {@code NOT}.
 *
 * @param conditions the terms as TraceQL conditions. A trace is left out if any of its spans meets
 *     any of these conditions
 * @param rest the text without these terms
 */
record Negations(List<String> conditions, String rest) {

    private static final String VALUE = STRING + "|'[^']*+'|";

    /** Matches one term. If it is a comparison, groups 1 to 3 are its key, operator and value. */
    private static final Pattern TERM =
            Pattern.compile(
                    KEY_AND_OPERATOR
                            + "("
                            + VALUE
                            + "\\S++)|"
                            + VALUE
                            + "\\((?:"
                            + STRING
                            + "|[^()])++\\)(?!\\S)|\\S++");

    /**
     * Negative numbers and options with two dashes are words. So are messages such as "not found"
     * and "NOT NULL", unless the word is an HTTP method.
     */
    private static final Pattern SIGN =
            Pattern.compile(
                    "-(?=[^\\s\\d>=-]|\\d{3}(?!\\S))|!(?=[^\\s=~!])"
                            + "|NOT(?:(?=\\()|\\s++(?=(?:GET|HEAD|POST|PUT|PATCH|DELETE|OPTIONS)\\b"
                            + "|(?![A-Z]++[.,:;]?(?!\\S))\\S))");

    /** A word that ends as in a sentence: "TypeError:", "bash:" or "integers,". */
    private static final Pattern PROSE = Pattern.compile("[^-!\"'`(=<>]*[:,;]");

    private static final Pattern AND = Pattern.compile("(?i)and|&&");
    private static final Pattern OR = Pattern.compile("(?i)or|\\|\\|");

    /**
     * Extracts the negations from a text. A text with OR outside parentheses has none, since
     * TraceQL then tests each span. Neither has a text with the punctuation of a pasted message.
     *
     * @param conditionOf the condition for the text of a term without its sign
     */
    static Negations in(String text, KnownAttributes known, Function<String, String> conditionOf) {
        List<String> conditions = new ArrayList<>();
        List<String> rest = new ArrayList<>();
        Matcher sign = SIGN.matcher(text);
        Matcher term = TERM.matcher(text);
        boolean followsNegation = false;
        for (int at = 0; term.region(at, text.length()).find(); at = term.end()) {
            int start = term.start();
            Optional<String> negated;
            if (sign.region(start, text.length()).lookingAt()) {
                term.region(sign.end(), text.length()).lookingAt();
                negated = Optional.of(conditionOf.apply(bare(term.group())));
            } else if (OR.matcher(term.group()).matches()
                    || PROSE.matcher(term.group()).matches()) {
                return new Negations(List.of(), text);
            } else {
                negated =
                        term.group(1) == null
                                ? Optional.empty()
                                : FreeTextComparison.of(term)
                                        .opposite()
                                        .flatMap(one -> one.condition(known));
            }
            negated = negated.filter(condition -> !condition.isEmpty());
            if (negated.isPresent()) {
                conditions.add(negated.get());
                if (!rest.isEmpty() && AND.matcher(rest.getLast()).matches()) {
                    rest.removeLast();
                }
            } else if (!(followsNegation && AND.matcher(term.group()).matches())) {
                rest.add(text.substring(start, term.end()));
            }
            followsNegation = negated.isPresent();
        }
        return new Negations(conditions, conditions.isEmpty() ? text : String.join(" ", rest));
    }

    private static String bare(String term) {
        if (term.matches("\\(.*\\)")) {
            return term.substring(1, term.length() - 1);
        }
        return term.matches("'.*'") ? '"' + term.substring(1, term.length() - 1) + '"' : term;
    }

    /**
     * The query for all spans of the other traces. TraceQL has no operator for that, so it takes
     * all spans of the unwanted traces, and removes their parents and then their children. That
     * leaves a span that is alone, which the last filter tests. The web UI recognizes this form.
     */
    String query() {
        return "({ %1$s } && { }) !> (({ %1$s } && { }) !< { !(%1$s) })".formatted(condition());
    }

    /** The condition of the traces that a stage leaves out, if it is the {@link #query} of one. */
    static Optional<FieldExpression> conditionIn(Stage stage) {
        if (stage
                instanceof
                SpansetOperation(_, SpansetOperation(_, SpansetFilter first, _, _), _, _)) {
            String query = new Negations(List.of(first.expression().text()), "").query();
            if (TraceQl.isValid(query) && TraceQl.parse(query).text().equals(stage.text())) {
                return Optional.of(first.expression());
            }
        }
        return Optional.empty();
    }

    String condition() {
        return String.join(" || ", conditions);
    }
}
