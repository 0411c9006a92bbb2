package io.tempo.core.traceql;

import com.google.common.math.LongMath;

import io.tempo.core.traceql.FieldExpression.Attribute;
import io.tempo.core.traceql.FieldExpression.BinaryOperation;
import io.tempo.core.traceql.FieldExpression.Field;
import io.tempo.core.traceql.FieldExpression.IntrinsicField;
import io.tempo.core.traceql.FieldExpression.Literal;
import io.tempo.core.traceql.FieldExpression.UnaryOperation;
import io.tempo.core.traceql.SpansetExpression.SpansetFilter;
import io.tempo.core.traceql.SpansetExpression.SpansetOperation;
import io.tempo.core.traceql.SpansetExpression.WrappedPipeline;

import java.util.ArrayList;
import java.util.List;
import java.util.function.LongPredicate;
import java.util.stream.Stream;

/** Analyses what a validated query can conclude from a single fragment of a trace. */
public final class SpanRelations {
    private SpanRelations() {}

    /** Whether the result for a span depends on other spans of its trace. */
    public static boolean needsWholeTraces(Query query) {
        return query.pipelines().anyMatch(SpanRelations::relates)
                || query.metrics().anyMatch(one -> relates(one.function()));
    }

    /**
     * Whether a search finds a trace exactly if it finds one of its fragments. Services, operations
     * and requests are taken as each fragment shows them.
     */
    public static boolean isDecidedByFragments(Query query) {
        if (!(query.body() instanceof Pipeline(List<Stage> stages, _))) {
            return !needsWholeTraces(query);
        }
        if (stages.size() != 1 || !(stages.getFirst() instanceof SpansetFilter filter)) {
            return !needsWholeTraces(query);
        }
        List<FieldExpression> conditions = operands(filter.expression(), Operator.AND);
        return conditions.stream().allMatch(SpanRelations::comparesRoot)
                || isDecidedBySpan(filter.expression());
    }

    private static boolean comparesRoot(FieldExpression condition) {
        return condition
                        instanceof
                        BinaryOperation(
                                Operator operator,
                                Field field,
                                Literal(Static.StringValue(String text), _),
                                _)
                && operator == Operator.EQUAL
                && isOfRoot(field)
                && !text.isEmpty();
    }

    private static boolean isDecidedBySpan(FieldExpression condition) {
        if (condition instanceof BinaryOperation chain && chain.operator().isLogical()) {
            return operands(chain, chain.operator()).stream()
                    .allMatch(SpanRelations::isDecidedBySpan);
        }
        return !relates(condition)
                || (condition
                                instanceof
                                BinaryOperation(_, IntrinsicField(Intrinsic name, _), Literal _, _)
                        && (name == Intrinsic.OPERATION
                                || name == Intrinsic.SERVICE
                                || name == Intrinsic.REQUEST_OUTCOME));
    }

    /**
     * Filters of which each finds a span in some fragment of every trace that matches, however the
     * trace is split. Each is a pipeline of one stage. There may be none.
     */
    public static List<Pipeline> fragmentFilters(Query query) {
        List<FieldExpression> ofFunctions =
                query.metrics()
                        .flatMap(one -> LogRecordConditions.in(one.function()).stream())
                        .toList();
        List<FieldExpression> required =
                query.pipelines()
                        .map(one -> required(one, new LogRecordConditions(one, ofFunctions)))
                        .reduce(SpanRelations::either)
                        .orElse(List.of());
        return required.stream()
                .map(one -> new Pipeline(List.of(new SpansetFilter(one, one.at())), one.at()))
                .toList();
    }

    /** The conditions that a span must all meet to pass one of the {@link #fragmentFilters}. */
    public static List<FieldExpression> conditions(Pipeline filter) {
        return operands(((SpansetFilter) filter.stages().getFirst()).expression(), Operator.AND);
    }

    /** A test that the duration of every matching trace passes, in nanoseconds. */
    public static LongPredicate traceDurations(Query query) {
        long[][] ranges =
                query.pipelines().map(SpanRelations::traceDurations).toArray(long[][]::new);
        return nanos -> {
            for (long[] range : ranges) {
                if (nanos >= range[0] && nanos <= range[1]) {
                    return true;
                }
            }
            return ranges.length == 0;
        };
    }

