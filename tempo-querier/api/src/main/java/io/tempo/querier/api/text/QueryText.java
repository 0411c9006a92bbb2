package io.tempo.querier.api.text;

import com.fasterxml.jackson.databind.node.TextNode;

import io.tempo.core.traceql.FieldExpression;
import io.tempo.core.traceql.FieldExpression.BinaryOperation;
import io.tempo.core.traceql.FieldExpression.Field;
import io.tempo.core.traceql.FieldExpression.Literal;
import io.tempo.core.traceql.FieldExpression.Words;
import io.tempo.core.traceql.Operator;
import io.tempo.core.traceql.Static;

import java.util.List;
import java.util.regex.Pattern;

/** Writes parts of queries as a person would, with fewer parentheses than their canonical text. */
final class QueryText {

    private static final Pattern REGEX_SYNTAX = Pattern.compile("[.+?^${}()|\\[\\]\\\\]");

    private QueryText() {}

    /** The regular expression for a text in which a star stands for any characters. */
    static String wildcardRegex(String text) {
        return REGEX_SYNTAX.matcher(text).replaceAll("\\\\$0").replace("*", ".*");
    }

    static String filter(List<String> conditions) {
        return conditions.isEmpty() ? "{ }" : "{ " + String.join(" && ", conditions) + " }";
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
