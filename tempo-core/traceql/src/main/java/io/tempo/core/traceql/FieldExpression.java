package io.tempo.core.traceql;

/** An expression on a single span. */
public sealed interface FieldExpression
        permits FieldExpression.BinaryOperation,
                FieldExpression.UnaryOperation,
                FieldExpression.Literal,
                FieldExpression.Exists,
                FieldExpression.NotExists,
                FieldExpression.Words,
                FieldExpression.Field {

    /** Where it starts; for a binary operation, where its operator stands. */
    Position at();

    /** Canonical text. */
    default String text() {
        return CanonicalText.of(this);
    }

    /**
     * Two operands and an operator. The text of the literal beside {@code trace:id} has no leading
     * zeros. In a checked query the right operand of a regular expression match is a string
     * literal.
     */
    record BinaryOperation(
            Operator operator, FieldExpression left, FieldExpression right, Position at)
            implements FieldExpression {}

    /** {@code -x} or {@code !x}. */
    record UnaryOperation(UnaryOperator operator, FieldExpression operand, Position at)
            implements FieldExpression {}

    /** A constant; constants joined by operators are folded into one, where that can succeed. */
    record Literal(Static value, Position at) implements FieldExpression {}

    /** {@code x != nil}. */
    record Exists(FieldExpression operand, Position at) implements FieldExpression {}

    /** {@code x = nil}. */
    record NotExists(FieldExpression operand, Position at) implements FieldExpression {}

    /**
     * {@code words("…")}: true for the spans that have the most of the words, in a trace that has
     * all of them.
     */
    record Words(SearchWords words, Position at) implements FieldExpression {

        /** The function's name. */
        public static final String NAME = "words";
    }

    /** Something that a span has: an attribute or an intrinsic. */
    sealed interface Field extends FieldExpression permits Attribute, IntrinsicField {

        /** The span from which the value is read. */
        default AttributeOrigin origin() {
            return AttributeOrigin.OWN;
        }
    }

    /**
     * An attribute: {@code span.http.method}.
     *
     * @param scope where it is looked up
     * @param origin the span on which it is looked up; unless that is {@link AttributeOrigin#OWN}, the scope
     *     is {@link Scope#UNSCOPED}, {@link Scope#SPAN} or {@link Scope#RESOURCE}
     * @param name its key, without quotes and escapes
     */
    record Attribute(Scope scope, AttributeOrigin origin, String name, Position at) implements Field {

        /** An attribute of the span itself. */
        public Attribute(Scope scope, String name, Position at) {
            this(scope, AttributeOrigin.OWN, name, at);
        }

        /** The same attribute, looked up on the span itself. */
        public Attribute own() {
            return new Attribute(scope, name, at);
        }
    }

    /** An intrinsic: {@code duration}. */
    record IntrinsicField(Intrinsic intrinsic, Position at) implements Field {}
}
