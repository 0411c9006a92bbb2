package io.tempo.core.index.rollup;

import com.google.common.primitives.Ints;

import io.tempo.core.columns.HashIndex;
import io.tempo.core.columns.SpanWeights;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.AttributeColumn;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.index.rows.SpanConditionEvaluator;
import io.tempo.core.model.TraceId;
import io.tempo.core.model.ValueType;
import io.tempo.core.names.OperationNamer;
import io.tempo.core.search.TraceOrder;
import io.tempo.core.traceql.FieldExpression;
import io.tempo.core.traceql.FieldExpression.Attribute;
import io.tempo.core.traceql.FieldExpression.Field;
import io.tempo.core.traceql.Intrinsic;
import io.tempo.core.traceql.engine.Bits;
import io.tempo.core.traceql.engine.TableEvaluation;
import io.tempo.core.traceql.engine.Value;
import io.tempo.core.traceql.metrics.ExemplarSlots;
import io.tempo.core.traceql.metrics.GroupIds;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Groups and counts the spans of one view of a block. The query engine evaluates the view's
 * conditions and fields, so they mean what they mean in a scan. Not thread-safe.
 */
final class RollupViewBuilder {

    /**
     * Larger durations lose precision as doubles, which can move them to another histogram bucket.
     */
    private static final long EXACT_NANOS = 1L << 53;

    private final RollupView view;
    private final List<RollupDimension> dimensions;
    private final List<TierBuilder> tiers = new ArrayList<>();

    /**
     * Creates an empty builder.
     *
     * @param maxGroups the limit for each tier
     * @param maxShortCells see {@link PeriodAggregator}
     * @param tierBytes the memory for a tier's buffer; its layers and exemplars get multiples of it
     */
    RollupViewBuilder(
            RollupView view,
            int maxGroups,
            long maxShortCells,
            long tierBytes,
            GroupCounts.Coarsener coarsener) {
        this.view = view;
        this.dimensions = view.dimensions;
        for (int tier = 0; tier < view.tiers(); tier++) {
            tiers.add(
                    new TierBuilder(
                            view,
                            maxGroups,
                            new TierCounts(
                                    tierBytes, view.layerShares(tier) * tierBytes, coarsener),
                            view == RollupView.OPERATIONS
                                    ? new PeriodAggregator((2 + tier) * tierBytes, maxShortCells)
                                    : null));
        }
        if (view == RollupView.OPERATIONS) {
            // Normalizing every SQL statement would take longer than the rest of this view.
            tiers.get(RollupView.INNER).drop(RollupDimension.OPERATION);
        }
    }

    /** Adds the spans of a table; false if the view cannot hold them and has to be left out. */
    boolean add(TraceTable table) throws IOException {
        TableEvaluation evaluation =
                SpanConditionEvaluator.evaluate(
                        SpanConditionEvaluator.plan(view.conditions), table);
        if (evaluation.candidates().isEmpty()) {
            return true;
        }
        for (RollupDimension dimension : dimensions) {
            if (!hasOnlyText(table, dimension)) {
                tiers.stream()
                        .filter(tier -> tier.has(dimension))
                        .forEach(tier -> tier.drop(dimension));
            }
        }
        return new Pass(table, evaluation).run();
    }

    /** Returns false if the dimension is an attribute with a value that is not a string. */
    private static boolean hasOnlyText(TraceTable table, RollupDimension dimension) {
        if (dimension.expression() instanceof Attribute attribute) {
            AttributeColumn column =
                    table.attribute(attribute.scope().stored().orElseThrow(), attribute.name());
            for (int row = 0; column != null && row < column.types().length; row++) {
                if (column.types()[row] != ValueType.NIL
                        && column.types()[row] != ValueType.STRING) {
                    return false;
                }
            }
        }
        return true;
    }

    /** One pass over the spans of a table. */
    private final class Pass {
        private final TraceTable table;
        private final TableEvaluation evaluation;
        private final long[] starts;
        private final long[] durations;
        private final int[] firstSpan;

