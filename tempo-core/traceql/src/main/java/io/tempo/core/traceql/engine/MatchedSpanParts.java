package io.tempo.core.traceql.engine;

import io.tempo.core.traceql.FieldExpression;
import io.tempo.core.traceql.FieldExpression.Attribute;
import io.tempo.core.traceql.FieldExpression.BinaryOperation;
import io.tempo.core.traceql.FieldExpression.Field;
import io.tempo.core.traceql.Operator;
import io.tempo.core.traceql.Position;
import io.tempo.core.traceql.SpanRelations;
import io.tempo.core.traceql.SpansetExpression.SpansetFilter;
import io.tempo.core.traceql.SpansetExpression.SpansetOperation;
import io.tempo.core.traceql.SpansetExpression.WrappedPipeline;
import io.tempo.core.traceql.SpansetOperator;
import io.tempo.core.traceql.Stage;

import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Finds the parts of a span by which it has passed some stages. Parts are its events, its links, or
 * the elements of one of its arrays. Not thread-safe.
 */
@FunctionalInterface
interface MatchedSpanParts {

    /**
     * The parts of a span that has passed the stages, numbered from 0, in a new set. It is empty if
     * the span has passed for another reason.
     */
    BitSet find(Cursor at);

    /**
     * The events or links that have a field; empty if no filter tests them, or for other fields.
     */
    static Optional<MatchedSpanParts> ofChildren(
            TableContext context, Field field, List<Stage> stages) {
        Level level = Column.of(field).level();
        if (level != Level.EVENT && level != Level.LINK) {
            return Optional.empty();
        }
        return new Binder(context, condition -> MatchedEventsOrLinks.of(context, level, condition))
                .ofStages(stages, true);
    }

    /**
     * The elements of an attribute; empty if no filter compares it.
     *
     * @param array has the attribute's value whenever {@link #find} is called
     */
    static Optional<MatchedSpanParts> ofElements(
            TableContext context, Attribute attribute, Cell array, List<Stage> stages) {
        return new Binder(context, test -> MatchedElements.of(context, attribute, array, test))
                .ofStages(stages, true);
    }

    /** Combines the parts that single conditions match, as the query combines the conditions. */
    final class Binder {
        private final TableContext context;
        private final Function<FieldExpression, Optional<MatchedSpanParts>> ofCondition;

        private Binder(
                TableContext context,
                Function<FieldExpression, Optional<MatchedSpanParts>> ofCondition) {
            this.context = context;
            this.ofCondition = ofCondition;
        }

        /**
         * @param passed whether each span has passed these stages, and not only an alternative
         */
        private Optional<MatchedSpanParts> ofStages(List<Stage> stages, boolean passed) {
            return all(stages.stream().map(stage -> ofStage(stage, passed)));
        }

        private Optional<MatchedSpanParts> ofStage(Stage stage, boolean passed) {
            return switch (stage) {
                case SpansetFilter(FieldExpression filter, Position _) ->
                        ofExpression(filter)
                                .map(parts ->
                                        passed
                                                ? parts
                                                : new IfTrue(
                                                        context,
                                                        () -> binder().bind(filter),
                                                        parts));
                case SpansetOperation both
                        when both.operator().isStructural()
                                && both.operator().form() != SpansetOperator.Form.UNION ->
                        ofStage(both.right(), passed);
                case SpansetOperation both ->
                        any(Stream.of(ofStage(both.left(), false), ofStage(both.right(), false)));
                case WrappedPipeline wrapped -> ofStages(wrapped.pipeline().stages(), passed);
                case Stage.ScalarFilter _, Stage.GroupBy _, Stage.Coalesce _, Stage.Select _ ->
                        Optional.empty();
            };
        }

        private Optional<MatchedSpanParts> ofExpression(FieldExpression expression) {
            if (!(expression instanceof BinaryOperation chain && chain.operator().isLogical())) {
                return ofCondition.apply(expression);
            }
            Stream<FieldExpression> operands =
                    SpanRelations.operands(chain, chain.operator()).stream();
            return chain.operator() == Operator.AND
                    ? all(operands.map(this::ofExpression))
                    : any(operands.map(this::ofAlternative));
        }

        private Optional<MatchedSpanParts> ofAlternative(FieldExpression operand) {
            Optional<MatchedSpanParts> parts = ofExpression(operand);
            // A single condition that is false matches no part anyway.
            return operand instanceof BinaryOperation all && all.operator() == Operator.AND
                    ? parts.map(some -> new IfTrue(context, () -> binder().bindOperand(all), some))
                    : parts;
        }

        private PredicateBinder binder() {
            return new PredicateBinder(context);
        }

        private static Optional<MatchedSpanParts> all(Stream<Optional<MatchedSpanParts>> operands) {
            return combine(operands, true);
        }

        private static Optional<MatchedSpanParts> any(Stream<Optional<MatchedSpanParts>> operands) {
            return combine(operands, false);
        }

        private static Optional<MatchedSpanParts> combine(
                Stream<Optional<MatchedSpanParts>> operands, boolean prefersCommon) {
            List<MatchedSpanParts> present = operands.flatMap(Optional::stream).toList();
            return present.size() < 2
                    ? present.stream().findFirst()
                    : Optional.of(new Combined(present, prefersCommon));
        }
    }

    /**
     * The parts of any operand.
     *
     * @param prefersCommon whether only the parts count that all operands with parts have, unless
     *     there are none, as with {@code .tags = "a" && .tags = "b"}
     */
    record Combined(List<MatchedSpanParts> operands, boolean prefersCommon)
            implements MatchedSpanParts {
        @Override
        public BitSet find(Cursor at) {
            BitSet union = new BitSet();
            BitSet common = new BitSet();
            for (MatchedSpanParts operand : operands) {
                BitSet parts = operand.find(at);
                if (union.isEmpty()) {
                    common.or(parts);
                } else if (!parts.isEmpty()) {
                    common.and(parts);
                }
                union.or(parts);
            }
            return prefersCommon && !common.isEmpty() ? common : union;
        }
    }

    /** The parts of an alternative, for the spans that meet it as a whole. */
    final class IfTrue implements MatchedSpanParts {
        private final TableContext context;
        private final Supplier<Predicate> condition;
        private final MatchedSpanParts parts;
        private Bits spans;
        private boolean canFail;

        private IfTrue(
                TableContext context, Supplier<Predicate> condition, MatchedSpanParts parts) {
            this.context = context;
            this.condition = condition;
            this.parts = parts;
        }

        @Override
        public BitSet find(Cursor at) {
            BitSet found = parts.find(at);
            return found.isEmpty() || holds(at.span) ? found : new BitSet();
        }

        /** The filter may have skipped this alternative for a span on which it fails. */
        private boolean holds(int span) {
            if (spans == null) {
                spans = Bits.all(context.spanCount());
                canFail = !retain(spans);
            }
            if (!canFail) {
                return spans.get(span);
            }
            spans.clearAll();
            spans.set(span);
            return retain(spans) && spans.get(span);
        }

        private boolean retain(Bits some) {
            try {
                condition.get().retain(some);
                return true;
            } catch (TraceQlEvaluationException e) {
                return false;
            }
        }
    }
}
