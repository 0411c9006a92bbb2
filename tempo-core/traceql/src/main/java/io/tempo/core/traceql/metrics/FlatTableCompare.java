package io.tempo.core.traceql.metrics;

import io.tempo.core.columns.TableColumn;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.TraceIds;
import io.tempo.core.traceql.MetricsFunction;
import io.tempo.core.traceql.engine.TableEvaluation;

import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Evaluates {@code compare} on a row group that has a flat table. The fields of that table are
 * counted exactly. The others come from one sample of the baseline's traces and one of the
 * selection's, each weighted to the exact size of its set. Not thread-safe.
 */
public final class FlatTableCompare {

    /**
     * The most keys to prefetch. This many already cover the few leaf columns that all keys share.
     */
    private static final int MAX_KEYS_READ_AHEAD = 10_000;

    private static final long SECOND_NANOS = 1_000_000_000L;

    /**
     * The sample of the baseline, or of the selection, is drawn from about this many pages of each
     * column.
     */
    private static final int MAX_PAGES = 2;

    /** The approximate number of traces whose spans are on one page of a typical column. */
    private static final int TRACES_PER_PAGE = 256;

    /**
     * This many traces of the baseline, and of the selection, are drawn, however far apart they
     * lie.
     */
    private static final int LEAST_TRACES = 4;

    private final MetricsPlan plan;
    private final MetricsSubquery unit;
    private final MetricsFunction.Compare function;
    private final TraceTable rowGroup;
    private final Predicate<TableColumn> isFlat;
    private final BooleanSupplier cancelled;
    private final PartialSeries result;

    /** For the baseline and the selection: the weight of each trace's spans. */
    private final double[][] weights;

    /**
     * Begins a row group, for a plan that has {@link MetricsPlan#countedColumns}.
     *
     * @param isFlat tells the columns that the flat table has
     */
    public FlatTableCompare(
            MetricsPlan plan,
            TraceTable rowGroup,
            Predicate<TableColumn> isFlat,
            PartialSeries result,
            BooleanSupplier cancelled) {
        this.plan = plan;
        this.unit = plan.units().getFirst();
        this.function = (MetricsFunction.Compare) unit.function();
        this.rowGroup = rowGroup;
        this.isFlat = isFlat;
        this.cancelled = cancelled;
        this.result = result;
        this.weights = new double[2][rowGroup.traceCount()];
    }

    /** Flat tables have times only in whole seconds, and lack most attributes. */
    static boolean isPossible(MetricsFunction.Compare function) {
        return function.startNanos() % SECOND_NANOS == 0
                && function.endNanos() % SECOND_NANOS == 0
                && !ComparePass.selection(function).readsAllAttributes();
    }

    /** Counts rows of the flat table; {@code traces} has the trace of each in the row group. */
    public void addFlat(TraceTable batch, int[] traces, TraceIds skipped) {
        count(
                batch,
                skipped,
                isFlat,
                spans -> {
                    for (int i = 0; i < spans.count; i++) {
                        weights[side(spans, i)][traces[spans.spans[i]]] += spans.weights[i];
                    }
                });
    }

    /**
     * Counts the other fields, after all rows of the flat table.
     *
     * @param size the most traces of the baseline, and of the selection
     * @param wholeSides the sides that are not sampled, as in {@link PartialSeries#rareSides}
     */
    public void addSample(int size, int wholeSides) {
        double[][] factors = new double[weights.length][rowGroup.traceCount()];
        double[] ofSides = new double[weights.length];
        BitSet drawn = new BitSet();
        for (int side = 0; side < weights.length; side++) {
            double[] own = weights[side];
            int[] all = IntStream.range(0, own.length).filter(trace -> own[trace] > 0).toArray();
            int[] some = (wholeSides >> side & 1) == 1 ? all : draw(all, size);
            if (some.length < all.length) {
                series().addSampled(side, some.length);
            }
            ofSides[side] = sum(own, all) / sum(own, some);
            for (int trace : some) {
                factors[side][trace] = ofSides[side];
                drawn.set(trace);
            }
        }
        if (!drawn.isEmpty()) {
            int[] rows = drawn.stream().toArray();
            TraceTable sample = rowGroup.select(rows);
            sample.readAhead(columnsOf(sample));
            series().addSample(ofSides, () -> countOthers(sample, rows, factors));
        }
    }

