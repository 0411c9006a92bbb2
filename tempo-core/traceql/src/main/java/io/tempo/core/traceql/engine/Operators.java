package io.tempo.core.traceql.engine;

import io.tempo.core.traceql.Operator;
import io.tempo.core.traceql.StaticOperations;

/**
 * What operators mean at run time (specification 4.2 to 4.5): nothing converts, what cannot be
 * compared compares as false, and only arithmetic can fail.
 */
final class Operators {

    private Operators() {}

    /**
     * {@code left operator right} for an operator with a boolean result, but for regular
     * expressions, which have a pattern on their right. An array holds if any element does; for
     * {@code !=}, if every element does.
     *
     * @param scratch overwritten
     * @throws TraceQlEvaluationException if both are arrays
     */
    static boolean test(Operator operator, Cell left, Cell right, Cell scratch) {
        if (operator == Operator.OR) {
            return hasTrue(left, scratch) || hasTrue(right, scratch);
        }
        boolean leftArray = Type.isArray(left.type);
        boolean rightArray = Type.isArray(right.type);
        if (!leftArray && !rightArray) {
            return testScalars(operator, left, right);
        }
        if (leftArray && rightArray) {
            throw new TraceQlEvaluationException(
                    "cannot evaluate "
                            + operator
                            + ": both of its operands are arrays, and at most one may be");
        }
        Cell array = leftArray ? left : right;
        Cell scalar = leftArray ? right : left;
        byte element = Type.elementType(array.type);
        if (!Type.meet(element, scalar.type)
                || !Type.allows(element, operator)
                || !Type.allows(scalar.type, operator)) {
            return false;
        }
        boolean every = operator == Operator.NOT_EQUAL;
        for (int i = 0; i < array.elementCount(); i++) {
            scratch.setElement(array, i);
            boolean holds =
                    leftArray
                            ? testScalars(operator, scratch, scalar)
                            : testScalars(operator, scalar, scratch);
            if (holds != every) {
                return holds;
            }
        }
        return every;
    }

    /** Whether a value is true, or an array with such an element. */
    private static boolean hasTrue(Cell value, Cell scratch) {
        for (int i = 0; Type.isArray(value.type) && i < value.elementCount(); i++) {
            scratch.setElement(value, i);
            if (scratch.isTrue()) {
                return true;
            }
        }
        return value.isTrue();
    }

    private static boolean testScalars(Operator operator, Cell left, Cell right) {
        if (!Type.meet(left.type, right.type)
                || !Type.allows(left.type, operator)
                || !Type.allows(right.type, operator)) {
            return false;
        }
        return switch (operator) {
            case EQUAL -> equal(left, right);
            case NOT_EQUAL -> !equal(left, right);
            case LESS, LESS_EQUAL, GREATER, GREATER_EQUAL -> ordered(operator, left, right);
            case AND -> left.bits != 0 && right.bits != 0;
            case OR, ADD, SUBTRACT, MULTIPLY, DIVIDE, MODULO, POWER, REGEX, NOT_REGEX ->
                    throw new IllegalArgumentException("not a plain comparison: " + operator);
        };
    }

    /** Whether two scalars whose types meet are equal. */
    static boolean equal(Cell left, Cell right) {
        if (left.type == Type.STRING) {
            return left.equalText(right);
        }
        if (left.type == Type.FLOAT || right.type == Type.FLOAT) {
            return left.number() == right.number();
        }
        return left.bits == right.bits;
    }

    private static boolean ordered(Operator operator, Cell left, Cell right) {
        if (left.type == Type.STRING) {
            return operator.holds(left.compareText(right));
        }
        if (left.type == Type.INT && right.type == Type.INT) {
            return operator.holds(Long.compare(left.bits, right.bits));
        }
        return operator.holds(left.number(), right.number());
    }

    /**
     * {@code left operator right} for an arithmetic operator; {@code false} where an operand is not
     * a number.
     *
     * @throws TraceQlEvaluationException if an operand is an array, or for an integer division by
     *     zero
     */
    static void calculate(Operator operator, Cell left, Cell right, Cell out) {
        if (Type.isArray(left.type) || Type.isArray(right.type)) {
            throw new TraceQlEvaluationException(
                    "cannot evaluate " + operator + ": an operand is an array");
        }
        if (!Type.isNumeric(left.type) || !Type.isNumeric(right.type)) {
            out.setBool(false);
        } else if (left.type == Type.INT && right.type == Type.INT) {
            if (right.bits == 0 && (operator == Operator.DIVIDE || operator == Operator.MODULO)) {
                throw new TraceQlEvaluationException("integer division by zero");
            }
            out.setInt(StaticOperations.integerArithmetic(operator, left.bits, right.bits));
        } else {
            out.setFloat(StaticOperations.ofDoubles(operator, left.number(), right.number()));
        }
    }
}
