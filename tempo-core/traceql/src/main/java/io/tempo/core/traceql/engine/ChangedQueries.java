package io.tempo.core.traceql.engine;

import io.tempo.core.traceql.FieldExpression;
import io.tempo.core.traceql.FieldExpression.Attribute;
import io.tempo.core.traceql.FieldExpression.BinaryOperation;
import io.tempo.core.traceql.FieldExpression.Exists;
import io.tempo.core.traceql.FieldExpression.Field;
import io.tempo.core.traceql.FieldExpression.Literal;
import io.tempo.core.traceql.FieldExpression.NotExists;
import io.tempo.core.traceql.FieldExpression.UnaryOperation;
import io.tempo.core.traceql.Pipeline;
import io.tempo.core.traceql.ScalarExpression;
import io.tempo.core.traceql.SpansetExpression.SpansetFilter;
import io.tempo.core.traceql.SpansetExpression.SpansetOperation;
import io.tempo.core.traceql.SpansetExpression.WrappedPipeline;
import io.tempo.core.traceql.Stage;

import java.util.List;
import java.util.stream.Stream;

/**
 * Tells which queries may find other traces than they did up to version 0.11. Such a change must
 * not delete traces unannounced. Thread-safe.
 */
public final class ChangedQueries {

    private ChangedQueries() {}

    /** Whether a validated pipeline may find other traces, in any data. */
    public static boolean includes(Pipeline pipeline) {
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
                .flatMap(ChangedQueries::aggregated)
                .flatMap(ChangedQueries::values)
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
                            .flatMap(ChangedQueries::values)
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
                        || !shared.stream().allMatch(ChangedQueries::isPlain)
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
        return pipeline.stages().stream().flatMap(ChangedQueries::stages);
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