        /** The spans that meet the view's condition dimension. A view has at most one. */
        private Bits meeting;

        /**
         * Names operations on demand, whereas the engine would name every span. Null except in the
         * operations view.
         */
        private final OperationNamer operations;

        private final SpanWeights weights;

        private int trace = -1;
        private TraceId traceId;
        private long priority;

        Pass(TraceTable table, TableEvaluation evaluation) {
            this.table = table;
            this.evaluation = evaluation;
            this.starts = table.numbers(NumberField.SPAN_START);
            this.durations =
                    table.numbers(
                            view.measure == Intrinsic.DURATION
                                    ? NumberField.SPAN_DURATION
                                    : NumberField.TRACE_DURATION);
            this.firstSpan = table.traceSpanStart();
            this.operations = view == RollupView.OPERATIONS ? OperationNamer.of(table) : null;
            this.weights = new SpanWeights(table);
            this.meeting = Bits.none(table.spanCount());
            dimensions.stream()
                    .filter(dimension -> !(dimension.expression() instanceof Field))
                    .filter(dimension -> !dimension.equals(RollupDimension.WEIGHT))
                    .forEach(this::markMeeting);
        }

        private void markMeeting(RollupDimension dimension) {
            List<FieldExpression> condition = List.of(dimension.expression());
            Bits spans =
                    SpanConditionEvaluator.evaluate(SpanConditionEvaluator.plan(condition), table)
                            .candidates();
            if (dimension.type() == RollupDimension.Type.IN_TRACE) {
                for (int t = 0; t < table.traceCount(); t++) {
                    if (spans.any(firstSpan[t], firstSpan[t + 1])) {
                        meeting.set(firstSpan[t], firstSpan[t + 1]);
                    }
                }
            } else if (!spans.isEmpty()) {
                meeting = spans;
            }
        }

        boolean run() throws IOException {
            long[] parents = table.numbers(NumberField.SPAN_NESTED_SET_PARENT);
            long[] kinds = table.numbers(NumberField.SPAN_KIND);
            Bits[] ofTier = new Bits[tiers.size()];
            Arrays.setAll(ofTier, _ -> Bits.none(table.spanCount()));
            Bits spans = evaluation.candidates();
            for (int span = spans.next(0); span < spans.size(); span = spans.next(span + 1)) {
                if (starts[span] > 0) {
                    ofTier[view.tier(parents[span], kinds[span])].set(span);
                }
            }
            for (int t = 0; t < ofTier.length; t++) {
                trace = -1;
                for (int from = 0; from < spans.size(); tiers.get(t).shrink()) {
                    from = fill(tiers.get(t), ofTier[t], from);
                    if (from < 0) {
                        return false;
                    }
                }
            }
            return true;
        }

