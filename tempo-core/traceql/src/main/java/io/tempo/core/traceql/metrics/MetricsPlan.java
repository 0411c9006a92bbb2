package io.tempo.core.traceql.metrics;

import io.tempo.core.columns.Bounds;
import io.tempo.core.columns.SpanWeights;
import io.tempo.core.columns.TableColumn;
import io.tempo.core.columns.TableWithoutLogs;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.model.TraceIds;
import io.tempo.core.traceql.FieldExpression;
import io.tempo.core.traceql.Hints;
import io.tempo.core.traceql.MetricsExpression;
import io.tempo.core.traceql.MetricsExpression.MetricsConstant;
import io.tempo.core.traceql.MetricsExpression.MetricsOperation;
import io.tempo.core.traceql.MetricsExpression.MetricsQuery;
import io.tempo.core.traceql.MetricsFunction;
import io.tempo.core.traceql.MetricsMath;
import io.tempo.core.traceql.Pipeline;
import io.tempo.core.traceql.PostStage;
import io.tempo.core.traceql.Query;
import io.tempo.core.traceql.QueryBody;
import io.tempo.core.traceql.TraceQlException;
import io.tempo.core.traceql.engine.PlanColumns;
import io.tempo.core.traceql.engine.QueryPlan;
import io.tempo.core.traceql.engine.SearchStats;
import io.tempo.core.traceql.engine.TableEvaluation;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongConsumer;

/** A validated metrics query, ready to run on any number of tables. Immutable; thread-safe. */
public final class MetricsPlan {

    /** A query of the expression without its post stages; equal ones are evaluated once. */
    private record Part(Pipeline pipeline, MetricsFunction function) {

        static Part of(MetricsQuery query) {
            return new Part(query.pipeline(), query.function());
        }
    }

    private final QueryBody body;
    private final boolean maySample;
    private final MetricsRequest request;
    private final List<Part> parts;
    private final List<MetricsSubquery> units = new ArrayList<>();

    private MetricsPlan(Query query, MetricsRequest request) {
        this.body = query.body();
        this.maySample = query.hints().findBoolean("sample").orElse(true);
        this.request = request;
        if (!query.isMetrics()) {
            throw new TraceQlException(
                    TraceQlException.Kind.VALIDATION, body.at(), "not a metrics query");
        }
        parts = query.metrics().map(Part::of).distinct().toList();
        int exemplars = exemplars(query.hints());
        for (Part part : parts) {
            units.add(
                    MetricsSubquery.of(
                            part.pipeline,
                            part.function,
                            query.hints(),
                            exemplars == 0 ? 0 : Math.max(1, exemplars / parts.size()),
                            request));
        }
    }

    /**
     * Plans a query.
     *
     * @param query parsed and validated
     * @throws TraceQlException if it is not a metrics query
     */
    public static MetricsPlan of(Query query, MetricsRequest request) {
        return new MetricsPlan(query, request);
    }

    /**
     * Returns the number of exemplars that the hints ask for, but at most what the request allows.
     */
    private int exemplars(Hints hints) {
        if (request.instant() || !hints.findBoolean("exemplars").orElse(true)) {
            return 0;
        }
        Optional<Long> wanted = hints.findInt("exemplars").filter(n -> n > 0);
        return (int) Math.min(wanted.orElse(Long.MAX_VALUE), request.maxExemplars());
    }

    /** Returns the request's parameters other than the query. */
    public MetricsRequest request() {
        return request;
    }

    /** Returns the exclusive lower bound on the start of relevant spans, in Unix nanoseconds. */
    public long startNanos() {
        return request.axis().startNanos();
    }

    /** Returns the inclusive upper bound on the start of relevant spans, in Unix nanoseconds. */
    public long endNanos() {
        return request.axis().endNanos();
    }

    /** Whether it looks at all attributes of spans, as {@code compare} does. */
    public boolean comparesAttributes() {
        return units.stream().anyMatch(unit -> unit.function() instanceof MetricsFunction.Compare);
    }

