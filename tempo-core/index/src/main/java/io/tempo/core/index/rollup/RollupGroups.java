package io.tempo.core.index.rollup;

import io.tempo.core.columns.ByteStrings;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.AttributeColumn;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.columns.TraceTable.StringColumn;
import io.tempo.core.columns.TraceTable.StringField;
import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;
import io.tempo.core.index.rows.SyntheticSpanTable;
import io.tempo.core.model.ValueType;
import io.tempo.core.traceql.FieldExpression.IntrinsicField;

import java.io.IOException;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The dimension values of each group in one view of a rollup. Group IDs are consecutive, tier by
 * tier. Immutable.
 */
final class RollupGroups {

    private final RollupView view;
    private final int[] tierStart;
    private final int[] dropped;
    private final ByteStrings texts;

    /**
     * Indexed by dimension, then by group. A string is stored as its ID plus one, and 0 means no
     * value.
     */
    private final long[][] values;

    private final SyntheticSpanTable table;

    /**
     * The sampling weight of each group; null if the rollup has no weights. Assigned only during
     * decoding.
     */
    private double[] weights;

    private RollupGroups(
            RollupView view, int[] tierStart, int[] dropped, ByteStrings texts, long[][] values) {
        this.view = view;
        this.tierStart = tierStart;
        this.dropped = dropped;
        this.texts = texts;
        this.values = values;
        this.table = new SyntheticSpanTable(tierStart[view.tiers()], List.of());
        for (int d = 0; d < values.length; d++) {
            put(table, view.dimensions.get(d), values[d]);
        }
    }

    /** The dimensions that a tier has dropped, as {@link RollupView#bit}s. */
    int dropped(int tier) {
        return dropped[tier];
    }

    /** Returns a tier's first group ID, or the number of groups for the tier after the last. */
    int start(int tier) {
        return tierStart[tier];
    }

    boolean hasWeights() {
        return weights != null;
    }

    /** The weight of each span of a group. */
    double weight(int group) {
        return weights == null ? 1 : weights[group];
    }

    /** Returns a group's dimension values in the form that {@link TierBuilder#group} accepts. */
    Object[] valuesOf(int group) {
        Object[] all = new Object[values.length + 1];
        all[values.length] = Double.doubleToLongBits(weight(group));
        for (int d = 0; d < values.length; d++) {
            long value = values[d][group];
            if (view.dimensions.get(d).type() != RollupDimension.Type.TEXT) {
                all[d] = value;
            } else if (value > 0) {
                all[d] = texts.text((int) value - 1);
            }
        }
        return all;
    }

    /**
     * Returns a table with one row per group. Conditions appear as attributes named by {@link
     * RollupDimension#key}.
     */
    TraceTable table() {
        return table;
    }

    /** Returns a table with one span per exemplar candidate of {@link RollupView#OPERATIONS}. */
    TraceTable table(List<ExemplarCandidate> spans) {
        SyntheticSpanTable rows =
                new SyntheticSpanTable(
                        spans.size(), spans.stream().map(ExemplarCandidate::trace).toList());
        for (int d = 0; d < values.length; d++) {
            long[] column = values[d];
            put(
                    rows,
                    view.dimensions.get(d),
                    spans.stream().mapToLong(span -> column[span.group()]).toArray());
        }
        // A weighted query reads trace states, although exemplars do not depend on them.
        rows.strings.put(
                StringField.SPAN_TRACE_STATE,
                new StringColumn(new int[spans.size()], ByteStrings.of("")));
        rows.numbers.put(
                NumberField.SPAN_START,
                spans.stream().mapToLong(ExemplarCandidate::startNanos).toArray());
        rows.numbers.put(
                NumberField.SPAN_DURATION,
                spans.stream().mapToLong(ExemplarCandidate::durationNanos).toArray());
        rows.numbers.put(
                NumberField.SPAN_NESTED_SET_PARENT,
                spans.stream().mapToLong(ExemplarCandidate::nestedSetParent).toArray());
        return rows;
    }

    private void put(SyntheticSpanTable rows, RollupDimension dimension, long[] column) {
        if (dimension.type() == RollupDimension.Type.CODE) {
            rows.numbers.put(dimension.codes(), column);
        } else if (dimension.expression() instanceof IntrinsicField field) {
            int[] ids = Arrays.stream(column).mapToInt(id -> (int) id - 1).toArray();
            StringColumn strings = new StringColumn(ids, texts);
            dimension
                    .texts()
                    .ifPresentOrElse(
                            stored -> rows.strings.put(stored, strings),
                            () -> rows.computed().put(field.intrinsic(), strings));
        } else {
            byte[] types = new byte[column.length];
            long[] bits = column.clone();
            for (int row = 0; row < types.length; row++) {
                if (dimension.type() != RollupDimension.Type.TEXT) {
                    types[row] = ValueType.BOOL;
                } else if (column[row] > 0) {
                    types[row] = ValueType.STRING;
                    bits[row]--;
                }
            }
            rows.attributes.put(
                    dimension.key(), new AttributeColumn(types, bits, texts, new long[0]));
        }
    }

