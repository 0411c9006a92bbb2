package io.tempo.core.index.rollup;

import io.tempo.core.index.rows.SpanConditionEvaluator;
import io.tempo.core.traceql.FieldExpression;
import io.tempo.core.traceql.FieldExpression.Attribute;
import io.tempo.core.traceql.FieldExpression.BinaryOperation;
import io.tempo.core.traceql.FieldExpression.Exists;
import io.tempo.core.traceql.FieldExpression.Field;
import io.tempo.core.traceql.FieldExpression.IntrinsicField;
import io.tempo.core.traceql.FieldExpression.Literal;
import io.tempo.core.traceql.FieldExpression.NotExists;
import io.tempo.core.traceql.FieldExpression.UnaryOperation;
import io.tempo.core.traceql.MetricsFunction;
import io.tempo.core.traceql.Operator;
import io.tempo.core.traceql.Position;
import io.tempo.core.traceql.Scope;
import io.tempo.core.traceql.SpansetExpression.SpansetFilter;
import io.tempo.core.traceql.SpansetExpression.SpansetOperation;
import io.tempo.core.traceql.SpansetOperator;
import io.tempo.core.traceql.Stage;
import io.tempo.core.traceql.Static;
import io.tempo.core.traceql.UnaryOperator;
import io.tempo.core.traceql.engine.QueryPlan;
import io.tempo.core.traceql.metrics.Aggregation;
import io.tempo.core.traceql.metrics.ExemplarSlots;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;

/**
 * One metrics function of a query, translated to the groups of a view. Immutable.
 *
 * @param dimensions the dimensions that it reads, as a mask of {@link RollupView#bit}s
 * @param conditions the conjuncts of the filter
 * @param filter selects rows of {@link RollupGroups#table()}
 * @param by the fields by which these rows are grouped
 * @param precision the required duration precision; empty if the function needs {@link
 *     DurationTotals} instead
 */
