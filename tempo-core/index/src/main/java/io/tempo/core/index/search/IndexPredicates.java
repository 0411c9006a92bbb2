package io.tempo.core.index.search;

import io.tempo.core.index.search.IndexPredicate.AllOf;
import io.tempo.core.index.search.IndexPredicate.AnyOf;
import io.tempo.core.index.search.IndexPredicate.Comparison;
import io.tempo.core.model.TraceId;
import io.tempo.core.traceql.FieldExpression;
import io.tempo.core.traceql.FieldExpression.BinaryOperation;
import io.tempo.core.traceql.FieldExpression.Field;
import io.tempo.core.traceql.FieldExpression.IntrinsicField;
import io.tempo.core.traceql.FieldExpression.Literal;
import io.tempo.core.traceql.FieldExpression.UnaryOperation;
import io.tempo.core.traceql.Intrinsic;
import io.tempo.core.traceql.Operator;
import io.tempo.core.traceql.Pipeline;
import io.tempo.core.traceql.Query;
import io.tempo.core.traceql.ScalarExpression;
import io.tempo.core.traceql.SearchWords;
import io.tempo.core.traceql.SpanRelations;
import io.tempo.core.traceql.SpansetExpression;
import io.tempo.core.traceql.SpansetExpression.SpansetFilter;
import io.tempo.core.traceql.SpansetExpression.SpansetOperation;
import io.tempo.core.traceql.SpansetOperator;
import io.tempo.core.traceql.Stage;
import io.tempo.core.traceql.Static;
import io.tempo.core.traceql.UnaryOperator;
import io.tempo.core.traceql.engine.TextComparison;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * Derives from a query the {@link IndexPredicate} by which an index excludes row groups. Negations
 * exclude nothing. A stage whose evaluation can fail, such as one with a division, also excludes
 * nothing, because its error is part of the answer.
 */
public final class IndexPredicates {
    private boolean mayFail;

    private IndexPredicates() {}

    /** The condition of a validated query: a search, or metrics of one or more pipelines. */
    public static IndexPredicate of(Query query) {
        return anyOf(query.pipelines().map(IndexPredicates::of).toList());
    }

    /**
     * The condition of a validated pipeline. Only its leading filter stages count, up to the first
     * one that can fail.
     */
    public static IndexPredicate of(Pipeline pipeline) {
        IndexPredicates conditions = new IndexPredicates();
        List<IndexPredicate> stages = new ArrayList<>();
        for (Stage stage : pipeline.stages()) {
            if (!(stage instanceof SpansetExpression spanset)) {
                break;
            }
            IndexPredicate condition = conditions.ofSpanset(spanset);
            if (conditions.mayFail) {
                break;
            }
            stages.add(condition);
        }
        return allOf(stages);
    }

    /**
     * The condition that the first word of a {@code words()} filter is in the value index, as a
     * whole value or as a trace id; empty for other filters.
     */
    public static Optional<IndexPredicate> ofExactWord(Pipeline filter) {
        if (!(filter.stages().getFirst()
                instanceof SpansetFilter(FieldExpression.Words(SearchWords words, _), _))) {
            return Optional.empty();
        }
        List<IndexPredicate> valueHashes = new ArrayList<>();
        String word = SearchWords.split(words.source()).getFirst();
        valueHashes.add(new IndexPredicate.HasValueHash(new Static.StringValue(word)));
        if (hasTrace(word) instanceof IndexPredicate.HasTrace trace && words.hasIds()) {
            valueHashes.add(trace);
        }
        words.probe()
                .ifPresent(probe ->
                        probe.number()
                                .ifPresent(number ->
                                        valueHashes.add(
                                                new IndexPredicate.HasValueHash(
                                                        new Static.FloatValue(number)))));
        return Optional.of(anyOf(valueHashes));
    }

    /** Whether the evaluation of a pipeline can end with an error. */
    public static boolean canFail(Pipeline pipeline) {
        return pipeline.stages().stream().anyMatch(IndexPredicates::canFail);
    }

    private static boolean canFail(Stage stage) {
        return switch (stage) {
            case SpansetExpression spanset -> {
                IndexPredicates conditions = new IndexPredicates();
                conditions.ofSpanset(spanset);
                yield conditions.mayFail;
            }
            case Stage.GroupBy by -> !(by.expression() instanceof Field);
            case Stage.ScalarFilter filter -> !isPlain(filter.left()) || !isPlain(filter.right());
            case Stage.Select _, Stage.Coalesce _ -> false;
        };
    }

    private static boolean isPlain(ScalarExpression scalar) {
        return scalar instanceof ScalarExpression.ScalarLiteral
                || (scalar instanceof ScalarExpression.Aggregate aggregate
                        && aggregate.argument().map(Field.class::isInstance).orElse(true));
    }

    public static IndexPredicate allOf(List<IndexPredicate> operands) {
        List<IndexPredicate> flat = new ArrayList<>();
        for (IndexPredicate operand : operands) {
            flat.addAll(operand instanceof AllOf all ? all.operands() : List.of(operand));
        }
        return flat.size() == 1 ? flat.getFirst() : new AllOf(List.copyOf(flat));
    }