    /** Whether {@link MetricsRequest#withFewerGroups} would need less memory, and its slices can be {@linkplain SlicedSeries combined}. */
    public boolean canHaveFewerGroups() {
        // An operand's topk would have to see all slices before the arithmetic.
        boolean ranksOperand = body instanceof MetricsMath math && ranks(math.expression());
        return request.groupHalvings() < MetricsRequest.MAX_HALVINGS
                && !ranksOperand
                && units.stream().anyMatch(unit -> unit.function() instanceof MetricsFunction.OverTime over && !over.by().isEmpty());
    }

    private static boolean ranks(MetricsExpression expression) {
        return switch (expression) {
            case MetricsQuery query -> query.postStages().stream().anyMatch(PostStages::ranks);
            case MetricsOperation operation -> ranks(operation.left()) || ranks(operation.right());
            case MetricsConstant _ -> false;
        };
    }

    /** Whether {@code compare} has a time range for its selection that overlaps these unix nanoseconds. */
    public boolean selectsTime(long fromNanos, long toNanos) {
        return units.stream()
                .anyMatch(unit -> unit.function() instanceof MetricsFunction.Compare compare
                        && compare.endNanos() > 0 && compare.startNanos() <= toNanos && compare.endNanos() >= fromNanos);
    }

    /** Whether it samples the spans of each table, or keeps only the frequent values of each. */
    public boolean isApproximate() {
        return comparesAttributes() || hasSamplingHint();
    }

    /** Whether a hint requires or permits that only a sample of the spans or traces is counted. */
    public boolean hasSamplingHint() {
        return units.stream().anyMatch(unit -> !unit.sampling().equals(Sampling.NONE));
    }

    /**
     * Whether its answer changes if a table lacks traces that cannot match. Adaptive sampling only
     * permits an estimate, so that does not count.
     */
    public boolean needsWholeTables() {
        return comparesAttributes() || units.stream().anyMatch(unit -> unit.sampling().every() > 1);
    }

    /** Whether it reads all attributes, to compare them or to search for words. */
    public boolean readsAllAttributes() {
        return comparesAttributes()
                || units.stream().anyMatch(unit -> unit.plan().readsAllAttributes());
    }

    /**
     * The functions of the query; empty if one compares attributes,
     * or samples at a given rate. Adaptive sampling only permits an estimate, so exact counts serve
     * it too.
     */
    public List<Aggregation> aggregations() {
        List<Aggregation> all = new ArrayList<>();
        for (int u = 0; u < units.size(); u++) {
            MetricsSubquery unit = units.get(u);
            if (!(unit.function() instanceof MetricsFunction.OverTime function)
                    || unit.sampling().every() > 1) {
                return List.of();
            }
            ExemplarSlots slots = new ExemplarSlots(unit.axis(), unit.exemplars());
            all.add(new Aggregation(parts.get(u).pipeline, function, slots, unit.extrapolated()));
        }
        return all;
    }

    /** Whether {@link PartialSeries#subtract} works: all functions only count spans. */
    public boolean canSubtract() {
        return units.stream()
                .allMatch(
                        unit ->
                                unit.function() instanceof MetricsFunction.OverTime over
                                        && switch (over.function()) {
                                            case RATE, COUNT_OVER_TIME, HISTOGRAM_OVER_TIME, QUANTILE_OVER_TIME -> true;
                                            case MIN_OVER_TIME, MAX_OVER_TIME, SUM_OVER_TIME, AVG_OVER_TIME -> false;
                                        });
    }

    /** Whether sampled spans count for those that were left out. */
    public boolean extrapolates() {
        return units.stream().anyMatch(MetricsSubquery::extrapolated);
    }

    /** Returns the filter plan that finds the spans of each function. */
    public List<QueryPlan> filters() {
        return units.stream().map(MetricsSubquery::plan).toList();
    }

