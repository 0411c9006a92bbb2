package io.tempo.core.traceql.metrics;

import io.opentelemetry.proto.common.v1.KeyValue;
import io.tempo.core.columns.SpanWeights;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.model.TraceId;
import io.tempo.core.traceql.FieldExpression.Field;
import io.tempo.core.traceql.FieldExpression.IntrinsicField;
import io.tempo.core.traceql.Intrinsic;
import io.tempo.core.traceql.MetricsFunction;
import io.tempo.core.traceql.engine.Bits;
import io.tempo.core.traceql.engine.SpanNumbers;
import io.tempo.core.traceql.engine.TableEvaluation;
import io.tempo.core.traceql.engine.Value;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;

/**
 * One pass of a metrics function over the spans of one table. Each span costs a few array reads to
 * find its interval and its group, and one addition. Group values become labels once per group. Not
 * thread-safe.
 */
final class GroupedAggregationPass {

    private static final String TRACE_ID = "trace:id";
    private static final int FLAT_OFFERS_PER_SLOT = 8;

    private final MetricsSubquery unit;
    private final MetricsFunction.OverTime function;
    private final TraceTable table;
    private final long[] starts;
    private final TableEvaluation evaluation;
    private final Accumulator accumulator;
    private final GroupIds groups;
    private final SpanNumbers numbers;
    private final SpanWeights adjusted;
    private boolean any;

    /** If only some groups are counted, their keys; otherwise null. */
    private final List<SeriesKey> someKeys;

    /** Maps each number in {@link #groups} to its index in {@link #someKeys}, or to -1. */
    private int[] places = {};

    private int placed;

    /** Spans that were added; null where nobody wants exemplars. */
    private final Bits counted;

    /**
     * @param accumulator empty; groups are numbered as they are found
     */
    GroupedAggregationPass(
            MetricsSubquery unit,
            MetricsFunction.OverTime function,
            TraceTable table,
            TableEvaluation evaluation,
            Accumulator accumulator) {
        this.unit = unit;
        this.function = function;
        this.table = table;
        this.starts = unit.starts(table);
        this.evaluation = evaluation;
        this.accumulator = accumulator;
        this.numbers = function.argument().map(evaluation::numbers).orElse(null);
        this.groups = new GroupIds(evaluation, function.by());
        this.someKeys = unit.request().groupHalvings() > 0 ? new ArrayList<>() : null;
        this.adjusted = unit.extrapolated() ? new SpanWeights(table) : null;
        this.counted = unit.exemplars() > 0 ? Bits.none(table.spanCount()) : null;
    }

    /** Adds all spans to the accumulator. */
    void evaluate(BooleanSupplier cancelled) {
        Bits candidates = evaluation.candidates();
        accumulator.beginTable(candidates.count(0, candidates.size()));
        new MatchingSpanBatches(
                        table,
                        starts,
                        evaluation,
                        unit.sampling(),
                        unit.axis(),
                        cancelled,
                        this::add)
                .run();
        accumulator.endTable();
    }

    /** The groups, by number. */
    List<SeriesKey> keys() {
        if (someKeys != null) {
            return someKeys;
        }
        List<SeriesKey> keys = new ArrayList<>();
        for (int g = 0; any && g < groups.size(); g++) {
            keys.add(groups.key(g));
        }
        return keys;
    }

    private void add(SpanBatch batch) {
        switch (function.function()) {
            case RATE, COUNT_OVER_TIME -> {}
            case MIN_OVER_TIME, MAX_OVER_TIME, SUM_OVER_TIME, AVG_OVER_TIME -> {
                numbers.load(batch.spans, batch.count, batch.values);
                batch.retainValues();
            }
            case HISTOGRAM_OVER_TIME, QUANTILE_OVER_TIME -> {
                if (accumulator instanceof QuantileSketches) {
                    numbers.loadUnscaled(batch.spans, batch.count, batch.values);
                    batch.retainValues();
                } else {
                    numbers.loadExponents(batch.spans, batch.count, batch.exponents);
                    batch.retainExponents();
                }
            }
        }
        if (batch.count == 0) {
            return;
        }
        any = true;
        loadGroups(batch.spans, batch.count, batch.groups);
        if (someKeys != null) {
            batch.retainGroups();
        }
        accumulator.grow(someKeys == null ? groups.size() : someKeys.size());
        if (adjusted != null) {
            batch.weigh(adjusted);
        }
        accumulator.add(batch);
        if (counted != null) {
            for (int i = 0; i < batch.count; i++) {
                counted.set(batch.spans[i]);
            }
        }
    }

    /** Loads groups like {@link GroupIds#load}, with -1 for a group that is not counted. */
    private void loadGroups(int[] spans, int count, int[] found) {
        groups.load(spans, count, found);
        if (someKeys == null) {
            return;
        }
        if (places.length < groups.size()) {
            places = Arrays.copyOf(places, 2 * groups.size());
        }
        for (; placed < groups.size(); placed++) {
            SeriesKey key = groups.key(placed);
            places[placed] = unit.counts(key) && someKeys.add(key) ? someKeys.size() - 1 : -1;
        }
        for (int i = 0; i < count; i++) {
            found[i] = places[found[i]];
        }
    }

