package io.tempo.core.traceql.metrics;

import io.tempo.core.columns.TraceTable;
import io.tempo.core.tasks.CancellationPoint;
import io.tempo.core.traceql.FieldExpression.Field;
import io.tempo.core.traceql.engine.SpanNumbers;
import io.tempo.core.traceql.engine.TableEvaluation;

import java.util.List;
import java.util.function.IntUnaryOperator;

/**
 * Adds spans that were counted earlier to the series of one {@link Aggregation}, with the result
 * that a scan of these spans gives. All methods throw {@link SeriesLimitException} if the series
 * need more memory than is allowed. Not thread-safe.
 */
public final class PreaggregatedInput {

    private final MetricsSubquery unit;
    private final GroupedSeries series;
    private final Accumulator accumulator;
    private final SpanBatch batch = new SpanBatch();

    PreaggregatedInput(MetricsSubquery unit, GroupedSeries series, int expectedCounts) {
        this.unit = unit;
        this.series = series;
        this.accumulator = series.accumulator();
        accumulator.beginTable(expectedCounts);
    }

    /**
     * Maps the rows of a table to groups. A group appears in the answer once it has been asked for.
     * Rows of groups that are not counted get -1, and adding to that group does nothing.
     *
     * @param by the fields of that table that stand for the query's grouping
     */
    public IntUnaryOperator groups(TableEvaluation rows, List<Field> by) {
        GroupIds ids = new GroupIds(rows, by);
        int[] known = new int[Math.max(1, rows.candidates().size())];
        int[] row = new int[1];
        int[] id = new int[1];
        return wanted -> {
            row[0] = wanted;
            ids.load(row, 1, id);
            if (known[id[0]] == 0) {
                SeriesKey key = ids.key(id[0]);
                known[id[0]] = unit.counts(key) ? series.groupOf(key) + 2 : 1;
            }
            return known[id[0]] - 2;
        };
    }

    /**
     * Adds spans to a rate, count, histogram or quantile.
     *
     * @param nanos any duration that is in the same bucket as theirs
     * @param weight the weight of each span
     */
    public void add(int group, int interval, double nanos, long spans, double weight) {
        if (group < 0) {
            return;
        }
        if (batch.count == SpanBatch.CAPACITY) {
            flush();
        }
        int at = batch.count++;
        batch.groups[at] = group;
        batch.intervals[at] = interval;
        batch.values[at] = nanos;
        batch.exponents[at] = Log2Histogram.ofIntegers(SpanNumbers.exponentOfFloat(nanos));
        // A scan rounds the weight of each span to what a sketch can count.
        batch.weights[at] =
                (double) spans
                        * (accumulator instanceof QuantileSketches sketches
                                ? sketches.rounded(weight)
                                : weight);
    }

    /**
     * Adds spans to a sum, average, minimum or maximum; all values are seconds.
     *
     * @param lost the rounding error of the sum
     */
    public void addTotals(
            int group,
            int interval,
            double spans,
            double sum,
            double lost,
            double min,
            double max) {
        if (accumulator instanceof Sums sums && group >= 0) {
            sums.addTotal(group, interval, sum, lost, spans);
        } else {
            add(group, interval, min, 1, 1);
            add(group, interval, max, 1, 1);
        }
    }

    /** Offers spans as exemplars without counting them. The table has every field of the query. */
    public void addExemplars(TraceTable spans) {
        TableEvaluation evaluation = unit.plan().evaluate(spans, 0, 0, () -> false);
        if (!evaluation.candidates().isEmpty()) {
            UnitSeries scanned = unit.empty(new SeriesMemory(unit.request(), 1, _ -> {}));
            scanned.evaluate(spans, evaluation, () -> false);
            series.addExemplars((GroupedSeries) scanned);
        }
    }

    /** Completes the series; nothing is added afterwards. */
    public void finish() {
        flush();
        accumulator.endTable();
    }

    private void flush() {
        CancellationPoint.pass(CancellationPoint.STEPS);
        accumulator.add(batch);
        batch.count = 0;
    }
}
