package io.tempo.core.index.flat;

import io.tempo.core.columns.TableColumn;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.names.OperationNamer;
import io.tempo.core.traceql.FieldExpression.Field;
import io.tempo.core.traceql.Pipeline;
import io.tempo.core.traceql.SpansetExpression;
import io.tempo.core.traceql.engine.PlanColumns;
import io.tempo.core.traceql.engine.QueryPlan;
import io.tempo.core.traceql.metrics.MetricsPlan;
import io.tempo.core.traceql.metrics.TimeAxis;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The columns and the row filter with which flat tables answer a query. The query may test only
 * individual spans and their parents. Immutable.
 */
public final class FlatQuery {

    private final RowFilter filter;
    private final Set<String> names = new HashSet<>(Set.of(FlatColumns.TRACE));
    private final Set<TableColumn> traceColumns = new HashSet<>();
    private final Map<String, TableColumn> spanAttributes = new HashMap<>();
    private final Optional<TimeAxis> axis;
    private final boolean comparesAttributes;
    private final boolean namesOperations;
    private final boolean seesRecords;
    private final boolean extrapolates;

    private FlatQuery(
            List<QueryPlan> plans, List<TableColumn> columns, Optional<MetricsPlan> metrics) {
        this.filter = RowFilter.of(plans, metrics.flatMap(MetricsPlan::measuredAttribute));
        RowFilter.tests(filter).forEach(test -> names.add(test.name()));
        this.axis = metrics.map(plan -> plan.request().axis());
        this.comparesAttributes = metrics.filter(MetricsPlan::comparesAttributes).isPresent();
        this.seesRecords = plans.stream().anyMatch(QueryPlan::seesRecords);
        this.extrapolates = metrics.filter(MetricsPlan::extrapolates).isPresent();
        this.namesOperations = columns.containsAll(OperationNamer.COLUMNS);
        if (comparesAttributes) {
            Collections.addAll(
                    traceColumns,
                    TraceTable.StringField.TRACE_ROOT_NAME,
                    TraceTable.StringField.TRACE_ROOT_SERVICE);
        }
        for (TableColumn column : columns) {
            if (column instanceof TableColumn.Attribute(AttributeScope scope, _, _)
                    && scope == AttributeScope.SPAN) {
                spanAttributes.put(FlatColumns.name(column).orElseThrow(), column);
            }
            FlatColumns.name(column)
                    .ifPresentOrElse(
                            name -> Collections.addAll(names, name, FlatColumns.pagesOf(name)),
                            () -> traceColumns.add(column));
        }
    }

    /** Plans a metrics query; empty if flat tables cannot answer it. */
    public static Optional<FlatQuery> of(MetricsPlan plan) {
        return plan.countedColumns()
                .flatMap(columns -> of(plan.filters(), columns, Optional.of(plan)));
    }

    /** Plans a search; empty if flat tables cannot answer it. */
    public static Optional<FlatQuery> of(QueryPlan search) {
        return of(List.of(search), List.of(), Optional.empty());
    }

    /**
     * Plans a query for a field's values in the spans that match a filter; empty if flat tables
     * cannot answer it.
     */
    public static Optional<FlatQuery> of(QueryPlan filter, Field field) {
        return of(List.of(filter), PlanColumns.of(field), Optional.empty());
    }

    private static Optional<FlatQuery> of(
            List<QueryPlan> plans, List<TableColumn> more, Optional<MetricsPlan> metrics) {
        List<TableColumn> columns = new ArrayList<>(more);
        // Functions share their rows, so one function's parent filter would be wrong for the
        // others.
        boolean mayChooseByParent =
                plans.size() == 1 && metrics.filter(MetricsPlan::comparesAttributes).isEmpty();
        for (QueryPlan plan : plans) {
            boolean isDecided =
                    plan.pipeline().stages().stream()
                                    .allMatch(SpansetExpression.SpansetFilter.class::isInstance)
                            || (mayChooseByParent && RowFilter.findsChildren(plan.pipeline()));
            if (plan.readsAllAttributes() || !isDecided) {
                return Optional.empty();
            }
            plan.fieldsRead().forEach(field -> columns.addAll(PlanColumns.of(field)));
        }
        return Optional.of(new FlatQuery(plans, columns, metrics))
                .filter(query -> FlatColumns.OF_TRACES.containsAll(query.traceColumns));
    }

    /**
     * Plans a prefilter for {@link FlatScan#traces} from the conditions that can be evaluated on
     * dictionaries; empty if there are none.
     */
    public static Optional<FlatQuery> ofConditions(Pipeline filter) {
        List<QueryPlan> plans = List.of(QueryPlan.of(filter));
        List<TableColumn> columns =
                RowFilter.tests(RowFilter.of(plans, Optional.empty()))
                        .map(RowFilter.OfColumn::column)
                        .toList();
        return columns.isEmpty()
                ? Optional.empty()
                : Optional.of(new FlatQuery(plans, columns, Optional.empty()));
    }

    /** Returns the block column to read if the flat table lacks one of {@link #names}. */
    Optional<TableColumn> substitute(String name) {
        return Optional.ofNullable(spanAttributes.get(name));
    }

    /** Whether the query is a {@code compare()}, which reads every field of the table. */
    boolean comparesAttributes() {
        return comparesAttributes;
    }

    /** Whether the query may read {@code span:operation}. */
    boolean namesOperations() {
        return namesOperations;
    }

    /** Whether the query reads sampling weights. */
    boolean extrapolates() {
        return extrapolates;
    }

    /** Whether the query asks for log records, which flat tables omit. */
    boolean seesRecords() {
        return seesRecords;
    }

    RowFilter filter() {
        return filter;
    }

    /** The columns to read from the flat table. */
    Set<String> names() {
        return names;
    }

    /** The columns to read from the block. */
    Set<TableColumn> traceColumns() {
        return traceColumns;
    }

    /** Whether each span of a row group stays in its step when its start is rounded to seconds. */
    boolean fits(TraceTable rowGroup) {
        return axis.map(steps ->
                        (steps.intervals() == 1
                                        || (isWhole(steps.startNanos())
                                                && isWhole(steps.stepNanos())))
                                && fits(rowGroup, steps.startNanos())
                                && fits(rowGroup, steps.endNanos()))
                .orElse(true);
    }

    private static boolean fits(TraceTable rowGroup, long edgeNanos) {
        return isWhole(edgeNanos)
                || rowGroup.bounds(NumberField.SPAN_START)
                        .filter(starts ->
                                edgeNanos < starts.min()
                                        || edgeNanos - FlatColumns.SECOND_NANOS > starts.max())
                        .isPresent();
    }

    private static boolean isWhole(long nanos) {
        return nanos % FlatColumns.SECOND_NANOS == 0;
    }
}
