package io.tempo.core.traceql;

import io.tempo.core.traceql.FieldExpression.BinaryOperation;
import io.tempo.core.traceql.FieldExpression.Exists;
import io.tempo.core.traceql.FieldExpression.Field;
import io.tempo.core.traceql.FieldExpression.Literal;
import io.tempo.core.traceql.FieldExpression.NotExists;
import io.tempo.core.traceql.FieldExpression.UnaryOperation;
import io.tempo.core.traceql.FieldExpression.Words;
import io.tempo.core.traceql.SpansetExpression.SpansetFilter;

import java.util.List;
import java.util.Optional;

/**
 * The query of a tag endpoint, read as far as it can be used: it comes from an editor while its
 * user is still typing. Comparisons without a value, or with an empty one, count as true, and so
 * does the first condition that cannot be understood; what follows it is ignored. Missing braces
 * are added, and only the first stage counts. Whatever cannot be used at all means no filter.
 *
 * @param filter which spans to look at; empty for all
 */
public record TagQuery(Optional<SpansetFilter> filter) {

    /** Conditions that are given up, one after the other, until the rest can be understood. */
    private static final int MAX_REPAIRS = 8;

    /** Looks at all spans. */
    public static final TagQuery UNFILTERED = new TagQuery(Optional.empty());

    /** There are more alternatives than allowed. */
    public static final class TooManyGroupsException extends RuntimeException {

        private static final long serialVersionUID = 1L;

        TooManyGroupsException(int limit) {
            super(
                    "maximum condition groups reached (limit: "
                            + limit
                            + "). Reduce the number of OR conditions in the query",
                    null,
                    false,
                    false);
        }
    }

    /**
     * Reads a query; never fails for its syntax.
     *
     * @param maxGroups the most alternatives, above 0
     * @throws TooManyGroupsException with the message for the client
     */
    public static TagQuery parse(String text, int maxGroups) {
        if (maxGroups <= 0) {
            throw new IllegalArgumentException("maxGroups must be above 0: " + maxGroups);
        }
        Optional<SpansetFilter> filter = lenientParse(text).flatMap(TagQuery::firstFilter);
        if (filter.isEmpty() || hasOpenAlternative(filter.get().expression())) {
            return UNFILTERED;
        }
        FieldExpression expression = filter.get().expression();
        if (countGroups(expression) > maxGroups) {
            throw new TooManyGroupsException(maxGroups);
        }
        return new TagQuery(filter);
    }

    private static Optional<Query> lenientParse(String text) {
        List<Token> tokens = Lexer.tokens(text);
        if (!TagQueryRepair.hasEmptyValue(tokens)) {
            try {
                return Optional.of(strictParse(tokens));
            } catch (TraceQlException incomplete) {
                // Repaired below.
            }
        }
        List<Token> repaired = TagQueryRepair.repair(tokens);
        for (int i = 0; i < MAX_REPAIRS && !repaired.isEmpty(); i++) {
            try {
                return Optional.of(strictParse(repaired));
            } catch (TraceQlException mistake) {
                repaired = TagQueryRepair.before(repaired, mistake.at());
            }
        }
        return Optional.empty();
    }

    private static Query strictParse(List<Token> tokens) {
        Query query = new Parser(tokens).query();
        TraceQl.validate(query);
        return query;
    }

    private static Optional<SpansetFilter> firstFilter(Query query) {
        return switch (query.body()) {
            case Pipeline pipeline -> firstFilter(pipeline);
            case MetricsExpression.MetricsQuery metrics -> firstFilter(metrics.pipeline());
            case MetricsMath _ -> Optional.empty();
        };
    }

    private static Optional<SpansetFilter> firstFilter(Pipeline pipeline) {
        return pipeline.stages().getFirst() instanceof SpansetFilter filter
                ? Optional.of(filter)
                : Optional.empty();
    }

    /** Whether some group would have no comparison. */
    private static boolean hasOpenAlternative(FieldExpression expression) {
        if (expression instanceof BinaryOperation(Operator operator, var left, var right, _)
                && operator.isLogical()) {
            return operator == Operator.OR
                    ? hasOpenAlternative(left) || hasOpenAlternative(right)
                    : hasOpenAlternative(left) && hasOpenAlternative(right);
        }
        return !compares(expression);
    }

    private static boolean compares(FieldExpression expression) {
        return switch (expression) {
            case Exists _, NotExists _, Words _ -> true;
            case Literal _, Field _ -> false;
            case UnaryOperation operation -> compares(operation.operand());
            case BinaryOperation operation ->
                    operation.operator().isLogical()
                            ? compares(operation.left()) || compares(operation.right())
                            : operation.operator().isBoolean();
        };
    }

    /** The number of alternatives, or some number above every limit. */
    private static long countGroups(FieldExpression expression) {
        if (expression instanceof BinaryOperation(Operator operator, var left, var right, _)
                && operator.isLogical()) {
            long l = countGroups(left);
            long r = countGroups(right);
            return Math.min(1L + Integer.MAX_VALUE, operator == Operator.OR ? l + r : l * r);
        }
        return 1;
    }
}