    /** The least and the greatest duration that pass. */
    private static long[] traceDurations(Pipeline pipeline) {
        long least = Long.MIN_VALUE;
        long most = Long.MAX_VALUE;
        if (pipeline.stages().getFirst() instanceof SpansetFilter filter) {
            for (FieldExpression condition : operands(filter.expression(), Operator.AND)) {
                if (condition instanceof BinaryOperation test
                        && test.operator().isOrdering()
                        && test.left() instanceof IntrinsicField(Intrinsic field, _)
                        && field == Intrinsic.TRACE_DURATION
                        && test.right() instanceof Literal(Static.DurationValue(long limit), _)) {
                    int beyond = test.operator().holds(0) ? 0 : 1;
                    if (test.operator().holds(1)) {
                        least = Math.max(least, LongMath.saturatedAdd(limit, beyond));
                    } else {
                        most = Math.min(most, LongMath.saturatedSubtract(limit, beyond));
                    }
                }
            }
        }
        return new long[] {least, most};
    }

    private static boolean relates(MetricsFunction function) {
        return switch (function) {
            case MetricsFunction.OverTime over ->
                    Stream.concat(over.argument().stream(), over.by().stream())
                            .anyMatch(SpanRelations::relates);
            case MetricsFunction.Compare compare -> relates(compare.filter());
        };
    }

    private static boolean relates(Pipeline pipeline) {
        return pipeline.stages().stream().anyMatch(SpanRelations::relates);
    }

    private static boolean relates(Stage stage) {
        return switch (stage) {
            case SpansetFilter filter -> relates(filter.expression());
            case SpansetOperation both ->
                    both.operator() != SpansetOperator.OR
                            || relates(both.left())
                            || relates(both.right());
            case WrappedPipeline wrapped -> relates(wrapped.pipeline());
            case Stage.ScalarFilter _ -> true;
            case Stage.GroupBy by -> relates(by.expression());
            case Stage.Coalesce _, Stage.Select _ -> false;
        };
    }

    private static boolean relates(FieldExpression expression) {
        return switch (expression) {
            case BinaryOperation both ->
                    !isRootTest(both)
                            && operands(both, both.operator()).stream()
                                    .anyMatch(SpanRelations::relates);
            case UnaryOperation unary -> relates(unary.operand());
            case FieldExpression.Exists exists -> relates(exists.operand());
            case FieldExpression.NotExists absent -> relates(absent.operand());
            case IntrinsicField(Intrinsic intrinsic, _) ->
                    intrinsic != Intrinsic.TRACE_ID && TraceFilterQuery.needsTrace(intrinsic);
            case Attribute attribute -> attribute.origin() != AttributeOrigin.OWN;
            case FieldExpression.Words words -> words.words().count() > 1;
            case Literal _ -> false;
        };
    }

    /**
     * Returns whether a test selects roots. Only they have a negative parent number, and a span's
     * own parent ID makes it a root.
     */
    private static boolean isRootTest(BinaryOperation test) {
        return test.left() instanceof IntrinsicField(Intrinsic intrinsic, _)
                && intrinsic == Intrinsic.NESTED_SET_PARENT
                && test.right() instanceof Literal(Static.IntValue(long number), _)
                && test.operator().isBoolean()
                && (number < 0 || (number == 0 && test.operator() == Operator.LESS));
    }

    /** The operands of a chain. Iterates over the left side, where the parser nests long ones. */
    public static List<FieldExpression> operands(FieldExpression chain, Operator operator) {
        List<FieldExpression> operands = new ArrayList<>();
        FieldExpression rest = chain;
        while (rest instanceof BinaryOperation next && next.operator() == operator) {
            operands.add(next.right());
            rest = next.left();
        }
        operands.add(rest);
        return operands.reversed();
    }

    private static List<FieldExpression> required(Pipeline pipeline, LogRecordConditions asked) {
        return pipeline.stages().stream().flatMap(one -> required(one, asked).stream()).toList();
    }

    private static List<FieldExpression> required(Stage stage, LogRecordConditions asked) {
        return switch (stage) {
            case SpansetFilter filter when asked.of(filter).isEmpty() ->
                    required(filter.expression());
            case SpansetFilter filter ->
                    required(filter.expression()).stream().map(LogRecordConditions::alone).toList();
            case SpansetOperation both when both.operator() == SpansetOperator.OR ->
                    either(required(both.left(), asked), required(both.right(), asked));
            case SpansetOperation both
                    when both.operator().form() == SpansetOperator.Form.NEGATED ->
                    required(both.right(), asked);
            case SpansetOperation both ->
                    Stream.concat(
                                    required(both.left(), asked).stream(),
                                    required(both.right(), asked).stream())
                            .toList();
            case WrappedPipeline wrapped -> required(wrapped.pipeline(), asked);
            case Stage.ScalarFilter _, Stage.GroupBy _, Stage.Coalesce _, Stage.Select _ ->
                    List.of();
        };
    }

