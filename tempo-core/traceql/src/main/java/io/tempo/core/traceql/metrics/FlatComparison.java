package io.tempo.core.traceql.metrics;

import io.tempo.core.columns.TableColumn;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.TraceId;
import io.tempo.core.model.TraceIds;
import io.tempo.core.traceql.MetricsFunction;
import io.tempo.core.traceql.engine.TableEvaluation;

import java.util.Arrays;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntToDoubleFunction;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * {@code compare} on a row group with a flat table. The fields of that table are counted exactly.
 * The others come from each side's traces in the block's stored sample, weighted to the side's
 * exact size. A side that the sample lacks is read whole. For one thread.
 */
public final class FlatComparison {

    private static final long SECOND_NANOS = 1_000_000_000L;

    /** A shorter run of copies beyond the uniform sample may be chance, and would favour errors. */
    private static final int LEAST_RUN = 6;

    private final MetricsPlan plan;
    private final MetricsUnit unit;
    private final MetricsFunction.Compare function;
    private final TraceTable rowGroup;
    private final Predicate<TableColumn> isFlat;
    private final BooleanSupplier cancelled;
    private final PartialSeries result;

    /** For the baseline and the selection: the weight of each trace's spans. */
    private final double[][] weights;

    /** The stored sample of a block. */
    public interface Copies {
        /** The number from 0 to 1 by which the sample has chosen a trace or not. */
        double lot(TraceId trace);

        /** It has all traces whose {@link #lot} is below this. */
        double share();

        /** Whether {@link #read} has a trace. Very large ones are only in the block. */
        boolean has(TraceId trace);

        /** Some copies; empty if they cannot be read. */
        Optional<? extends TraceTable> read(TraceIds traces);
    }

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
     * @param size the most traces of each side
     * @param wholeSides those that are not sampled, as in {@link PartialSeries#rareSides}
     */
    public void addSample(Copies copies, int size, int wholeSides) {
        double[][] factors = new double[weights.length][rowGroup.traceCount()];
        BitSet drawn = new BitSet();
        for (int side = 0; side < weights.length; side++) {
            double[] own = weights[side];
            int[] all = IntStream.range(0, own.length).filter(trace -> own[trace] > 0).toArray();
            int[] some = (wholeSides >> side & 1) == 1 ? all : draw(all, copies, size);
            if (some.length < all.length) {
                series().addSampled(side, some.length);
            }
            double factor = sum(own, all) / sum(own, some);
            for (int trace : some) {
                factors[side][trace] = factor;
                drawn.set(trace);
            }
        }
        Map<TraceId, Integer> rows = new HashMap<>();
        drawn.stream().forEach(trace -> rows.put(rowGroup.traceId(trace), trace));
        TraceIds copied = TraceIds.of(rows.keySet()).filter(copies::has);
        TraceTable stored = copied.isEmpty() ? null : copies.read(copied).orElse(null);
        if (stored != null) {
            countOthers(stored, rows, factors);
            copied.stream().map(rows::get).forEach(drawn::clear);
        }
        if (!drawn.isEmpty()) {
            TraceTable rest = rowGroup.select(drawn.stream().toArray());
            rest.readAhead(columnsOf(rest));
            countOthers(rest, rows, factors);
        }
    }

    /**
     * A uniform sample of some traces: those with the lowest lots, as far as the stored sample has
     * them all. That reaches further for errors and rare operations. All traces if it has none.
     */
    private int[] draw(int[] traces, Copies copies, int size) {
        IntToDoubleFunction lots = trace -> copies.lot(rowGroup.traceId(trace));
        double gap = 1;
        for (int trace : traces) {
            double lot = lots.applyAsDouble(trace);
            if (lot >= copies.share() && lot < gap && !copies.has(rowGroup.traceId(trace))) {
                gap = lot;
            }
        }
        double end = gap;
        List<Integer> run =
                Arrays.stream(traces)
                        .filter(trace -> lots.applyAsDouble(trace) < end)
                        .boxed()
                        .sorted(Comparator.comparingDouble(lots::applyAsDouble))
                        .toList();
        long uniform =
                run.stream().filter(trace -> lots.applyAsDouble(trace) < copies.share()).count();
        long count =
                run.size() == traces.length || run.size() >= uniform + LEAST_RUN
                        ? run.size()
                        : uniform;
        return count == 0
                ? traces
                : run.stream().limit(Math.min(count, size)).mapToInt(Integer::intValue).toArray();
    }

    private static double sum(double[] weights, int[] traces) {
        return Arrays.stream(traces).mapToDouble(trace -> weights[trace]).sum();
    }

    /** Counts the fields that the flat table lacks; {@code rows} places traces in the row group. */
    private void countOthers(TraceTable table, Map<TraceId, Integer> rows, double[][] factors) {
        int[] starts = table.traceSpanStart();
        int[] rowOfSpan = new int[table.spanCount()];
        for (int trace = 0; trace < table.traceCount(); trace++) {
            Arrays.fill(
                    rowOfSpan, starts[trace], starts[trace + 1], rows.get(table.traceId(trace)));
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
