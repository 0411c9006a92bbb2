package io.tempo.querier.api.text;

import com.fasterxml.jackson.databind.node.TextNode;

import io.tempo.core.traceql.FieldExpression;
import io.tempo.core.traceql.FieldExpression.BinaryOperation;
import io.tempo.core.traceql.FieldExpression.Field;
import io.tempo.core.traceql.FieldExpression.Literal;
import io.tempo.core.traceql.FieldExpression.Words;
import io.tempo.core.traceql.Operator;
import io.tempo.core.traceql.SpansetExpression.SpansetFilter;
import io.tempo.core.traceql.SpansetExpression.SpansetOperation;
import io.tempo.core.traceql.Stage;
import io.tempo.core.traceql.Static;
import io.tempo.core.traceql.TraceQl;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Writes parts of queries as a person would, with fewer parentheses than their canonical text. */
final class QueryFormatter {

    private static final Pattern REGEX_SYNTAX = Pattern.compile("[.+?^${}()|\\[\\]\\\\]");

    private static final Pattern WORDS = Pattern.compile("\\(?" + Words.NAME + "\\(");

    private QueryFormatter() {}

    /** The regular expression for a text in which a star stands for any characters. */
    static String wildcardRegex(String text) {
        return REGEX_SYNTAX.matcher(text).replaceAll("\\\\$0").replace("*", ".*");
    }

    static String filter(List<String> conditions) {
        return conditions.isEmpty() ? "{ }" : "{ " + String.join(" && ", conditions) + " }";
    }

    /**
     * The query for the spans that meet some conditions, in the traces that have the words among
     * them. Within one filter, {@code words()} would hold only for the spans with the most words.
     * The web UI recognizes this form.
     */
    static String withWordsAnywhere(List<String> conditions) {
        Map<Boolean, List<String>> areWords =
                conditions.stream()
                        .collect(Collectors.partitioningBy(one -> WORDS.matcher(one).lookingAt()));
        if (areWords.get(false).isEmpty()) {
            return filter(conditions);
        }
        return areWords.get(true).stream()
                        .map(words -> tracesWith(words) + " | ")
                        .collect(Collectors.joining())
                + filter(areWords.get(false));
    }

    private static String tracesWith(String words) {
        return "({ " + words + " } && { })";
    }

    /** The words of a stage that {@link #withWordsAnywhere} has written. */
    static Optional<Words> wordsOfTraces(Stage stage) {
        return stage instanceof SpansetOperation(_, SpansetFilter(Words words, _), _, _)
                        && TraceQl.parse(tracesWith(words.text())).text().equals(stage.text())
                ? Optional.of(words)
                : Optional.empty();
    }

    static String words(String text) {
        return Words.NAME + "(" + string(text) + ")";
    }

    /** A string literal; in backticks where that avoids escapes. */
    static String string(String text) {
        String quoted = TextNode.valueOf(text).toString();
        boolean isRawShorter =
                quoted.length() > text.length() + 2
                        && text.chars().noneMatch(c -> c == '`' || Character.isISOControl(c));
        return isRawShorter ? "`" + text + "`" : quoted;
    }

    /** An operand of {@code &&}. */
    static String condition(FieldExpression condition) {
        return switch (condition) {
            case Words words -> words(words.words().source());
            case BinaryOperation(var operator, Field field, Literal literal, _)
                    when !operator.isLogical() ->
                    field.text() + " " + operator.symbol() + " " + literal(literal);
            case BinaryOperation or
                    when or.operator() == Operator.OR
                            && !(or.left() instanceof BinaryOperation left
                                    && left.operator().isLogical()) ->
                    "(" + condition(or.left()) + " || " + condition(or.right()) + ")";
            case BinaryOperation other -> "(" + other.text() + ")";
            default -> condition.text();
        };
    }

    static String literal(Literal literal) {
        return literal.value() instanceof Static.StringValue(String text)
                ? string(text)
                : literal.text();
    }
}