    /** The attribute that all functions measure; spans without it do not count. */
    public Optional<FieldExpression.Attribute> measuredAttribute() {
        return units.size() == 1
                        && units.getFirst().function() instanceof MetricsFunction.OverTime over
                        && over.argument().orElse(null) instanceof FieldExpression.Attribute measured
                ? Optional.of(measured)
                : Optional.empty();
    }

    /**
     * The columns that the functions read of the spans found; empty if one samples at a given
     * rate, since the result then depends on the order of the spans, or compares attributes in a way
     * that {@link FlatTableCompare} cannot.
     */
    public Optional<List<TableColumn>> countedColumns() {
        if (units.stream().anyMatch(unit -> unit.sampling().every() > 1)) {
            return Optional.empty();
        }
        List<TableColumn> columns = new ArrayList<>(List.of(TraceTable.NumberField.SPAN_START));
        for (MetricsSubquery unit : units) {
            unit.fields().forEach(field -> columns.addAll(PlanColumns.of(field)));
            if (unit.function() instanceof MetricsFunction.Compare compare) {
                if (!maySample || !FlatTableCompare.isPossible(compare)) {
                    return Optional.empty();
                }
                columns.addAll(ComparePass.selectionColumns(compare));
            }
            if (unit.extrapolated()) {
                columns.addAll(SpanWeights.COLUMNS);
            }
            if (unit.exemplars() > 0) {
                columns.add(TableColumn.Derived.TRACE_IDS);
            }
        }
        return Optional.of(columns);
    }

    List<MetricsSubquery> units() {
        return units;
    }

    /** Differs, nearly always, for plans whose partial results cannot be added up. */
    long fingerprint(TimeAxis axis) {
        long hash = body.text().hashCode();
        for (long part : new long[] {axis.startNanos(), axis.endNanos(), axis.stepNanos()}) {
            hash = hash * 31 + part;
        }
        // Earlier releases would count whole steps from the start.
        return hash + axis.startNanos() - axis.originNanos();
    }

    /**
     * Whether tables contribute the same to this plan as they did to the same query on another
     * axis, which has the same step unless the query is an instant query.
     *
     * @param starts holds the start times of all their traces and spans, and lies within both axes
     */
    public boolean canReuse(TimeAxis other, Bounds starts) {
        TimeAxis own = request.axis();
        boolean sameEdges =
                request.instant()
                        || (own.originNanos() - other.originNanos()) % own.stepNanos() == 0;
        return sameEdges && units.stream().allMatch(unit -> unit.canReuse(other, starts));
    }

    /** Whether a table may contribute, by its statistics, dictionaries and bloom filters. */
    public boolean mayMatch(TraceTable table) {
        return units.stream().anyMatch(u -> u.plan().mayMatch(table, startNanos(), endNanos()));
    }

    /**
     * {@linkplain TraceTable#readAhead Reads ahead} what {@link #evaluate} needs.
     *
     * @return false if the table is known to contribute nothing
     */
    public boolean readAhead(TraceTable table) {
        List<TableColumn> columns = new ArrayList<>();
        for (MetricsSubquery unit : units) {
            if (unit.plan().mayMatch(table, startNanos(), endNanos())) {
                columns.addAll(unit.columns(table));
            }
        }
        if (!columns.isEmpty()) {
            TableWithoutLogs.of(table).readAhead(columns);
        }
        return !columns.isEmpty();
    }

    /**
     * Evaluates the query on one table, and returns its partial result.
     *
     * @param stats receives the counts of the inspected data
     * @param cancelled asked now and then; once it says yes, evaluation ends with a {@link
     *     java.util.concurrent.CancellationException}
     * @throws SeriesLimitException if the table's series need more memory than is allowed
     * @throws io.tempo.core.traceql.engine.TraceQlEvaluationException if the query cannot be
     *     evaluated on the table's spans
     */
    public PartialSeries evaluate(TraceTable table, SearchStats stats, BooleanSupplier cancelled) {
        return evaluate(table, TraceIds.NONE, stats, cancelled, _ -> {});
    }