    public static IndexPredicate anyOf(List<IndexPredicate> operands) {
        if (operands.contains(IndexPredicate.ALWAYS)) {
            return IndexPredicate.ALWAYS;
        }
        List<IndexPredicate> flat = new ArrayList<>();
        for (IndexPredicate operand : operands) {
            flat.addAll(operand instanceof AnyOf any ? any.operands() : List.of(operand));
        }
        return flat.size() == 1 ? flat.getFirst() : new AnyOf(List.copyOf(flat));
    }

    private IndexPredicate ofSpanset(SpansetExpression expression) {
        return switch (expression) {
            case SpansetFilter filter -> ofExpression(filter.expression());
            case SpansetOperation(SpansetOperator operator, var left, var right, _) -> {
                List<IndexPredicate> both = List.of(ofSpanset(left), ofSpanset(right));
                if (operator.form() == SpansetOperator.Form.NEGATED) {
                    yield both.getLast();
                }
                yield operator == SpansetOperator.OR ? anyOf(both) : allOf(both);
            }
            case SpansetExpression.WrappedPipeline(Pipeline inner, _) ->
                    // An operator fails on an operand with several groups.
                    canFail(inner)
                                    || inner.stages().stream()
                                            .anyMatch(Stage.GroupBy.class::isInstance)
                            ? failing()
                            : of(inner);
        };
    }

    private IndexPredicate ofExpression(FieldExpression expression) {
        return switch (expression) {
            case BinaryOperation logical when logical.operator().isLogical() -> ofLogical(logical);
            case BinaryOperation(Operator operator, Field field, Literal literal, _)
                    when operator.isBoolean() ->
                    compare(field, operator, literal.value());
            case BinaryOperation(Operator operator, Literal literal, Field field, _)
                    when operator.isEquality() || operator.isOrdering() ->
                    compare(field, operator.flipped(), literal.value());
            case FieldExpression.Exists(Field field, _) ->
                    anyName(field, IndexPredicate.Exists::new);
            case FieldExpression.NotExists(Field _, _) -> IndexPredicate.ALWAYS;
            case UnaryOperation(UnaryOperator operator, BinaryOperation operand, _)
                    when operator == UnaryOperator.NOT && !operand.operator().isLogical() -> {
                ofExpression(operand);
                yield IndexPredicate.ALWAYS;
            }
            case FieldExpression.Words(SearchWords words, _) ->
                    words.hasIds() ? IndexPredicate.ALWAYS : new IndexPredicate.HasWords(words);
            case Literal _, Field _ -> IndexPredicate.ALWAYS;
            default -> failing();
        };
    }

    private IndexPredicate ofLogical(BinaryOperation logical) {
        List<IndexPredicate> operands =
                SpanRelations.operands(logical, logical.operator()).stream()
                        .map(this::ofExpression)
                        .toList();
        return logical.operator() == Operator.AND ? allOf(operands) : anyOf(operands);
    }

    private IndexPredicate failing() {
        mayFail = true;
        return IndexPredicate.ALWAYS;
    }

    private static IndexPredicate compare(Field field, Operator operator, Static literal) {
        if (operator == Operator.NOT_EQUAL || operator == Operator.NOT_REGEX) {
            return IndexPredicate.ALWAYS;
        }
        if (field instanceof IntrinsicField(Intrinsic intrinsic, _)
                && intrinsic == Intrinsic.TRACE_ID) {
            return operator == Operator.EQUAL && literal instanceof Static.StringValue(String hex)
                    ? hasTrace(hex)
                    : IndexPredicate.ALWAYS;
        }
        Static value =
                switch (literal) {
                    case Static.StatusValue status -> new Static.IntValue(status.value().code());
                    case Static.KindValue kind -> new Static.IntValue(kind.value().code());
                    default -> literal;
                };
        boolean isSupported =
                switch (value) {
                    case Static.StringValue _ -> true;
                    case Static.BooleanValue _ -> operator == Operator.EQUAL;
                    default -> value.type().isNumeric() && !operator.isRegex();
                };
        if (!isSupported) {
            return IndexPredicate.ALWAYS;
        }
        TextComparison text =
                value instanceof Static.StringValue string
                        ? new TextComparison(operator, string)
                        : null;
        return anyName(field, name -> new Comparison(name, operator, value, text));
    }

    private static IndexPredicate hasTrace(String hex) {
        try {
            return new IndexPredicate.HasTrace(TraceId.fromHex(hex));
        } catch (IllegalArgumentException notAnId) {
            return IndexPredicate.ALWAYS;
        }
    }

    private static IndexPredicate anyName(Field field, Function<String, IndexPredicate> ofName) {
        List<String> names = FieldNames.of(field);
        return names.isEmpty() ? IndexPredicate.ALWAYS : anyOf(names.stream().map(ofName).toList());
    }
}
