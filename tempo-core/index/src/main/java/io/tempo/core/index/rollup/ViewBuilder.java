package io.tempo.core.index.rollup;

import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.AttributeColumn;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.index.file.PageOutput;
import io.tempo.core.index.rows.Filters;
import io.tempo.core.model.TraceId;
import io.tempo.core.model.ValueType;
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

/**
 * Groups and counts the spans of one view of a block. The query engine evaluates the view's
 * conditions and fields, so they mean what they mean in a scan. For one thread.
 */
final class ViewBuilder {

    private static final int MAX_TEXT_CHARS = 1 << 20;

    /** Larger durations are rounded as doubles, possibly into another power of two. */
    private static final long EXACT_NANOS = 1L << 53;

    private final View view;
    private final List<Dimension> dimensions;
    private final int maxGroups;
    private final Map<List<Object>, Group> groups = new HashMap<>();
    private final List<Tier> tiers = new ArrayList<>();
    private long textChars;

    /** A group and its number within its tier. */
    private record Group(Tier tier, int number) {}

    private static final class Tier {
        final List<List<Object>> groups = new ArrayList<>();
        final TierCounts counts;

        /** Null if the view has none, or they took too much memory. */
        Quarters quarters;

        Tier(TierCounts counts, Quarters quarters) {
            this.counts = counts;
            this.quarters = quarters;
        }
    }

    /**
     * No spans yet.
     *
     * @param tierBytes memory for each of a tier's buffer, layers and exemplars
     */
    ViewBuilder(View view, int maxGroups, long tierBytes, Counts.Coarsener coarsener) {
        this.view = view;
        this.dimensions = view.dimensions;
        this.maxGroups = maxGroups;
        for (int tier = 0; tier < view.tiers(); tier++) {
            tiers.add(
                    new Tier(
                            new TierCounts(tierBytes, coarsener),
                            view == View.OPERATIONS ? new Quarters((2 + tier) * tierBytes) : null));
        }
    }

    /** Adds the spans of a table; false if the view cannot hold them and has to be left out. */
    boolean add(TraceTable table) throws IOException {
        TableEvaluation evaluation = Filters.evaluate(Filters.plan(view.conditions), table);
        Bits spans = evaluation.candidates();
        return spans.isEmpty()
                || (hasStorableValues(table) && new Pass(table, evaluation).run(spans));
    }

    private boolean hasStorableValues(TraceTable table) {
        for (Dimension dimension : dimensions) {
            if (dimension.expression() instanceof Attribute attribute) {
                AttributeColumn column =
                        table.attribute(attribute.scope().stored().orElseThrow(), attribute.name());
                for (int row = 0; column != null && row < column.types().length; row++) {
                    if (!isStorable(dimension, column.types()[row], column.values()[row])) {
                        return false;
                    }
                }
            }
        }
        return true;
    }

    private static boolean isStorable(Dimension dimension, byte type, long bits) {
        return type == ValueType.NIL
                || (dimension.type() == Dimension.Type.TEXT
                        ? type == ValueType.STRING
                        : type == ValueType.INT && bits >= 0 && bits <= Integer.MAX_VALUE);
    }

    /** The work on one table. */
    private final class Pass {
        private final TraceTable table;
        private final TableEvaluation evaluation;
        private final GroupIds ids;
        private final long[] starts;
        private final long[] durations;
        private final int[] firstSpan;

        /** The spans that meet the view's one dimension that is no field; none if it has none. */
        private Bits meeting;

        /** By the table's number for the fields, times two, plus one if {@link #meeting}. */
        private Group[] known = new Group[64];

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
            this.meeting = Bits.none(table.spanCount());
            List<Field> fields = new ArrayList<>();
            for (Dimension dimension : dimensions) {
                if (dimension.expression() instanceof Field field) {
                    fields.add(field);
                } else {
                    markMeeting(dimension);
                }
            }
            this.ids = new GroupIds(evaluation, fields);
        }

        private void markMeeting(Dimension dimension) {
            List<FieldExpression> condition = List.of(dimension.expression());
            Bits spans = Filters.evaluate(Filters.plan(condition), table).candidates();
            if (dimension.type() == Dimension.Type.IN_TRACE) {
                for (int t = 0; t < table.traceCount(); t++) {
                    if (spans.any(firstSpan[t], firstSpan[t + 1])) {
                        meeting.set(firstSpan[t], firstSpan[t + 1]);
                    }
                }
            } else if (!spans.isEmpty()) {
                meeting = spans;
            }
        }

