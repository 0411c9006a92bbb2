package io.tempo.core.traceql.engine;

import io.tempo.core.traceql.Operator;
import io.tempo.core.traceql.ScalarExpression;
import io.tempo.core.traceql.Stage;
import io.tempo.core.traceql.Static;

import java.util.List;

/**
 * A side of a scalar filter, bound to a table: a number computed from a spanset. Not thread-safe.
 */
abstract class ScalarNode {

    /** A spanset on its way through a scalar filter; gains an attribute per aggregate. */
    static final class Frame {
        final SpanSet input;
        SpanSet result;

        Frame(SpanSet input) {
            this.input = input;
            this.result = input;
        }
    }

    /** The scalar of {@code frame.input}; nil if there is none. */
    abstract void evaluate(Frame frame, Cell out);

    static ScalarNode bind(TableContext context, ScalarExpression expression, List<Stage> before) {
        return switch (expression) {
            case ScalarExpression.ScalarLiteral literal -> new Constant(literal.value());
            case ScalarExpression.Aggregate aggregate ->
                    new OfSpans(aggregate.text(), new Aggregator(context, aggregate, before));
            case ScalarExpression.ScalarOperation operation ->
                    new Operation(
                            operation.operator(),
                            bind(context, operation.left(), before),
                            bind(context, operation.right(), before));
            case ScalarExpression.PipelineAggregate _ ->
                    throw new IllegalArgumentException("validation refuses " + expression.text());
        };
    }

    private static final class Constant extends ScalarNode {
        private final Cell value = new Cell();

        Constant(Static literal) {
            value.set(literal);
        }

        @Override
        void evaluate(Frame frame, Cell out) {
            out.set(value);
        }
    }

    private static final class OfSpans extends ScalarNode {
        private final String key;
        private final Aggregator aggregator;

        OfSpans(String key, Aggregator aggregator) {
            this.key = key;
            this.aggregator = aggregator;
        }

        @Override
        void evaluate(Frame frame, Cell out) {
            aggregator.aggregate(frame.input, out);
            if (out.type != Type.NIL) {
                frame.result = frame.result.with(new SpanSet.Attribute(key, Value.of(out)));
            }
        }
    }

    private static final class Operation extends ScalarNode {
        private final Operator operator;
        private final ScalarNode left;
        private final ScalarNode right;
        private final Cell rightValue = new Cell();

        Operation(Operator operator, ScalarNode left, ScalarNode right) {
            this.operator = operator;
            this.left = left;
            this.right = right;
        }

        @Override
        void evaluate(Frame frame, Cell out) {
            left.evaluate(frame, out);
            right.evaluate(frame, rightValue);
            Operators.calculate(operator, out, rightValue, out);
        }
    }
}