    /**
     * Draws a uniform sample of some traces. A block is sorted by ID, so its first traces are a
     * uniform sample that lies on few pages. If IDs begin with a time, the sample is spread over
     * the row group.
     */
    private int[] draw(int[] traces, int size) {
        if (traces.length <= LEAST_TRACES) {
            return traces;
        }
        if (areInOrderOfTime()) {
            int count = Math.min(size, traces.length);
            return IntStream.range(0, count)
                    .map(i -> traces[(int) ((2L * i + 1) * traces.length / (2L * count))])
                    .toArray();
        }
        int count = 0;
        int pages = 0;
        for (int page = -1; count < Math.min(size, traces.length); count++) {
            pages += traces[count] / TRACES_PER_PAGE == page ? 0 : 1;
            page = traces[count] / TRACES_PER_PAGE;
            if (pages > Math.max(MAX_PAGES, size / TRACES_PER_PAGE * MAX_PAGES)
                    && count >= LEAST_TRACES) {
                break;
            }
        }
        return Arrays.copyOf(traces, count);
    }

    /** Whether neighbouring traces start much closer to each other than others do. */
    private boolean areInOrderOfTime() {
        long[] starts = rowGroup.numbers(TraceTable.NumberField.TRACE_START);
        int half = rowGroup.traceCount() / 2;
        double near = 0;
        double far = 0;
        for (int trace = 0; trace < half; trace++) {
            near += Math.abs((double) starts[trace + 1] - (double) starts[trace]);
            far += Math.abs((double) starts[trace + half] - (double) starts[trace]);
        }
        return 2 * near < far;
    }

    private static double sum(double[] weights, int[] traces) {
        return Arrays.stream(traces).mapToDouble(trace -> weights[trace]).sum();
    }

    /** Counts the fields that the flat table lacks; {@code rows} places traces in the row group. */
    private void countOthers(TraceTable table, int[] rows, double[][] factors) {
        int[] starts = table.traceSpanStart();
        int[] rowOfSpan = new int[table.spanCount()];
        for (int trace = 0; trace < table.traceCount(); trace++) {
            Arrays.fill(rowOfSpan, starts[trace], starts[trace + 1], rows[trace]);
        }
        count(
                table,
                TraceIds.NONE,
                isFlat.negate(),
                spans -> spans.reweigh(i -> factors[side(spans, i)][rowOfSpan[spans.spans[i]]]));
    }

    private List<TableColumn> columnsOf(TraceTable sample) {
        List<TableColumn> columns =
                unit.plan().filterColumns(sample, plan.startNanos(), plan.endNanos());
        columns.add(TraceTable.NumberField.SPAN_START);
        columns.addAll(ComparePass.selectionColumns(function));
        ComparePass.columns(function).stream()
                .flatMap(column ->
                        column instanceof TableColumn.AllAttributes(AttributeScope scope)
                                ? rowGroup
                                        .attributeKeys(scope, _ -> true, MAX_KEYS_READ_AHEAD)
                                        .stream()
                                        .<TableColumn>map(
                                                key -> new TableColumn.Attribute(scope, key, true))
                                : Stream.of(column))
                .filter(isFlat.negate())
                .forEach(columns::add);
        return columns;
    }

    private void count(
            TraceTable table,
            TraceIds skipped,
            Predicate<TableColumn> columns,
            Consumer<ComparedSpans> before) {
        TableEvaluation evaluation =
                unit.plan().evaluate(table, plan.startNanos(), plan.endNanos(), cancelled);
        evaluation.skip(skipped);
        if (evaluation.candidates().isEmpty()) {
            return;
        }
        ComparedSpans spans = ComparedSpans.find(unit, function, table, evaluation, cancelled);
        before.accept(spans);
        if (spans.count > 0) {
            new ComparePass(unit, table, evaluation, spans, series(), cancelled).evaluate(columns);
        }
    }

    private int side(ComparedSpans spans, int position) {
        return spans.cells[position] < unit.axis().intervals() ? 0 : 1;
    }

    private ComparedSeries series() {
        return (ComparedSeries) result.unit(0);
    }
}
