package io.tempo.core.traceql.metrics;

import io.tempo.core.columns.SpanWeights;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.traceql.MetricsFunction;
import io.tempo.core.traceql.engine.Bits;
import io.tempo.core.traceql.engine.TableEvaluation;

import java.util.Arrays;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntToDoubleFunction;

/** The spans that {@code compare} counts, each with its cell and its weight. */
final class ComparedSpans {
    int[] spans;

    /** The interval of each, behind all intervals if it is selected. */
    int[] cells;

    double[] weights;
    int count;

    /**
     * @param expected the approximate number of spans that will be added
     */
    private ComparedSpans(int expected) {
        this.spans = new int[expected + 1];
        this.cells = new int[expected + 1];
        this.weights = new double[expected + 1];
    }

    /** Finds those of a table. */
    static ComparedSpans find(
            MetricsSubquery unit,
            MetricsFunction.Compare function,
            TraceTable table,
            TableEvaluation evaluation,
            BooleanSupplier cancelled) {
        Bits selected = evaluation.matching(function.filter());
        SpanWeights adjusted = unit.extrapolated() ? new SpanWeights(table) : null;
        int intervals = unit.axis().intervals();
        Bits candidates = evaluation.candidates();
        ComparedSpans all = new ComparedSpans(candidates.count(0, candidates.size()));
        Consumer<SpanBatch> add =
                found -> {
                    if (adjusted != null) {
                        found.weigh(adjusted);
                    }
                    long[] starts = table.numbers(NumberField.SPAN_START);
                    for (int i = 0; i < found.count; i++) {
                        int span = found.spans[i];
                        boolean chosen = selected.get(span) && isInTime(function, starts[span]);
                        all.add(
                                span,
                                found.intervals[i] + (chosen ? intervals : 0),
                                found.weights[i]);
                    }
                };
        long[] starts = table.numbers(TraceTable.NumberField.SPAN_START);
        new MatchingSpanBatches(
                        table, starts, evaluation, unit.sampling(), unit.axis(), cancelled, add)
                .run();
        return all;
    }

    /** Whether a span begins in the selection's own time, if that has one. */
    private static boolean isInTime(MetricsFunction.Compare function, long startNanos) {
        return function.startNanos() == 0
                || (startNanos > function.startNanos() && startNanos <= function.endNanos());
    }

    private void add(int span, int cell, double weight) {
        if (count == spans.length) {
            spans = Arrays.copyOf(spans, count * 2);
            cells = Arrays.copyOf(cells, count * 2);
            weights = Arrays.copyOf(weights, count * 2);
        }
        spans[count] = span;
        cells[count] = cell;
        weights[count++] = weight;
    }

    /**
     * Multiplies the weight at each position by a factor, and drops the spans whose factor is 0.
     */
    void reweigh(IntToDoubleFunction factors) {
        int all = count;
        count = 0;
        for (int i = 0; i < all; i++) {
            double factor = factors.applyAsDouble(i);
            if (factor > 0) {
                add(spans[i], cells[i], weights[i] * factor);
            }
        }
    }

    /**
     * Finds the intervals that have spans, and changes {@link #cells} to those of that window. To
     * be called once, when all spans are added and there is at least one.
     *
     * @param intervals the number of the query's intervals
     */
    IntervalWindow narrow(int intervals) {
        int first = intervals;
        int last = 0;
        for (int i = 0; i < count; i++) {
            int interval = cells[i] < intervals ? cells[i] : cells[i] - intervals;
            first = Math.min(first, interval);
            last = Math.max(last, interval);
        }
        IntervalWindow window = new IntervalWindow(first, last - first + 1, intervals);
        for (int i = 0; i < count; i++) {
            cells[i] = window.narrow(cells[i]);
        }
        return window;
    }
}