    /**
     * Offers spans as exemplars: the winner of each aligned slot, else the first of each trace.
     *
     * @param keys the groups' keys, by group number
     */
    void addExemplars(List<SeriesKey> keys, ExemplarSet exemplars, BooleanSupplier cancelled) {
        if (counted == null || !any) {
            return;
        }
        if (cancelled.getAsBoolean()) {
            throw new CancellationException("the query was cancelled");
        }
        List<Label> shown = exemplarLabels();
        int[] one = new int[1];
        int[] group = new int[1];
        Offer offer =
                (traceId, span) -> {
                    if (exemplars.mayEnter(traceId, starts[span])) {
                        one[0] = span;
                        loadGroups(one, 1, group);
                        Exemplar exemplar =
                                new Exemplar(
                                        labels(traceId, shown, span), value(one), starts[span]);
                        exemplars.add(
                                new ExemplarSet.Candidate(
                                        traceId, keys.get(group[0]), exponent(one), exemplar));
                    }
                };
        if (table.isFlat()) {
            offerEvenly(exemplars.slots(), offer);
            return;
        }
        if (exemplars.slots().isAligned()) {
            offerWinners(exemplars.slots(), starts, offer);
            return;
        }
        int[] traceStart = table.traceSpanStart();
        for (int t = 0; t < table.traceCount(); t++) {
            int span = counted.next(traceStart[t], traceStart[t + 1]);
            if (span < traceStart[t + 1]) {
                offer.accept(table.traceId(t), span);
            }
        }
    }

    private interface Offer {
        void accept(TraceId traceId, int span);
    }

    /** Ranking every span of a flat table would cost more than counting it. */
    private void offerEvenly(ExemplarSlots slots, Offer offer) {
        int stride = 1 + counted.count() / (FLAT_OFFERS_PER_SLOT * slots.count());
        int end = counted.size();
        for (int span = counted.next(0, end); span < end; span = counted.next(span + stride, end)) {
            if (slots.slot(starts[span]) >= 0) {
                offer.accept(table.traceId(span), span);
            }
        }
    }

    private void offerWinners(ExemplarSlots slots, long[] starts, Offer offer) {
        int[] traceStart = table.traceSpanStart();
        TraceId[] traces = new TraceId[slots.count()];
        long[] priorities = new long[slots.count()];
        int[] spans = new int[slots.count()];
        for (int t = 0; t < table.traceCount(); t++) {
            int end = traceStart[t + 1];
            int first = counted.next(traceStart[t], end);
            if (first == end) {
                continue;
            }
            TraceId id = table.traceId(t);
            long priority = ExemplarSlots.priority(id);
            for (int span = first; span < end; span = counted.next(span + 1, end)) {
                int slot = slots.slot(starts[span]);
                if (slot < 0) {
                    continue;
                }
                int order =
                        traces[slot] == null
                                ? -1
                                : Long.compareUnsigned(priority, priorities[slot]);
                if (order < 0 || (order == 0 && starts[span] < starts[spans[slot]])) {
                    traces[slot] = id;
                    priorities[slot] = priority;
                    spans[slot] = span;
                }
            }
        }
        for (int slot = 0; slot < traces.length; slot++) {
            if (traces[slot] != null) {
                offer.accept(traces[slot], spans[slot]);
            }
        }
    }

    private int exponent(int[] span) {
        int[] exponent = new int[1];
        if (accumulator instanceof Log2Histogram) {
            numbers.loadExponents(span, 1, exponent);
        }
        return exponent[0];
    }

    /** Returns an exemplar's measured value; NaN if the series' own point is to be shown. */
    private double value(int[] span) {
        return switch (function.function()) {
            case RATE, COUNT_OVER_TIME, HISTOGRAM_OVER_TIME -> Double.NaN;
            case MIN_OVER_TIME, MAX_OVER_TIME, SUM_OVER_TIME, AVG_OVER_TIME, QUANTILE_OVER_TIME -> {
                double[] value = new double[1];
                numbers.load(span, 1, value);
                yield value[0];
            }
        };
    }

    /** A field that exemplars show, with its name, which is expensive to build. */
    private record Label(Field field, String name) {}

    private List<Label> exemplarLabels() {
        List<Label> shown = new ArrayList<>();
        for (Field field : unit.fields()) {
            if (!(field instanceof IntrinsicField i && i.intrinsic() == Intrinsic.TRACE_ID)) {
                shown.add(new Label(field, field.text()));
            }
        }
        return shown;
    }

    private List<KeyValue> labels(TraceId traceId, List<Label> shown, int span) {
        List<KeyValue> labels = new ArrayList<>(shown.size() + 1);
        labels.add(PointSeries.label(TRACE_ID, traceId.toTrimmedHex()));
        for (Label label : shown) {
            Value value = evaluation.value(label.field, span);
            if (value.isVisible()) {
                labels.add(PointSeries.label(label.name, value.toAnyValue()));
            }
        }
        return labels;
    }
}
