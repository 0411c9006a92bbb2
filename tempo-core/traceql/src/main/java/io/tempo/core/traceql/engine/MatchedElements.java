package io.tempo.core.traceql.engine;

import io.tempo.core.traceql.FieldExpression;
import io.tempo.core.traceql.FieldExpression.Attribute;
import io.tempo.core.traceql.FieldExpression.BinaryOperation;
import io.tempo.core.traceql.FieldExpression.Literal;
import io.tempo.core.traceql.Operator;
import io.tempo.core.traceql.Scope;

import java.util.BitSet;
import java.util.Optional;

/** The elements of an array that meet one comparison. Not thread-safe. */
final class MatchedElements implements MatchedSpanParts {

    private final TableContext context;
    private final Cell array;
    private final Operator operator;
    private final FieldExpression other;

    /** The compared attribute, if its scope is written differently; else null. */
    private final FieldSource alias;

    private final Cell element = new Cell();
    private final Cell otherValue = new Cell();
    private final Cell scratch = new Cell();
    private ValueNode otherNode;
    private TextTest regex;

    private MatchedElements(
            TableContext context,
            Cell array,
            FieldSource alias,
            Operator operator,
            FieldExpression other) {
        this.context = context;
        this.array = array;
        this.alias = alias;
        this.operator = operator;
        this.other = other;
    }

    /**
     * Creates the matcher; empty unless the condition compares the attribute.
     *
     * @param array has the attribute's value whenever {@link #find} is called
     */
    static Optional<MatchedSpanParts> of(
            TableContext context, Attribute attribute, Cell array, FieldExpression condition) {
        if (!(condition instanceof BinaryOperation test) || test.operator().isArithmetic()) {
            return Optional.empty();
        }
        boolean isLeft = mayBe(test.left(), attribute);
        if (!isLeft && !mayBe(test.right(), attribute)) {
            return Optional.empty();
        }
        Attribute compared = (Attribute) (isLeft ? test.left() : test.right());
        return Optional.of(
                new MatchedElements(
                        context,
                        array,
                        compared.scope() == attribute.scope()
                                ? null
                                : FieldSource.of(context, compared),
                        isLeft ? test.operator() : test.operator().flipped(),
                        isLeft ? test.right() : test.left()));
    }

    private static boolean mayBe(FieldExpression operand, Attribute attribute) {
        return operand instanceof Attribute named
                && named.name().equals(attribute.name())
                && named.origin() == attribute.origin()
                && (named.scope() == attribute.scope()
                        || includes(named.scope(), attribute.scope())
                        || includes(attribute.scope(), named.scope()));
    }

    private static boolean includes(Scope wide, Scope narrow) {
        return wide == Scope.UNSCOPED && (narrow == Scope.SPAN || narrow == Scope.RESOURCE);
    }

    @Override
    public BitSet find(Cursor at) {
        BitSet found = new BitSet();
        if (comparesArray(at) && loadOther(at)) {
            for (int i = 0; i < array.elementCount(); i++) {
                element.setElement(array, i);
                found.set(i, holds());
            }
        }
        // These two operators are false for the whole array if one element fails.
        boolean needsAll =
                operator == Operator.NOT_REGEX
                        || (operator == Operator.NOT_EQUAL && !(other instanceof Literal));
        return needsAll && found.cardinality() < array.elementCount() ? new BitSet() : found;
    }

    private boolean comparesArray(Cursor at) {
        if (alias == null) {
            return true;
        }
        alias.load(at, scratch);
        return Value.of(scratch).equals(Value.of(array));
    }

    private boolean loadOther(Cursor at) {
        if (otherNode == null) {
            otherNode = ValueNode.bind(context, other);
            if (operator.isRegex() && other instanceof Literal pattern) {
                regex = FieldTest.Comparison.of(context.regexes, operator, pattern.value()).text();
            }
        }
        try {
            otherNode.evaluate(at, otherValue);
            return true;
        } catch (TraceQlEvaluationException e) {
            // The filter did not get this far, or the query would have failed.
            return false;
        }
    }

    private boolean holds() {
        return operator.isRegex()
                ? element.type == Type.STRING
                        && regex.test(element.text, element.offset, element.length)
                : Operators.test(operator, element, otherValue, scratch);
    }
}