    private static List<FieldExpression> required(FieldExpression filter) {
        List<FieldExpression> ofOneSpan = new ArrayList<>();
        List<FieldExpression> required = new ArrayList<>();
        for (FieldExpression condition : operands(filter, Operator.AND)) {
            if (isPlain(condition)) {
                ofOneSpan.add(condition);
            } else if (condition instanceof FieldExpression.Exists(Attribute field, Position at)
                    && field.origin() == AttributeOrigin.TRACE) {
                required.add(new FieldExpression.Exists(field.own(), at));
            } else if (condition instanceof BinaryOperation any && any.operator() == Operator.OR) {
                operands(any, Operator.OR).stream()
                        .map(SpanRelations::required)
                        .reduce(SpanRelations::either)
                        .ifPresent(required::addAll);
            } else if (condition instanceof FieldExpression.Exists(Field field, _)
                    && !isOfSpan(field)
                    && !relates(condition)) {
                required.add(condition);
            } else if (condition instanceof FieldExpression.Words words) {
                words.words()
                        .each()
                        .forEach(word -> required.add(new FieldExpression.Words(word, words.at())));
            } else if (condition
                            instanceof
                            BinaryOperation(Operator operator, Field field, Literal value, _)
                    && operator.isBoolean()
                    && !operator.isLogical()) {
                if (ErrorConditions.isOutcomeOfError(condition, Intrinsic.TRACE_OUTCOME)) {
                    required.add(ErrorConditions.ofSomeSpan((BinaryOperation) condition));
                } else if (field instanceof Attribute attribute
                        && attribute.origin() == AttributeOrigin.TRACE) {
                    // The span that gives the trace its value passes the same test, in whichever
                    // fragment it is.
                    required.add(
                            new BinaryOperation(operator, attribute.own(), value, condition.at()));
                } else if (isLeastSelfTime(field, operator, value)) {
                    ofOneSpan.add(
                            new BinaryOperation(
                                    operator,
                                    new IntrinsicField(Intrinsic.DURATION, field.at()),
                                    value,
                                    condition.at()));
                } else if (isOfRoot(field) || !relates(condition)) {
                    required.add(condition);
                }
            }
        }
        ofOneSpan.stream()
                .reduce((a, b) -> new BinaryOperation(Operator.AND, a, b, a.at()))
                .ifPresent(required::addFirst);
        return required;
    }

    /**
     * Whether a comparison sets a lower limit for the self time, which the span's duration then
     * also meets.
     */
    private static boolean isLeastSelfTime(Field field, Operator operator, Literal limit) {
        return field instanceof IntrinsicField(Intrinsic intrinsic, _)
                && intrinsic == Intrinsic.SELF_TIME
                && (operator == Operator.GREATER || operator == Operator.GREATER_EQUAL)
                && limit.value() instanceof Static.DurationValue(long nanos)
                && nanos > 0;
    }

    /**
     * Whether a condition only compares a span's own fields with constants. These cannot fail on
     * spans that the query would not have tested.
     */
    private static boolean isPlain(FieldExpression condition) {
        if (condition instanceof BinaryOperation chain && chain.operator().isLogical()) {
            return operands(chain, chain.operator()).stream().allMatch(SpanRelations::isPlain);
        }
        return condition instanceof BinaryOperation(Operator operator, Field field, Literal _, _)
                && operator.isBoolean()
                && isOfSpan(field)
                && !relates(condition);
    }

    /** Conditions on events and links stay apart: whether they share one depends on the filter. */
    private static boolean isOfSpan(Field field) {
        return !field.text().startsWith(Scope.EVENT.word())
                && !field.text().startsWith(Scope.LINK.word());
    }

    /** The fragment with the root has the same value as the whole trace. */
    private static boolean isOfRoot(Field field) {
        return field instanceof IntrinsicField(Intrinsic intrinsic, _)
                && (intrinsic == Intrinsic.ROOT_NAME || intrinsic == Intrinsic.ROOT_SERVICE_NAME);
    }

    private static List<FieldExpression> either(List<FieldExpression> a, List<FieldExpression> b) {
        return a.isEmpty() || b.isEmpty()
                ? List.of()
                : List.of(
                        new BinaryOperation(
                                Operator.OR, a.getFirst(), b.getFirst(), Position.NONE));
    }
}
