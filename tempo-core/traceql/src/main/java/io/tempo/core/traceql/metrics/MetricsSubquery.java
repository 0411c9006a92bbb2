package io.tempo.core.traceql.metrics;

import io.tempo.core.columns.Bounds;
import io.tempo.core.columns.SpanWeights;
import io.tempo.core.columns.TableColumn;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.traceql.FieldExpression.Field;
import io.tempo.core.traceql.Hints;
import io.tempo.core.traceql.LogRecordConditions;
import io.tempo.core.traceql.MetricsFunction;
import io.tempo.core.traceql.Pipeline;
import io.tempo.core.traceql.engine.PlanColumns;
import io.tempo.core.traceql.engine.QueryPlan;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;

/**
 * One pipeline of a metrics query with its function. It is the part that is evaluated on tables,
 * before any operations on the resulting series. Immutable.
 *
 * @param fields the span fields that the query reads, for exemplars
 * @param extrapolated whether spans count for those left out when they were recorded
 * @param exemplars the maximum number of exemplars
 */
record MetricsSubquery(
        QueryPlan plan,
        MetricsFunction function,
        List<Field> fields,
        Sampling sampling,
        boolean extrapolated,
        int exemplars,
        MetricsRequest request) {

    static MetricsSubquery of(
            Pipeline pipeline,
            MetricsFunction function,
            Hints hints,
            int exemplars,
            MetricsRequest request) {
        QueryPlan plan = QueryPlan.of(pipeline).seeingRecords(LogRecordConditions.in(function));
        Set<Field> fields = new LinkedHashSet<>();
        boolean hasExemplars =
                switch (function) {
                    case MetricsFunction.OverTime over -> {
                        fields.addAll(over.by());
                        over.argument().ifPresent(fields::add);
                        yield true;
                    }
                    case MetricsFunction.Compare compare -> false;
                };
        fields.addAll(plan.fields());
        return new MetricsSubquery(
                plan,
                function,
                new ArrayList<>(fields),
                Sampling.of(hints, pipeline, function),
                hints.findBoolean("extrapolate").orElse(false),
                hasExemplars ? exemplars : 0,
                request);
    }

    TimeAxis axis() {
        return request.axis();
    }

    /** Whether a group is counted; see {@link MetricsRequest#groupHalvings}. */
    boolean counts(SeriesKey group) {
        // In arithmetic, a series without groups is the partner of those of every slice.
        return request.groupHalvings() == 0
                || (function instanceof MetricsFunction.OverTime over && over.by().isEmpty())
                || group.stableHash() >>> (Long.SIZE - request.groupHalvings()) == request.groupSlice();
    }

    /** For each span a time in its interval; the exact start if exemplars may show it. */
    long[] starts(TraceTable table) {
        return exemplars > 0
                ? table.numbers(NumberField.SPAN_START)
                : table.coarseStarts(coarseStarts());
    }

    private TableColumn.CoarseStarts coarseStarts() {
        return new TableColumn.CoarseStarts(axis().startNanos(), axis().grainNanos());
    }

    /** The columns that it is expected to read of a table. */
    List<TableColumn> columns(TraceTable table) {
        List<TableColumn> columns =
                plan.filterColumns(table, axis().startNanos(), axis().endNanos());
        switch (function) {
            case MetricsFunction.OverTime over -> {
                columns.add(exemplars > 0 ? NumberField.SPAN_START : coarseStarts());
                over.by().forEach(field -> columns.addAll(PlanColumns.of(field)));
                over.argument().ifPresent(field -> columns.addAll(PlanColumns.of(field)));
            }
            case MetricsFunction.Compare compare -> {
                columns.addAll(ComparePass.columns(compare));
            }
        }
        if (exemplars > 0) {
            columns.add(TableColumn.Derived.TRACE_IDS);
        }
        if (extrapolated) {
            columns.addAll(SpanWeights.COLUMNS);
        }
        return columns;
    }

    /** Implements {@link MetricsPlan#canReuse} for this function. */
    boolean canReuse(TimeAxis other, Bounds starts) {
        // Adaptive sampling follows the number of intervals; compare() has its own encoding.
        return function instanceof MetricsFunction.OverTime
                && (sampling.every() > 0 || other.intervals() == axis().intervals())
                && new ExemplarSlots(axis(), exemplars)
                        .dividesLike(new ExemplarSlots(other, exemplars), starts);
    }

    /** Returns empty series, to which results can be added. */
    UnitSeries empty(SeriesMemory memory) {
        return switch (function) {
            case MetricsFunction.OverTime over -> new GroupedSeries(this, over, memory);
            case MetricsFunction.Compare compare -> new ComparedSeries(this, compare, memory);
        };
    }
}