        /**
         * Adds spans until the tier is full.
         *
         * @return the index of the next span to add, or -1 if a span cannot be counted exactly
         */
        private int fill(TierBuilder tier, Bits spans, int from) throws IOException {
            List<Field> fields = new ArrayList<>();
            for (RollupDimension dimension : dimensions) {
                if (tier.has(dimension)
                        && !dimension.equals(RollupDimension.OPERATION)
                        && dimension.expression() instanceof Field field) {
                    fields.add(field);
                }
            }
            GroupIds ids = new GroupIds(evaluation, fields);
            boolean byOperation = operations != null && tier.has(RollupDimension.OPERATION);
            HashIndex withOperation = new HashIndex(0);
            boolean byWeight = tier.has(RollupDimension.WEIGHT) && weights.mayExceedOne();
            HashIndex withWeight = new HashIndex(0);
            // Caches group + 1 at index 2 * id, or 2 * id + 1 for spans in `meeting`.
            int[] known = new int[64];
            int[] batch = new int[GroupIds.MAX_SPANS];
            int[] numbers = new int[batch.length];
            for (int count = spans.list(from, batch);
                    count > 0;
                    count = spans.list(batch[count - 1] + 1, batch)) {
                ids.load(batch, count, numbers);
                for (int i = 0; byOperation && i < count; i++) {
                    long pair = (long) numbers[i] << Integer.SIZE | operations.idOf(batch[i]);
                    numbers[i] = withOperation.add(pair);
                }
                for (int i = 0; byWeight && i < count; i++) {
                    long bits = Double.doubleToLongBits(weights.rounded(batch[i]));
                    numbers[i] = withWeight.add(TraceOrder.mix(bits) + numbers[i]);
                }
                int size = Ints.max(ids.size(), withOperation.size(), withWeight.size());
                if (known.length < 2 * size) {
                    known = Arrays.copyOf(known, 4 * size);
                }
                for (int i = 0; i < count; i++) {
                    int span = batch[i];
                    int at = 2 * numbers[i] + (meeting.get(span) ? 1 : 0);
                    if (known[at] == 0) {
                        known[at] = tier.group(values(tier, span)) + 1;
                    }
                    if (!add(tier, known[at] - 1, span)) {
                        return -1;
                    }
                    if (tier.isFull()) {
                        return span + 1;
                    }
                }
            }
            return spans.size();
        }

        private boolean add(TierBuilder tier, int group, int span) throws IOException {
            while (firstSpan[trace + 1] <= span) {
                trace++;
                traceId = null;
            }
            long nanos = durations[view.measure == Intrinsic.DURATION ? span : trace];
            if (nanos > EXACT_NANOS && (double) nanos == (double) Long.highestOneBit(nanos - 1)) {
                return false;
            }
            PeriodAggregator.Cell cell = tier.add(group, starts[span], nanos);
            if (cell == null) {
                return true;
            }
            if (traceId == null) {
                traceId = table.traceId(trace);
                priority = ExemplarSlots.priority(traceId);
            }
            if (cell.isBeatenBy(priority, starts[span])) {
                cell.setBest(
                        new ExemplarCandidate(
                                group,
                                traceId,
                                starts[span],
                                span - firstSpan[trace],
                                nanos,
                                table.numbers(NumberField.SPAN_NESTED_SET_PARENT)[span]));
            }
            return true;
        }

        private Object[] values(TierBuilder tier, int span) {
            Object[] values = new Object[dimensions.size()];
            for (int d = 0; d < values.length; d++) {
                RollupDimension dimension = dimensions.get(d);
                values[d] =
                        switch (dimension.type()) {
                            case TEXT -> tier.has(dimension) ? text(dimension, span) : null;
                            case CODE -> table.numbers(dimension.codes())[span];
                            case CONDITION, IN_TRACE -> meeting.get(span) ? 1L : 0L;
                            case WEIGHT -> Double.doubleToLongBits(weights.rounded(span));
                        };
            }
            return values;
        }

        private String text(RollupDimension dimension, int span) {
            if (dimension.equals(RollupDimension.OPERATION)) {
                return operations.of(span);
            }
            Value value = evaluation.value((Field) dimension.expression(), span);
            return value.isNil() ? null : value.toAnyValue().getStringValue();
        }
    }

    List<TierBuilder> tiers() {
        return tiers;
    }

    /**
     * Returns this view's pages for the requested sections, skipping those that cannot be built.
     */
    Map<RollupSection, byte[]> pages(List<RollupSection> sections, long maxPageBytes)
            throws IOException {
        Map<RollupSection, byte[]> pages = new HashMap<>();
        for (int tier = 0; tier < tiers.size(); tier++) {
            tiers.get(tier).addPages(tier, sections, maxPageBytes, pages);
        }
        return pages;
    }

    /** Applies {@link PeriodAggregator#fewerExemplars} to one tier. */
    Optional<byte[]> fewerExemplars(int tier, long maxBytes) {
        return tiers.get(tier).fewerExemplars(maxBytes);
    }
}