record RollupViewQuery(
        RollupView view,
        int dimensions,
        List<Condition> conditions,
        QueryPlan filter,
        List<Field> by,
        Optional<DurationPrecision> precision,
        ExemplarSlots exemplars) {

    /** A condition on groups, and the dimensions that it reads. */
    record Condition(FieldExpression expression, int dimensions) {}

    /**
     * Returns the filter without its conditions on the {@code unknown} dimensions, so it selects
     * all groups that may match.
     */
    QueryPlan filterWithout(int unknown) {
        return plan(conditions, unknown);
    }

    private static QueryPlan plan(List<Condition> conditions, int unknown) {
        return SpanConditionEvaluator.plan(
                conditions.stream()
                        .filter(one -> (one.dimensions & unknown) == 0)
                        .map(Condition::expression)
                        .toList());
    }

    /** Translates a function for the first view that can answer it; empty if none can. */
    static Optional<RollupViewQuery> of(Aggregation aggregation) {
        for (RollupView view : RollupView.values()) {
            Optional<RollupViewQuery> query = new Translation(view).of(aggregation);
            if (query.isPresent()) {
                return query;
            }
        }
        return Optional.empty();
    }

    boolean isWeighted() {
        return (dimensions & view.weightBit) != 0;
    }

    boolean hasExemplars() {
        return exemplars.count() > 0;
    }

    private static Optional<DurationPrecision> precision(MetricsFunction.OverTime function) {
        return switch (function.function()) {
            case RATE, COUNT_OVER_TIME -> Optional.of(DurationPrecision.NONE);
            case HISTOGRAM_OVER_TIME -> Optional.of(DurationPrecision.POWERS_OF_TWO);
            case QUANTILE_OVER_TIME -> Optional.of(DurationPrecision.SKETCH);
            case MIN_OVER_TIME, MAX_OVER_TIME, SUM_OVER_TIME, AVG_OVER_TIME -> Optional.empty();
        };
    }

    /** Rewrites a query to use a view's dimensions, and tracks whether they cover all of it. */
    private static final class Translation {
        private final RollupView view;
        private final List<Condition> conditions = new ArrayList<>();
        private final List<String> required;
        private final List<String> unmet;
        private boolean covered = true;
        private int dimensions;

        Translation(RollupView view) {
            this.view = view;
            this.required = view.conditions.stream().map(FieldExpression::text).toList();
            this.unmet = new ArrayList<>(required);
        }

        Optional<RollupViewQuery> of(Aggregation aggregation) {
            MetricsFunction.OverTime function = aggregation.function();
            Optional<DurationPrecision> precision = precision(function);
            ExemplarSlots exemplars = aggregation.exemplars();
            boolean wantsExemplars = exemplars.count() > 0;
            if (((wantsExemplars || precision.isEmpty()) && view != RollupView.OPERATIONS)
                    || !function.argument().map(this::isMeasure).orElse(true)) {
                return Optional.empty();
            }
            dimensions = aggregation.isWeighted() ? view.weightBit : 0;
            addStages(aggregation.pipeline().stages());
            List<Field> by = function.by().stream().map(this::field).toList();
            return covered && unmet.isEmpty()
                    ? Optional.of(
                            new RollupViewQuery(
                                    view,
                                    dimensions,
                                    List.copyOf(conditions),
                                    plan(conditions, 0),
                                    by,
                                    precision,
                                    exemplars))
                    : Optional.empty();
        }

        private boolean isMeasure(Field field) {
            return field instanceof IntrinsicField named && named.intrinsic() == view.measure;
        }

        private void addStages(List<Stage> stages) {
            int next = 0;
            // ({ a } && { b }) | { b } selects the spans matching b in traces with a match for a.
            if (stages.size() > 1
                    && stages.getFirst() instanceof SpansetOperation both
                    && both.operator() == SpansetOperator.AND
                    && both.left() instanceof SpansetFilter anywhere
                    && both.right().text().equals(stages.get(1).text())) {
                Optional<FieldExpression> inTrace =
                        stored(RollupDimension.Type.IN_TRACE, anywhere.expression());
                covered &= inTrace.isPresent();
                inTrace.ifPresent(test -> conditions.add(new Condition(test, dimensions)));
                next++;
            }
            for (Stage stage : stages.subList(next, stages.size())) {
                if (stage instanceof SpansetFilter filter) {
                    addConjunction(filter.expression());
                } else {
                    covered = false;
                }
            }
        }

        private void addConjunction(FieldExpression conjunction) {
            Deque<FieldExpression> open = new ArrayDeque<>(List.of(conjunction));
            while (covered && !open.isEmpty()) {
                FieldExpression next = open.pop();
                if (next instanceof BinaryOperation both && both.operator() == Operator.AND) {
                    open.push(both.right());
                    open.push(both.left());
                } else if (required.contains(next.text())) {
                    unmet.remove(next.text());
                } else {
                    int before = dimensions;
                    dimensions = 0;
                    FieldExpression translated = condition(next);
                    conditions.add(new Condition(translated, dimensions));
                    dimensions |= before;
                }
            }
        }

        /**
         * Translates a condition. Accepts only expressions that are boolean for every span, so that
         * evaluation cannot fail.
         */
        private FieldExpression condition(FieldExpression expression) {
            return switch (expression) {
                case Literal literal when literal.value() instanceof Static.BooleanValue -> literal;
                case Exists(Field field, Position at) -> new Exists(field(field), at);
                case NotExists(Field field, Position at) -> new NotExists(field(field), at);
                case UnaryOperation not when not.operator() == UnaryOperator.NOT ->
                        new UnaryOperation(not.operator(), condition(not.operand()), not.at());
                case BinaryOperation logical when logical.operator().isLogical() ->
                        new BinaryOperation(
                                logical.operator(),
                                condition(logical.left()),
                                condition(logical.right()),
                                logical.at());
                case BinaryOperation comparison when !comparison.operator().isArithmetic() ->
                        stored(RollupDimension.Type.CONDITION, comparison)
                                .orElseGet(() -> comparison(comparison));
                default -> uncovered(expression);
            };
        }

        private FieldExpression comparison(BinaryOperation comparison) {
            return new BinaryOperation(
                    comparison.operator(),
                    operand(comparison.left()),
                    operand(comparison.right()),
                    comparison.at());
        }

        private FieldExpression operand(FieldExpression operand) {
            return switch (operand) {
                case Literal literal -> literal;
                case Field field -> field(field);
                default -> uncovered(operand);
            };
        }

        private Field field(Field field) {
            covered &=
                    use(RollupDimension.Type.TEXT, field)
                            .or(() -> use(RollupDimension.Type.CODE, field))
                            .isPresent();
            return field;
        }

        /**
         * Returns a test of the dimension that stores this condition's result; empty if the view
         * has none.
         */
        private Optional<FieldExpression> stored(
                RollupDimension.Type type, FieldExpression condition) {
            Position at = condition.at();
            Literal yes = new Literal(Static.TRUE, at);
            return use(type, condition)
                    .map(found -> new BinaryOperation(Operator.EQUAL, column(found, at), yes, at));
        }

        private Optional<RollupDimension> use(
                RollupDimension.Type type, FieldExpression expression) {
            Optional<RollupDimension> found =
                    view.dimensions.stream()
                            .filter(one ->
                                    one.type() == type && one.text().equals(expression.text()))
                            .findFirst();
            found.ifPresent(one -> dimensions |= view.bit(one));
            return found;
        }

        private static Attribute column(RollupDimension dimension, Position at) {
            return new Attribute(Scope.SPAN, dimension.key(), at);
        }

        private <T> T uncovered(T expression) {
            covered = false;
            return expression;
        }
    }
}
