package io.tempo.core.traceql.engine;

import io.tempo.core.traceql.FieldExpression;
import io.tempo.core.traceql.FieldExpression.Attribute;
import io.tempo.core.traceql.FieldExpression.BinaryOperation;
import io.tempo.core.traceql.FieldExpression.Exists;
import io.tempo.core.traceql.FieldExpression.Field;
import io.tempo.core.traceql.FieldExpression.Literal;
import io.tempo.core.traceql.FieldExpression.NotExists;
import io.tempo.core.traceql.FieldExpression.UnaryOperation;
import io.tempo.core.traceql.FieldExpression.Words;
import io.tempo.core.traceql.Intrinsic;
import io.tempo.core.traceql.Operator;
import io.tempo.core.traceql.Pipeline;
import io.tempo.core.traceql.ScalarExpression;
import io.tempo.core.traceql.SpansetExpression.SpansetFilter;
import io.tempo.core.traceql.SpansetExpression.SpansetOperation;
import io.tempo.core.traceql.SpansetExpression.WrappedPipeline;
import io.tempo.core.traceql.Stage;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Identifies the queries that may match other traces than in earlier releases, so that retention
 * rules do not delete traces unannounced. Each release that changes what a query matches raises the
 * revision. Thread-safe.
 */
public final class QuerySemanticsRevision {

    /** The revision of versions 0.12 and 0.13; earlier ones have 0. */
    public static final int OF_0_13 = 1;

    /** The revision of this version. */
    public static final int REVISION = 2;

    private static final Set<Intrinsic> COMPUTED =
            Set.of(
                    Intrinsic.SPAN_OUTCOME,
                    Intrinsic.TRACE_OUTCOME,
                    Intrinsic.OPERATION,
                    Intrinsic.CALL_TARGET,
                    Intrinsic.CALL_OUTCOME);

    private QuerySemanticsRevision() {}

    /**
     * The revisions from which on a validated pipeline may find other traces, in ascending order.
     */
    public static List<Integer> revisions(Pipeline pipeline) {
        List<Integer> revisions = new ArrayList<>();
        if (hasMixedTypesOrSharedEvents(pipeline)) {
            revisions.add(1);
        }
        if (stages(pipeline)
                .flatMap(QuerySemanticsRevision::expressions)
                .anyMatch(one -> hasOptionalAlternative(one) || hasComputedName(one))) {
            revisions.add(2);
        }
        return revisions;
    }

    /**
     * Revision 2 has other rules for outcomes, and for the names of operations and dependencies.
     */
    private static boolean hasComputedName(FieldExpression expression) {
        return switch (expression) {
            case BinaryOperation both ->
                    hasComputedName(both.left()) || hasComputedName(both.right());
            case UnaryOperation unary -> hasComputedName(unary.operand());
            case Exists exists -> hasComputedName(exists.operand());
            case NotExists not -> hasComputedName(not.operand());
            case FieldExpression.IntrinsicField(Intrinsic intrinsic, _) ->
                    COMPUTED.contains(intrinsic);
            case Attribute _, Literal _, Words _ -> false;
        };
    }

    /** Before revision 2, {@code ||} was false if an operand was missing or of another type. */
    private static boolean hasOptionalAlternative(FieldExpression expression) {
        return switch (expression) {
            case BinaryOperation both ->
                    (both.operator() == Operator.OR
                                    && !(isAlwaysBoolean(both.left())
                                            && isAlwaysBoolean(both.right())))
                            || hasOptionalAlternative(both.left())
                            || hasOptionalAlternative(both.right());
            case UnaryOperation unary -> hasOptionalAlternative(unary.operand());
            case Exists exists -> hasOptionalAlternative(exists.operand());
            case NotExists not -> hasOptionalAlternative(not.operand());
            case Field _, Literal _, Words _ -> false;
        };
    }

    private static boolean isAlwaysBoolean(FieldExpression operand) {
        return switch (operand) {
            case Field _ -> false;
            case UnaryOperation unary -> isAlwaysBoolean(unary.operand());
            case BinaryOperation both -> !both.operator().isArithmetic();
            case Literal _, Exists _, NotExists _, Words _ -> true;
        };
    }

    private static Stream<FieldExpression> expressions(Stage stage) {
        return stage instanceof SpansetFilter filter
                ? Stream.of(filter.expression())
                : Stream.concat(aggregated(stage), grouped(stage));
    }