        boolean run(Bits spans) throws IOException {
            int[] batch = new int[GroupIds.MAX_SPANS];
            int[] numbers = new int[batch.length];
            for (int count = spans.list(0, batch);
                    count > 0;
                    count = spans.list(batch[count - 1] + 1, batch)) {
                ids.load(batch, count, numbers);
                if (known.length < 2 * ids.size()) {
                    known = Arrays.copyOf(known, 4 * ids.size());
                }
                for (int i = 0; i < count; i++) {
                    if (starts[batch[i]] > 0 && !add(batch[i], numbers[i])) {
                        return false;
                    }
                }
            }
            return true;
        }

        private boolean add(int span, int number) throws IOException {
            int at = 2 * number + (meeting.get(span) ? 1 : 0);
            if (known[at] == null) {
                known[at] = groups.computeIfAbsent(values(span), ViewBuilder.this::newGroup);
                if (groups.size() > maxGroups || textChars > MAX_TEXT_CHARS) {
                    return false;
                }
            }
            while (firstSpan[trace + 1] <= span) {
                trace++;
                traceId = null;
            }
            Group group = known[at];
            long nanos = durations[view.measure == Intrinsic.DURATION ? span : trace];
            if (nanos > EXACT_NANOS && (double) nanos == (double) Long.highestOneBit(nanos - 1)) {
                return false;
            }
            group.tier.counts.add(group.number, starts[span], nanos);
            if (group.tier.quarters != null) {
                addToQuarter(group, span, nanos);
            }
            return true;
        }

        private void addToQuarter(Group group, int span, long nanos) {
            if (traceId == null) {
                traceId = table.traceId(trace);
                priority = ExemplarSlots.priority(traceId);
            }
            Quarters.Cell cell = group.tier.quarters.add(group.number, starts[span], nanos);
            if (cell.isBeatenBy(priority, starts[span])) {
                cell.setBest(
                        new Candidate(
                                group.number,
                                traceId,
                                starts[span],
                                span - firstSpan[trace],
                                nanos,
                                table.numbers(NumberField.SPAN_NESTED_SET_PARENT)[span]));
                if (group.tier.quarters.isFull()) {
                    group.tier.quarters = null;
                }
            }
        }

        private List<Object> values(int span) {
            Object[] values = new Object[dimensions.size()];
            for (int d = 0; d < values.length; d++) {
                Dimension dimension = dimensions.get(d);
                values[d] =
                        switch (dimension.type()) {
                            case TEXT ->
                                    text(evaluation.value((Field) dimension.expression(), span));
                            case INTEGER ->
                                    integer(evaluation.value((Field) dimension.expression(), span));
                            case CODE -> table.numbers(dimension.codes())[span];
                            case CONDITION, IN_TRACE -> meeting.get(span) ? 1L : 0L;
                        };
            }
            return Arrays.asList(values);
        }

        private static Long integer(Value value) {
            return value.isNil() ? 0 : value.toAnyValue().getIntValue() + 1;
        }

        private static String text(Value value) {
            return value.isNil() ? null : value.toAnyValue().getStringValue();
        }
    }

    private Group newGroup(List<Object> values) {
        for (Object value : values) {
            textChars += value instanceof String text ? text.length() : 0;
        }
        Tier tier = tiers.get(view.tier(values));
        tier.groups.add(values);
        return new Group(tier, tier.groups.size() - 1);
    }

    void writeGroups(PageOutput out) {
        Groups.write(dimensions.size(), tiers.stream().map(tier -> tier.groups).toList(), out);
    }

    /** The pages of those of some sections that are this view's and could be built. */
    Map<Section, byte[]> pages(List<Section> sections, long maxPageBytes) throws IOException {
        Map<Section, byte[]> pages = new HashMap<>();
        for (int t = 0; t < tiers.size(); t++) {
            int number = t;
            Tier tier = tiers.get(t);
            List<Layer> layers =
                    Arrays.stream(Layer.values())
                            .filter(l -> sections.contains(new Section.OfCounts(view, number, l)))
                            .toList();
            tier.counts
                    .pages(layers, maxPageBytes)
                    .forEach((l, page) -> pages.put(new Section.OfCounts(view, number, l), page));
            if (tier.quarters != null && sections.contains(new Section.OfExemplars(view, t))) {
                pages.put(new Section.OfExemplars(view, t), tier.quarters.exemplars());
            }
            if (tier.quarters != null && sections.contains(new Section.OfTotals(view, t))) {
                pages.put(new Section.OfTotals(view, t), tier.quarters.totals());
            }
        }
        return pages;
    }
}
