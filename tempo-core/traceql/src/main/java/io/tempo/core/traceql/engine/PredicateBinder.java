package io.tempo.core.traceql.engine;

import io.tempo.core.traceql.FieldExpression;
import io.tempo.core.traceql.FieldExpression.BinaryOperation;
import io.tempo.core.traceql.FieldExpression.Exists;
import io.tempo.core.traceql.FieldExpression.Field;
import io.tempo.core.traceql.FieldExpression.Literal;
import io.tempo.core.traceql.FieldExpression.NotExists;
import io.tempo.core.traceql.FieldExpression.UnaryOperation;
import io.tempo.core.traceql.FieldExpression.Words;
import io.tempo.core.traceql.Operator;
import io.tempo.core.traceql.SpanRelations;
import io.tempo.core.traceql.Static;
import io.tempo.core.traceql.UnaryOperator;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** Turns the expression of a filter into a {@link Predicate} on a table. Loads nothing. */
final class PredicateBinder {

    private final TableContext context;

    PredicateBinder(TableContext context) {
        this.context = context;
    }

    /** Binds the whole expression of a filter. */
    Predicate bind(FieldExpression expression) {
        List<FieldExpression> conditions = Conjunctions.conditions(expression);
        return conditions.size() > 1 ? bindConjunction(conditions) : bind(expression, false);
    }

    /** Binds an operand of {@code &&} or {@code ||}, whose conditions share no event or link. */
    Predicate bindOperand(FieldExpression expression) {
        return bind(expression, true);
    }

    private Predicate bind(FieldExpression expression, boolean inLogical) {
        return switch (expression) {
            case Literal literal ->
                    literal.value() instanceof Static.BooleanValue bool
                            ? new Predicate.Constant(bool.value())
                            : new Predicate.General(context, expression, false);
            case Field field ->
                    new FieldPredicate(
                            context, field, new FieldTest.Bool(true, inLogical, false), false);
            case Words words -> new Predicate.HasWords(context, words.words());
            case UnaryOperation unary -> bindUnary(unary);
            case Exists exists -> bindPresence(exists, exists.operand(), true);
            case NotExists not -> bindPresence(not, not.operand(), false);
            case BinaryOperation binary -> bindBinary(binary);
        };
    }

    private Predicate bindUnary(UnaryOperation unary) {
        if (unary.operator() == UnaryOperator.NOT) {
            if (unary.operand() instanceof Field field && !isChild(field)) {
                return new FieldPredicate(
                        context, field, new FieldTest.Bool(false, false, true), false);
            }
            Predicate operand = bind(unary.operand(), false);
            if (operand.isBoolean()) {
                return new Predicate.Not(operand);
            }
        }
        return new Predicate.General(context, unary, false);
    }

    private Predicate bindPresence(
            FieldExpression whole, FieldExpression operand, boolean present) {
        return operand instanceof Field field
                ? new FieldPredicate(context, field, new FieldTest.Presence(present), true)
                : new Predicate.General(context, whole, true);
    }

    private Predicate bindBinary(BinaryOperation binary) {
        Operator operator = binary.operator();
        if (operator == Operator.AND) {
            List<Predicate> operands = new ArrayList<>();
            flatten(binary, operands);
            return and(operands);
        }
        if (operator == Operator.OR) {
            return new Predicate.Or(
                    SpanRelations.operands(binary, Operator.OR).stream()
                            .map(this::bindAlternative)
                            .toArray(Predicate[]::new));
        }
        if (operator.isArithmetic()) {
            return new Predicate.General(context, binary, false);
        }
        if (binary.left() instanceof Field field && binary.right() instanceof Literal literal) {
            return compare(field, operator, literal.value());
        }
        if (binary.left() instanceof Literal literal
                && binary.right() instanceof Field field
                && !operator.isRegex()) {
            return compare(field, operator.flipped(), literal.value());
        }
        return new Predicate.General(context, binary, true);
    }

    private Predicate compare(Field field, Operator operator, Static literal) {
        return new FieldPredicate(
                context, field, FieldTest.Comparison.of(context.regexes, operator, literal), true);
    }

    /** In {@code !a || b}, an {@code a} of another type is no error, since {@code b} may be true. */
    private Predicate bindAlternative(FieldExpression operand) {
        return operand instanceof UnaryOperation(UnaryOperator operator, Field field, _)
                        && operator == UnaryOperator.NOT
                        && !isChild(field)
                ? new FieldPredicate(context, field, new FieldTest.Bool(false, false, false), false)
                : bindOperand(operand);
    }

    /** Collects the operands of nested conjunctions. */
    private void flatten(FieldExpression conjunction, List<Predicate> out) {
        for (FieldExpression operand : SpanRelations.operands(conjunction, Operator.AND)) {
            if (operand instanceof BinaryOperation nested && nested.operator() == Operator.AND) {
                flatten(nested, out);
            } else {
                out.add(bindOperand(operand));
            }
        }
    }

    private static Predicate and(List<Predicate> operands) {
        operands.sort(Comparator.comparingInt(Predicate::cost));
        return operands.size() == 1
                ? operands.get(0)
                : new Predicate.And(operands.toArray(Predicate[]::new));
    }

    private Predicate bindConjunction(List<FieldExpression> conditions) {
        EventOrLinkPredicate events = new EventOrLinkPredicate(context, Level.EVENT);
        EventOrLinkPredicate links = new EventOrLinkPredicate(context, Level.LINK);
        List<Predicate> operands = new ArrayList<>();
        for (FieldExpression condition : conditions) {
            Predicate bound = bindOperand(condition);
            if (Conjunctions.tests(condition, Level.EVENT)) {
                events.add(condition, bound);
            } else if (Conjunctions.tests(condition, Level.LINK)) {
                links.add(condition, bound);
            } else {
                operands.add(bound);
            }
        }
        if (events.size() > 0) {
            operands.add(events);
        }
        if (links.size() > 0) {
            operands.add(links);
        }
        return and(operands);
    }

    private static boolean isChild(Field field) {
        Level level = Column.of(field).level();
        return level == Level.EVENT || level == Level.LINK;
    }
}
