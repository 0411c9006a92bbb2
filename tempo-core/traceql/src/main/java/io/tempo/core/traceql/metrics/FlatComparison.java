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
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * {@code compare} on a row group with a flat table. The fields of that table are counted exactly.
 * The others come from runs of traces for each side, weighted to the side's exact size, so a rare
 * selection is taken whole. For one thread.
 */
public final class FlatComparison {

    private static final long SECOND_NANOS = 1_000_000_000L;

    /** The least length of a run of neighbouring traces, which lie on few pages. */
    private static final int RUN_TRACES = 64;

    private final MetricsPlan plan;
    private final MetricsUnit unit;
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
    public FlatComparison(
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

    /**
     * Flat tables have times in whole seconds, and older query-frontends cannot report a sample.
     */
    static boolean isPossible(MetricsUnit unit, MetricsFunction.Compare function) {
        return function.startNanos() % SECOND_NANOS == 0
                && function.endNanos() % SECOND_NANOS == 0
                && unit.request().encoding() == SeriesEncoding.V3
                && !ComparedRun.selection(function).readsAllAttributes();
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
     * @param size traces of each side
     * @param seed equal seeds draw the same traces
     */
    public void addSample(int size, long seed) {
        int first = new SplittableRandom(seed).nextInt(rowGroup.traceCount());
        BitSet[] drawn = {new BitSet(), new BitSet()};
        double[] factors = {
            draw(weights[0], first, size, drawn[0]), draw(weights[1], first, size, drawn[1])
        };
        int[] traces =
                IntStream.concat(drawn[0].stream(), drawn[1].stream())
                        .sorted()
                        .distinct()
                        .toArray();
        if (traces.length == 0) {
            return;
        }
        if (factors[0] > 1 || factors[1] > 1) {
            series().markSampled();
        }
        TraceTable sample = rowGroup.select(traces);
        sample.readAhead(columnsOf(sample));
        int[] starts = sample.traceSpanStart();
        count(
                sample,
                TraceIds.NONE,
                isFlat.negate(),
                spans ->
                        spans.reweigh(
                                i -> {
                                    int found =
                                            Arrays.binarySearch(
                                                    starts, 0, traces.length, spans.spans[i]);
                                    int trace = traces[found >= 0 ? found : -found - 2];
                                    return drawn[side(spans, i)].get(trace)
                                            ? factors[side(spans, i)]
                                            : 0;
                                }));
    }

    /**
     * Takes evenly spaced runs, since some trace ids begin with the time. Returns the factor for
     * their weights.
     */
    private static double draw(double[] ofTraces, int first, int size, BitSet drawn) {
        int[] candidates =
                IntStream.range(0, ofTraces.length)
                        .map(i -> (first + i) % ofTraces.length)
                        .filter(trace -> ofTraces[trace] > 0)
                        .toArray();
        long runs = Math.max(1, size / RUN_TRACES);
        double all = 0;
        double taken = 0;
        for (int i = 0; i < candidates.length; i++) {
            all += ofTraces[candidates[i]];
            if ((i * runs) % candidates.length < size) {
                drawn.set(candidates[i]);
                taken += ofTraces[candidates[i]];
            }
        }
        return taken == 0 ? 1 : all / taken;
    }

    private List<TableColumn> columnsOf(TraceTable sample) {
        List<TableColumn> columns =
                unit.plan().filterColumns(sample, plan.startNanos(), plan.endNanos());
        columns.add(TraceTable.NumberField.SPAN_START);
        columns.addAll(ComparedRun.selectionColumns(function));
        ComparedRun.columns(function).stream()
                .flatMap(
                        column ->
                                column instanceof TableColumn.AllAttributes(AttributeScope scope)
                                        ? rowGroup.attributeKeys(scope).stream()
                                                .<TableColumn>map(
                                                        key ->
                                                                new TableColumn.Attribute(
                                                                        scope, key, true))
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
            new ComparedRun(unit, table, evaluation, spans, series(), cancelled).evaluate(columns);
        }
    }

    private int side(ComparedSpans spans, int position) {
        return spans.cells[position] < unit.axis().intervals() ? 0 : 1;
    }

    private ComparedSeries series() {
        return (ComparedSeries) result.unit(0);
    }
}
