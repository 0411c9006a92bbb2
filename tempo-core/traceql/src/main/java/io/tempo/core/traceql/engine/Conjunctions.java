package io.tempo.core.traceql.engine;

import io.tempo.core.traceql.FieldExpression;
import io.tempo.core.traceql.FieldExpression.BinaryOperation;
import io.tempo.core.traceql.FieldExpression.UnaryOperation;
import io.tempo.core.traceql.Operator;
import io.tempo.core.traceql.SpanRelations;

import java.util.ArrayList;
import java.util.List;

/** Determines which conditions of a filter must be met by the same event, or by the same link. */
final class Conjunctions {

    private Conjunctions() {}

    /**
     * The conditions that a filter joins with {@code &&}; none if it also joins with {@code ||}.
     */
    static List<FieldExpression> conditions(FieldExpression filter) {
        List<FieldExpression> conditions = new ArrayList<>();
        return add(filter, conditions) ? conditions : List.of();
    }

    private static boolean add(FieldExpression expression, List<FieldExpression> conditions) {
        for (FieldExpression operand : SpanRelations.operands(expression, Operator.AND)) {
            if (!(operand instanceof BinaryOperation nested && nested.operator().isLogical())) {
                conditions.add(operand);
            } else if (nested.operator() == Operator.OR || !add(nested, conditions)) {
                return false;
            }
        }
        return true;
    }

    /** Whether a condition asks for an event (link). A negation asks that there is none. */
    static boolean tests(FieldExpression condition, Level level) {
        return !(condition instanceof UnaryOperation) && Fields.mentions(condition, level);
    }
}