    /**
     * Evaluates the query on one table without some traces. {@code growth} receives the result's
     * heap bytes before they are allocated.
     */
    public PartialSeries evaluate(
            TraceTable table,
            TraceIds skipped,
            SearchStats stats,
            BooleanSupplier cancelled,
            LongConsumer growth) {
        PartialSeries result = empty(growth);
        long spans = 0;
        for (int u = 0; u < units.size(); u++) {
            MetricsSubquery unit = units.get(u);
            if (unit.plan().isConstantFalse()) {
                continue;
            }
            TraceTable view = unit.plan().view(table);
            TableEvaluation evaluation =
                    unit.plan().evaluate(view, startNanos(), endNanos(), cancelled);
            evaluation.skip(skipped);
            spans = Math.max(spans, evaluation.candidates().size());
            if (!evaluation.candidates().isEmpty()) {
                result.unit(u).evaluate(view, evaluation, cancelled);
            }
        }
        stats.add(table.traceCount(), spans, table.bytesRead());
        return result;
    }

    /**
     * Returns an empty partial result, to which others can be added.
     *
     * @throws SeriesLimitException if the intervals are too many for even one series
     */
    public PartialSeries empty() {
        return empty(_ -> {});
    }

    /**
     * Returns an empty partial result. {@code growth} receives its heap bytes before they are
     * allocated, and may throw.
     */
    public PartialSeries empty(LongConsumer growth) {
        return new PartialSeries(this, growth);
    }

    /**
     * The answer, when everything has been added up. Leaves {@code merged} as it is.
     *
     * @return series with at least one value; by number of labels, then by labels
     */
    public List<Series> finish(PartialSeries merged) {
        return finish(merged, _ -> {});
    }

    /**
     * Turns a merged partial result into series. {@code notes} receives a message for each {@code
     * +} and {@code -} that drops series.
     */
    public List<Series> finish(PartialSeries merged, Consumer<String> notes) {
        return toSeries(PostStages.apply(beforePostStages(merged, notes), postStages()));
    }

    /** The stages at the end of the whole query. */
    List<PostStage> postStages() {
        return switch (body) {
            case Pipeline pipeline -> throw new IllegalStateException(pipeline.text());
            case MetricsQuery query -> query.postStages();
            case MetricsMath math -> math.postStages();
        };
    }

    List<PointSeries> beforePostStages(PartialSeries merged, Consumer<String> notes) {
        return body instanceof MetricsMath math ? finish(math.expression(), merged, notes) : merged.unit(0).finish();
    }

    List<Series> toSeries(List<PointSeries> points) {
        List<Series> series = new ArrayList<>(points.size());
        for (PointSeries one : points) {
            if (!one.isEmpty()) {
                series.add(one.toSeries(request.axis()));
            }
        }
        series.sort((a, b) -> LabelOrder.SHOWN.compare(a.labels(), b.labels()));
        return series;
    }

    private List<PointSeries> finish(MetricsExpression expression, PartialSeries merged, Consumer<String> notes) {
        return switch (expression) {
            case MetricsQuery query ->
                    PostStages.apply(
                            merged.unit(parts.indexOf(Part.of(query))).finish(),
                            query.postStages());
            case MetricsOperation operation -> {
                if (operation.left() instanceof MetricsConstant constant) {
                    yield SeriesMath.scalar(
                            finish(operation.right(), merged, notes),
                            operation.operator(),
                            constant.value().number(),
                            true);
                }
                List<PointSeries> left = finish(operation.left(), merged, notes);
                if (operation.right() instanceof MetricsConstant constant) {
                    yield SeriesMath.scalar(
                            left, operation.operator(), constant.value().number(), false);
                }
                yield SeriesMath.join(
                        operation.operator(), left, finish(operation.right(), merged, notes), notes);
            }
            case MetricsConstant constant -> throw new IllegalStateException(constant.text());
        };
    }
}
