package io.tempo.core.index.search;

import io.tempo.core.index.search.Condition.AllOf;
import io.tempo.core.index.search.Condition.AnyOf;
import io.tempo.core.index.search.Condition.Comparison;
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
 * Derives from a query the {@link Condition} by which an index excludes row groups. Negations
 * exclude nothing. A stage whose evaluation can fail, such as one with a division, also excludes
 * nothing, because its error is part of the answer.
 */
public final class Conditions {
    private boolean mayFail;

    private Conditions() {}

    /** The condition of a validated query: a search, or metrics of one or more pipelines. */
    public static Condition of(Query query) {
        return anyOf(query.pipelines().map(Conditions::of).toList());
    }

    /**
     * The condition of a validated pipeline. Only its leading filter stages count, up to the first
     * one that can fail.
     */
    public static Condition of(Pipeline pipeline) {
        Conditions conditions = new Conditions();
        List<Condition> stages = new ArrayList<>();
        for (Stage stage : pipeline.stages()) {
            if (!(stage instanceof SpansetExpression spanset)) {
                break;
            }
            Condition condition = conditions.ofSpanset(spanset);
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
    public static Optional<Condition> ofExactWord(Pipeline filter) {
        if (!(filter.stages().getFirst()
                instanceof SpansetFilter(FieldExpression.Words(SearchWords words, _), _))) {
            return Optional.empty();
        }
        List<Condition> valueHashes = new ArrayList<>();
        String word = SearchWords.split(words.source()).getFirst();
        valueHashes.add(new Condition.HasValueHash(new Static.StringValue(word)));
        if (hasTrace(word) instanceof Condition.HasTrace trace && words.hasIds()) {
            valueHashes.add(trace);
        }
        words.probe()
                .ifPresent(
                        probe ->
                                probe.number()
                                        .ifPresent(
                                                number ->
                                                        valueHashes.add(
                                                                new Condition.HasValueHash(
                                                                        new Static.FloatValue(
                                                                                number)))));
        return Optional.of(anyOf(valueHashes));
    }

    /** Whether the evaluation of a pipeline can end with an error. */
    public static boolean canFail(Pipeline pipeline) {
        return pipeline.stages().stream().anyMatch(Conditions::canFail);
    }

    private static boolean canFail(Stage stage) {
        return switch (stage) {
            case SpansetExpression spanset -> {
                Conditions conditions = new Conditions();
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

    public static Condition allOf(List<Condition> operands) {
        List<Condition> flat = new ArrayList<>();
        for (Condition operand : operands) {
            flat.addAll(operand instanceof AllOf all ? all.operands() : List.of(operand));
        }
        return flat.size() == 1 ? flat.getFirst() : new AllOf(List.copyOf(flat));
    }

    public static Condition anyOf(List<Condition> operands) {
        if (operands.contains(Condition.ALWAYS)) {
            return Condition.ALWAYS;
        }
        List<Condition> flat = new ArrayList<>();
        for (Condition operand : operands) {
            flat.addAll(operand instanceof AnyOf any ? any.operands() : List.of(operand));
        }
        return flat.size() == 1 ? flat.getFirst() : new AnyOf(List.copyOf(flat));
    }

    private Condition ofSpanset(SpansetExpression expression) {
        return switch (expression) {
            case SpansetFilter filter -> ofExpression(filter.expression());
            case SpansetOperation(SpansetOperator operator, var left, var right, _) -> {
                List<Condition> both = List.of(ofSpanset(left), ofSpanset(right));
                if (operator.form() == SpansetOperator.Form.NEGATED) {
                    yield both.getLast();
                }
                yield operator == SpansetOperator.OR ? anyOf(both) : allOf(both);
            }
            case SpansetExpression.WrappedPipeline _ -> failing();
        };
    }

    private Condition ofExpression(FieldExpression expression) {
        return switch (expression) {
            case BinaryOperation logical when logical.operator().isLogical() -> ofLogical(logical);
            case BinaryOperation(Operator operator, Field field, Literal literal, _)
                    when operator.isBoolean() ->
                    compare(field, operator, literal.value());
            case BinaryOperation(Operator operator, Literal literal, Field field, _)
                    when operator.isEquality() || operator.isOrdering() ->
                    compare(field, operator.flipped(), literal.value());
            case FieldExpression.Exists(Field field, _) -> anyName(field, Condition.Exists::new);
            case FieldExpression.NotExists(Field _, _) -> Condition.ALWAYS;
            case UnaryOperation(UnaryOperator operator, BinaryOperation operand, _)
                    when operator == UnaryOperator.NOT && !operand.operator().isLogical() -> {
                ofExpression(operand);
                yield Condition.ALWAYS;
            }
            case FieldExpression.Words(SearchWords words, _) ->
                    words.hasIds() ? Condition.ALWAYS : new Condition.HasWords(words);
            case Literal _, Field _ -> Condition.ALWAYS;
            default -> failing();
        };
    }

    private Condition ofLogical(BinaryOperation logical) {
        List<Condition> operands =
                SpanRelations.operands(logical, logical.operator()).stream()
                        .map(this::ofExpression)
                        .toList();
        return logical.operator() == Operator.AND ? allOf(operands) : anyOf(operands);
    }

    private Condition failing() {
        mayFail = true;
        return Condition.ALWAYS;
    }

    private static Condition compare(Field field, Operator operator, Static literal) {
        if (operator == Operator.NOT_EQUAL || operator == Operator.NOT_REGEX) {
            return Condition.ALWAYS;
        }
        if (field instanceof IntrinsicField(Intrinsic intrinsic, _)
                && intrinsic == Intrinsic.TRACE_ID) {
            return operator == Operator.EQUAL && literal instanceof Static.StringValue(String hex)
                    ? hasTrace(hex)
                    : Condition.ALWAYS;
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
            return Condition.ALWAYS;
        }
        TextComparison text =
                value instanceof Static.StringValue string
                        ? new TextComparison(operator, string)
                        : null;
        return anyName(field, name -> new Comparison(name, operator, value, text));
    }

    private static Condition hasTrace(String hex) {
        try {
            return new Condition.HasTrace(TraceId.fromHex(hex));
        } catch (IllegalArgumentException notAnId) {
            return Condition.ALWAYS;
        }
    }

    private static Condition anyName(Field field, Function<String, Condition> ofName) {
        List<String> names = FieldNames.of(field);
        return names.isEmpty() ? Condition.ALWAYS : anyOf(names.stream().map(ofName).toList());
    }
}
