package io.tempo.core.traceql;

import io.tempo.core.columns.LogRecordSpans;
import io.tempo.core.traceql.FieldExpression.BinaryOperation;
import io.tempo.core.traceql.FieldExpression.Field;
import io.tempo.core.traceql.FieldExpression.IntrinsicField;
import io.tempo.core.traceql.FieldExpression.Literal;
import io.tempo.core.traceql.SpansetExpression.SpansetFilter;
import io.tempo.core.traceql.SpansetExpression.SpansetOperation;
import io.tempo.core.traceql.SpansetExpression.WrappedPipeline;

import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.stream.Stream;

/**
 * The conditions by which a query asks for {@linkplain LogRecordSpans log records}: those on an
 * exception event, on a record's name or id, and {@code words()}. A record passes a filter only if
 * it also meets such a condition of that filter, or of another stage of its pipeline. So {@code {
 * status = ok } || { event.exception.type = "X" }} finds no records but those of that type.
 * Immutable.
 */
public final class LogRecordConditions {

    /** The condition that every record meets. */
    public static final FieldExpression ANY_RECORD =
            new BinaryOperation(
                    Operator.EQUAL,
                    new IntrinsicField(Intrinsic.NAME, Position.NONE),
                    new Literal(new Static.StringValue(LogRecordSpans.SPAN_NAME), Position.NONE),
                    Position.NONE);

    private final IdentityHashMap<SpansetFilter, List<FieldExpression>> byFilter =
            new IdentityHashMap<>(1);

    /**
     * Finds the conditions of a validated pipeline.
     *
     * @param further conditions outside the pipeline, which count for all its filters
     */
    public LogRecordConditions(Pipeline pipeline, List<FieldExpression> further) {
        add(pipeline, further);
    }

    /** Whether no record can pass any filter. */
    public boolean isEmpty() {
        return byFilter.isEmpty();
    }

    /** The conditions of which a record must meet one to pass a filter of the pipeline. */
    public List<FieldExpression> of(SpansetFilter filter) {
        return byFilter.getOrDefault(filter, List.of());
    }

    /** The conditions by which a metrics function asks for records, as with {@code by (…)}. */
    public static List<FieldExpression> in(MetricsFunction function) {
        return switch (function) {
            case MetricsFunction.OverTime over ->
                    over.by().stream().flatMap(field -> ofValues(field).stream()).toList();
            case MetricsFunction.Compare compare -> in(compare.filter().expression()).toList();
        };
    }

    /** The conditions that follow from grouping by a field, or from listing its values. */
    public static List<FieldExpression> ofValues(FieldExpression field) {
        return field instanceof Field named && isOfException(named)
                ? List.of(new FieldExpression.Exists(named, named.at()))
                : List.of();
    }

    private void add(Pipeline pipeline, List<FieldExpression> inherited) {
        List<Stage> stages = pipeline.stages();
        List<List<FieldExpression>> ofStages = stages.stream().map(s -> in(s).toList()).toList();
        for (int i = 0; i < stages.size(); i++) {
            List<FieldExpression> around = new ArrayList<>(inherited);
            for (int other = 0; other < stages.size(); other++) {
                around.addAll(other == i ? List.of() : ofStages.get(other));
            }
            if (!around.isEmpty() || !ofStages.get(i).isEmpty()) {
                add(stages.get(i), around);
            }
        }
    }

    private void add(Stage stage, List<FieldExpression> around) {
        switch (stage) {
            case SpansetFilter filter -> {
                List<FieldExpression> all =
                        Stream.concat(around.stream(), in(filter.expression())).toList();
                if (!all.isEmpty()) {
                    byFilter.put(filter, all);
                }
            }
            case SpansetOperation both -> {
                add(both.left(), around);
                add(both.right(), around);
            }
            case WrappedPipeline wrapped -> add(wrapped.pipeline(), around);
            case Stage.ScalarFilter _, Stage.GroupBy _, Stage.Coalesce _, Stage.Select _ -> {}
        }
    }

