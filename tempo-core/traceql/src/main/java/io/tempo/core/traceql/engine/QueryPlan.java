package io.tempo.core.traceql.engine;

import io.tempo.core.columns.TableColumn;
import io.tempo.core.columns.TableWithoutLogs;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.traceql.FieldExpression;
import io.tempo.core.traceql.LogRecordConditions;
import io.tempo.core.traceql.MetricsExpression;
import io.tempo.core.traceql.MetricsMath;
import io.tempo.core.traceql.Pipeline;
import io.tempo.core.traceql.Query;
import io.tempo.core.traceql.SpansetExpression;
import io.tempo.core.traceql.SpansetExpression.SpansetFilter;
import io.tempo.core.traceql.Stage;
import io.tempo.core.traceql.Static;
import io.tempo.core.traceql.TraceQlException;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * A checked query, ready to run over any number of tables: regular expressions are compiled, and
 * what its answer shows is known. Immutable; thread-safe.
 */
public final class QueryPlan {

    private final Pipeline pipeline;
    private final CompiledRegexes regexes = new CompiledRegexes();
    private final DisplayedFields displayed;
    private final LogRecordConditions records;

    private QueryPlan(Pipeline pipeline) {
        this(pipeline, List.of());
    }

    private QueryPlan(Pipeline pipeline, List<FieldExpression> furtherRecords) {
        this.pipeline = pipeline;
        this.records = new LogRecordConditions(pipeline, furtherRecords);
        this.displayed = DisplayedFields.of(pipeline, regexes);
    }

    /**
     * Plans the part of a query that finds spans: of a metrics query, what stands before its
     * function.
     *
     * @param query parsed and validated
     * @throws TraceQlException for arithmetic between metrics queries, which finds no spans
     */
    public static QueryPlan of(Query query) {
        return switch (query.body()) {
            case Pipeline pipeline -> new QueryPlan(pipeline);
            case MetricsExpression.MetricsQuery metrics ->
                    new QueryPlan(metrics.pipeline());
            case MetricsMath math ->
                    throw new TraceQlException(
                            TraceQlException.Kind.UNSUPPORTED,
                            math.at(),
                            "math expressions cannot be searched for, only computed as metrics");
        };
    }

    /** Plans a pipeline alone. */
    public static QueryPlan of(Pipeline pipeline) {
        return new QueryPlan(pipeline);
    }

    /** The same plan, whose filters also see the log records that meet any of some conditions. */
    public QueryPlan seeingRecords(List<FieldExpression> conditions) {
        return conditions.isEmpty() ? this : new QueryPlan(pipeline, conditions);
    }

    /** Whether a log record can pass any of its filters. */
    public boolean seesRecords() {
        return !records.isEmpty();
    }

    /**
     * A table as this plan sees it; see {@link TableWithoutLogs}. The spans of an evaluation are
     * numbered as in this table.
     */
    public TraceTable view(TraceTable table) {
        return seesRecords() ? TableWithoutLogs.withRecords(table) : TableWithoutLogs.of(table);
    }

    /**
     * Whether nothing can match, whatever the data: every stage is the filter {@code { false }}.
     */
    public boolean isConstantFalse() {
        for (Stage stage : pipeline.stages()) {
            boolean constantFalse =
                    switch (stage) {
                        case SpansetFilter filter -> isFalse(filter);
                        case SpansetExpression.SpansetOperation operation ->
                                isFalse(operation.left()) && isFalse(operation.right());
                        case SpansetExpression.WrappedPipeline wrapped -> false;
                        case Stage.ScalarFilter filter -> false;
                        case Stage.GroupBy by -> false;
                        case Stage.Coalesce coalesce -> false;
                        case Stage.Select select -> false;
                    };
            if (!constantFalse) {
                return false;
            }
        }
        return true;
    }

    private static boolean isFalse(SpansetExpression expression) {
        return expression instanceof SpansetFilter filter
                && filter.expression() instanceof FieldExpression.Literal literal
                && literal.value() instanceof Static.BooleanValue bool
                && !bool.value();
    }

    /** The stages that find spans. */
    public Pipeline pipeline() {
        return pipeline;
    }

    /** As {@link #fields}, and those that it only compares with {@code nil}. */
    public List<FieldExpression.Field> fieldsRead() {
        return displayed.read();
    }

    /** The fields that the query shows, in the order that it mentions them. */
    public List<FieldExpression.Field> fields() {
        return displayed.mentioned();
    }

    /** Whether the query searches for words, and so reads more than {@link #fields}. */
    public boolean readsAllAttributes() {
        return !displayed.words().isEmpty();
    }

    /**
     * Whether a table may have matches, by its statistics, dictionaries and bloom filters. The
     * window is as for {@link #evaluate}.
     */
    public boolean mayMatch(TraceTable table, long startNanos, long endNanos) {
        if (WindowOverlap.of(table, startNanos, endNanos) == WindowOverlap.NONE) {
            return false;
        }
        TableContext context = new TableContext(view(table), regexes, records, () -> false);
        return !new StageNode.Sequence(context, pipeline, List.of()).isImpossible();
    }

    /** The columns that {@link #evaluate} is expected to read, in a new list. */
    public List<TableColumn> filterColumns(TraceTable table, long startNanos, long endNanos) {
        List<TableColumn> columns = new ArrayList<>(PlanColumns.ofFilters(pipeline, regexes));
        if (WindowOverlap.of(table, startNanos, endNanos) == WindowOverlap.UNKNOWN) {
            columns.add(NumberField.TRACE_START);
            columns.add(NumberField.TRACE_DURATION);
        }
        return columns;
    }

    /** The columns that {@code select()} adds to results. */
    public List<TableColumn> selectedColumns() {
        List<TableColumn> columns = new ArrayList<>();
        for (Stage stage : pipeline.stages()) {
            if (stage instanceof Stage.Select select) {
                select.fields().forEach(field -> columns.addAll(PlanColumns.of(field)));
            }
        }
        return columns;
    }

    /**
     * Runs the plan's filters over its {@linkplain #view view} of a table.
     *
     * @param startNanos only traces that overlap the window count; unix nanoseconds, included; 0
     *     together with {@code endNanos} 0 is no window
     * @param endNanos unix nanoseconds, included
     * @param cancelled asked now and then; once it says yes, evaluation ends with a {@link
     *     java.util.concurrent.CancellationException}
     * @throws TraceQlEvaluationException if the query cannot be evaluated on the table's spans
     */
    public TableEvaluation evaluate(
            TraceTable table, long startNanos, long endNanos, BooleanSupplier cancelled) {
        TableContext context = new TableContext(view(table), regexes, records, cancelled);
        return new TableEvaluation(context, pipeline, displayed, startNanos, endNanos);
    }
}