    long memoryBytes() {
        return texts.memoryBytes()
                + table.spanCount() * (4 + 17L * values.length + (hasWeights() ? Double.BYTES : 0));
    }

    /** Writes the groups of all views, or a 0 for an omitted view. Any weights come last. */
    static void writeAll(Map<RollupView, List<TierBuilder>> views, PageOutput out) {
        PageOutput weights = new PageOutput();
        boolean hasWeights = false;
        for (RollupView view : RollupView.values()) {
            out.writeVarint(views.containsKey(view) ? 1 : 0);
            if (!views.containsKey(view)) {
                continue;
            }
            write(view.dimensions.size() - 1, views.get(view), out);
            for (TierBuilder tier : views.get(view)) {
                weights.writeVarint(tier.has(RollupDimension.WEIGHT) ? 0 : 1);
                hasWeights |= !tier.has(RollupDimension.WEIGHT);
                for (List<Object> group : tier.groups()) {
                    weights.writeDouble(Double.longBitsToDouble((Long) group.getLast()));
                    hasWeights |= !group.getLast().equals(RollupDimension.WEIGHT.blank());
                }
            }
        }
        if (hasWeights) {
            out.writeRaw(weights.toByteArray());
        }
    }

    private static void write(int dimensions, List<TierBuilder> tiers, PageOutput out) {
        for (TierBuilder tier : tiers) {
            out.writeVarint(tier.groups().size());
            out.writeVarint(tier.dropped() & ((1 << dimensions) - 1));
        }
        Map<String, Integer> ids = new LinkedHashMap<>();
        PageOutput columns = new PageOutput();
        for (int d = 0; d < dimensions; d++) {
            for (TierBuilder tier : tiers) {
                for (List<Object> group : tier.groups()) {
                    columns.writeZigzag(
                            switch (group.get(d)) {
                                case null -> 0;
                                case String text -> ids.computeIfAbsent(text, _ -> ids.size() + 1);
                                case Object number -> (Long) number;
                            });
                }
            }
        }
        out.writeVarint(ids.size());
        ids.keySet().forEach(out::writeText);
        out.writeRaw(columns.toByteArray());
    }

    /** Reads what {@link #writeAll} wrote, up to the end of the input. */
    static Map<RollupView, RollupGroups> readAll(PageInput in) throws IOException {
        Map<RollupView, RollupGroups> all = new EnumMap<>(RollupView.class);
        for (RollupView view : RollupView.values()) {
            if (in.readVarint(1) == 1) {
                all.put(view, read(view, in));
            }
        }
        if (in.remaining() > 0) {
            for (RollupGroups groups : all.values()) {
                groups.readWeights(in);
            }
        }
        return all;
    }

    private void readWeights(PageInput in) throws IOException {
        weights = new double[table.spanCount()];
        for (int tier = 0; tier < view.tiers(); tier++) {
            dropped[tier] |= in.readVarint(1) * view.bit(RollupDimension.WEIGHT);
            for (int group = start(tier); group < start(tier + 1); group++) {
                weights[group] = in.readDouble();
                if (!(weights[group] >= 1)) {
                    throw new IOException(
                            "a rollup group has the invalid sampling weight " + weights[group]);
                }
            }
        }
    }

    private static RollupGroups read(RollupView view, PageInput in) throws IOException {
        int dimensions = view.dimensions.size() - 1;
        int[] dropped = new int[view.tiers()];
        int[] tierStart = new int[view.tiers() + 1];
        for (int tier = 0; tier < view.tiers(); tier++) {
            tierStart[tier + 1] = tierStart[tier] + in.readCount();
            dropped[tier] = in.readVarint((1 << dimensions) - 1);
        }
        byte[][] texts = new byte[in.readCount()][];
        for (int i = 0; i < texts.length; i++) {
            texts[i] = in.readBytes();
        }
        long[][] values = new long[dimensions][tierStart[view.tiers()]];
        for (int d = 0; d < dimensions; d++) {
            RollupDimension dimension = view.dimensions.get(d);
            int least = dimension.expression() instanceof IntrinsicField ? 1 : 0;
            for (int group = 0; group < values[d].length; group++) {
                long value = in.readZigzag();
                if (dimension.type() == RollupDimension.Type.TEXT
                        && (value < least || value > texts.length)) {
                    throw new IOException(
                            "a rollup group has an invalid string ID: "
                                    + value
                                    + " of "
                                    + texts.length);
                }
                values[d][group] = value;
            }
        }
        return new RollupGroups(view, tierStart, dropped, ByteStrings.copyOf(texts), values);
    }
}