    private static Stream<FieldExpression> in(Stage stage) {
        return switch (stage) {
            case SpansetFilter filter -> in(filter.expression());
            case SpansetOperation both -> Stream.concat(in(both.left()), in(both.right()));
            case WrappedPipeline wrapped ->
                    wrapped.pipeline().stages().stream().flatMap(LogRecordConditions::in);
            case Stage.GroupBy by -> ofValues(by.expression()).stream();
            case Stage.ScalarFilter _, Stage.Coalesce _, Stage.Select _ -> Stream.empty();
        };
    }

    /** Negations ask for nothing. */
    static Stream<FieldExpression> in(FieldExpression expression) {
        if (expression instanceof BinaryOperation chain && chain.operator().isLogical()) {
            return SpanRelations.operands(chain, chain.operator()).stream()
                    .flatMap(LogRecordConditions::in);
        }
        boolean asks =
                switch (expression) {
                    case FieldExpression.Words _ -> true;
                    case FieldExpression.Exists(Field field, _) -> isOfException(field);
                    case BinaryOperation(Operator operator, Field field, Literal value, _) ->
                            asks(field, operator, value.value());
                    case BinaryOperation(Operator operator, Literal value, Field field, _) ->
                            asks(field, operator, value.value());
                    default -> false;
                };
        return asks ? Stream.of(expression) : Stream.empty();
    }

    private static boolean asks(Field field, Operator operator, Static value) {
        if (!(field instanceof IntrinsicField(Intrinsic intrinsic, _))) {
            return operator.isBoolean() && isOfException(field);
        }
        // A pattern must spell the name out: `name =~ ".+"` does not ask for records.
        return (operator == Operator.EQUAL || operator == Operator.REGEX)
                && value instanceof Static.StringValue(String text)
                && (intrinsic == Intrinsic.SPAN_ID
                        ? operator == Operator.EQUAL
                        : (intrinsic == Intrinsic.NAME && text.contains("logged_exception"))
                                || (intrinsic == Intrinsic.EVENT_NAME
                                        && text.contains("exception")));
    }

    private static boolean isOfException(Field field) {
        return field instanceof FieldExpression.Attribute attribute
                && attribute.scope() == Scope.EVENT
                && (attribute.name().startsWith("exception.")
                        || attribute.name().equals(LogRecordSpans.SEVERITY));
    }

    /**
     * Rewrites a condition that was taken out of a filter which asks for records, so that a record
     * that meets it still passes it as a filter of its own.
     */
    static FieldExpression alone(FieldExpression condition) {
        List<FieldExpression> parts = SpanRelations.operands(condition, Operator.AND);
        return parts.stream().anyMatch(LogRecordConditions::decidesOnRecords)
                ? condition
                : new BinaryOperation(Operator.OR, condition, ANY_RECORD, condition.at());
    }

    /** Whether a condition asks for records, or no record meets it. */
    private static boolean decidesOnRecords(FieldExpression condition) {
        if (condition instanceof BinaryOperation any && any.operator() == Operator.OR) {
            return SpanRelations.operands(any, Operator.OR).stream()
                    .allMatch(LogRecordConditions::decidesOnRecords);
        }
        if (condition instanceof BinaryOperation all && all.operator() == Operator.AND) {
            return SpanRelations.operands(all, Operator.AND).stream()
                    .anyMatch(LogRecordConditions::decidesOnRecords);
        }
        return in(condition).findAny().isPresent()
                || (condition
                                instanceof
                                BinaryOperation(Operator operator, Field field, Literal value, _)
                        && operator == Operator.EQUAL
                        && excludesRecords(field, value.value()));
    }

    private static boolean excludesRecords(Field field, Static value) {
        return switch (field) {
            case FieldExpression.Attribute attribute ->
                    attribute.scope() == Scope.SPAN && attribute.origin() == AttributeOrigin.OWN;
            case IntrinsicField(Intrinsic intrinsic, _) ->
                    intrinsic == Intrinsic.NAME
                            || value.equals(new Static.StatusValue(Status.ERROR))
                            || (value instanceof Static.KindValue(SpanKind kind)
                                    && kind != SpanKind.INTERNAL);
        };
    }
}
