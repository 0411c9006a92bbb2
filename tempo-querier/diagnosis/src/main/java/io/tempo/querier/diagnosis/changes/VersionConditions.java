package io.tempo.querier.diagnosis.changes;

import io.tempo.core.traceql.FieldExpression;
import io.tempo.core.traceql.FieldExpression.Attribute;
import io.tempo.core.traceql.FieldExpression.BinaryOperation;
import io.tempo.core.traceql.Pipeline;
import io.tempo.core.traceql.SpanRelations;
import io.tempo.core.traceql.SpansetExpression.SpansetFilter;
import io.tempo.core.traceql.SpansetExpression.SpansetOperation;
import io.tempo.core.traceql.SpansetExpression.WrappedPipeline;
import io.tempo.core.traceql.Stage;
import io.tempo.core.traceql.TraceQl;

import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Finds the conditions of a search on {@code service.version}. */
final class VersionConditions {

    private VersionConditions() {}

    /** Returns the conditions in a valid search, as canonical text. */
    static Set<String> in(String query) {
        return TraceQl.parse(query).body() instanceof Pipeline pipeline
                ? pipeline.stages().stream()
                        .flatMap(VersionConditions::in)
                        .collect(Collectors.toSet())
                : Set.of();
    }

    private static Stream<String> in(Stage stage) {
        return switch (stage) {
            case SpansetFilter filter -> in(filter.expression());
            case SpansetOperation both -> Stream.concat(in(both.left()), in(both.right()));
            case WrappedPipeline wrapped ->
                    wrapped.pipeline().stages().stream().flatMap(VersionConditions::in);
            default -> Stream.empty();
        };
    }

    private static Stream<String> in(FieldExpression condition) {
        if (condition instanceof BinaryOperation chain && chain.operator().isLogical()) {
            return SpanRelations.operands(chain, chain.operator()).stream()
                    .flatMap(VersionConditions::in);
        }
        return readsVersion(condition) ? Stream.of(condition.text()) : Stream.empty();
    }

    private static boolean readsVersion(FieldExpression expression) {
        return switch (expression) {
            case Attribute attribute -> attribute.name().equals("service.version");
            case BinaryOperation both -> readsVersion(both.left()) || readsVersion(both.right());
            case FieldExpression.UnaryOperation unary -> readsVersion(unary.operand());
            case FieldExpression.Exists exists -> readsVersion(exists.operand());
            case FieldExpression.NotExists missing -> readsVersion(missing.operand());
            default -> false;
        };
    }
}