    /** Revision 1 combines ints and floats in aggregates, and tests conditions on one event. */
    private static boolean hasMixedTypesOrSharedEvents(Pipeline pipeline) {
        boolean onlyFilters =
                pipeline.stages().stream()
                        .allMatch(
                                one -> one instanceof SpansetFilter || one instanceof Stage.Select);
        List<Stage> stages = stages(pipeline).toList();
        List<FieldExpression> filters =
                stages.stream()
                        .filter(SpansetFilter.class::isInstance)
                        .map(stage -> ((SpansetFilter) stage).expression())
                        .toList();
        // The first value decided the type of an aggregate. Only attributes have mixed types.
        if (stages.stream()
                .flatMap(QuerySemanticsRevision::aggregated)
                .flatMap(QuerySemanticsRevision::values)
                .anyMatch(Attribute.class::isInstance)) {
            return true;
        }
        for (Level level : List.of(Level.EVENT, Level.LINK)) {
            if (filters.stream().anyMatch(filter -> wasLooser(filter, level, onlyFilters))) {
                return true;
            }
            // Groups and aggregates took the first event, whether or not it had matched.
            if (filters.stream().anyMatch(filter -> Fields.mentions(filter, level))
                    && stages.stream()
                            .flatMap(stage -> Stream.concat(aggregated(stage), grouped(stage)))
                            .flatMap(QuerySemanticsRevision::values)
                            .anyMatch(field -> Fields.mentions(field, level))) {
                return true;
            }
        }
        return false;
    }

    /**
     * Conditions shared an event only in a pipeline of filters that had plain comparisons alone.
     */
    private static boolean wasLooser(FieldExpression filter, Level level, boolean onlyFilters) {
        List<FieldExpression> all = Conjunctions.conditions(filter);
        List<FieldExpression> shared =
                all.stream().filter(condition -> Conjunctions.tests(condition, level)).toList();
        return shared.size() > 1
                && (!onlyFilters
                        || !shared.stream().allMatch(QuerySemanticsRevision::isPlain)
                        || all.stream()
                                .anyMatch(one ->
                                        one instanceof Field || one instanceof UnaryOperation));
    }

    private static boolean isPlain(FieldExpression condition) {
        return condition instanceof BinaryOperation(_, Field _, Literal _, _)
                || condition instanceof BinaryOperation(_, Literal _, Field _, _)
                || condition instanceof Exists(Field _, _)
                || condition instanceof NotExists(Field _, _);
    }

    /** All stages, also those within operations and parentheses. */
    private static Stream<Stage> stages(Pipeline pipeline) {
        return pipeline.stages().stream().flatMap(QuerySemanticsRevision::stages);
    }

    private static Stream<Stage> stages(Stage stage) {
        return switch (stage) {
            case SpansetOperation both -> Stream.concat(stages(both.left()), stages(both.right()));
            case WrappedPipeline wrapped -> stages(wrapped.pipeline());
            default -> Stream.of(stage);
        };
    }

    private static Stream<FieldExpression> grouped(Stage stage) {
        return stage instanceof Stage.GroupBy by ? Stream.of(by.expression()) : Stream.empty();
    }

    private static Stream<FieldExpression> aggregated(Stage stage) {
        return stage instanceof Stage.ScalarFilter filter
                ? Stream.concat(aggregated(filter.left()), aggregated(filter.right()))
                : Stream.empty();
    }

    private static Stream<FieldExpression> aggregated(ScalarExpression scalar) {
        return switch (scalar) {
            case ScalarExpression.Aggregate aggregate -> aggregate.argument().stream();
            case ScalarExpression.ScalarOperation both ->
                    Stream.concat(aggregated(both.left()), aggregated(both.right()));
            case ScalarExpression.ScalarLiteral _, ScalarExpression.PipelineAggregate _ ->
                    Stream.empty();
        };
    }

    /** The fields that an expression computes its value from, other than by comparing them. */
    private static Stream<Field> values(FieldExpression expression) {
        return switch (expression) {
            case Field field -> Stream.of(field);
            case UnaryOperation unary -> values(unary.operand());
            case BinaryOperation both when both.operator().isArithmetic() ->
                    Stream.concat(values(both.left()), values(both.right()));
            default -> Stream.empty();
        };
    }
}
