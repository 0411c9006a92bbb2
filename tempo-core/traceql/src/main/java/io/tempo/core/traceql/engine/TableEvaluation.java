package io.tempo.core.traceql.engine;

import io.opentelemetry.proto.common.v1.AnyValue;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.tempo.core.model.TraceIds;
import io.tempo.core.traceql.FieldExpression.Field;
import io.tempo.core.traceql.Pipeline;
import io.tempo.core.traceql.SearchWords;
import io.tempo.core.traceql.SpansetExpression.SpansetFilter;
import io.tempo.core.traceql.Stage;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The evaluation of a query on one table, with its filters already applied. Not thread-safe, and
 * unusable once the table's columns are released.
 */
public final class TableEvaluation {

    private final TableContext context;
    private final DisplayedFields displayed;
    private final StageNode pipeline;
    private final List<Stage> stages;
    private final Bits candidates;
    private final Map<Field, FieldSource> sources = new HashMap<>();
    private List<DisplayReader> readers;
    private final Map<Level, DisplayedEventOrLink> children = new HashMap<>();

    TableEvaluation(
            TableContext context,
            Pipeline pipeline,
            DisplayedFields displayed,
            long startNanos,
            long endNanos) {
        this.context = context;
        this.displayed = displayed;
        this.pipeline = new StageNode.Sequence(context, pipeline, List.of());
        this.stages = pipeline.stages();
        this.candidates = candidates(pipeline, startNanos, endNanos);
    }

    private Bits candidates(Pipeline query, long startNanos, long endNanos) {
        if (WindowOverlap.of(context.table, startNanos, endNanos) == WindowOverlap.NONE
                || pipeline.isImpossible()) {
            return Bits.none(0);
        }
        Bits input = context.window(startNanos, endNanos);
        return input.isEmpty()
                ? input
                : CountPrefilter.narrow(query, pipeline.prepare(input), context);
    }

    /**
     * Returns the spans that may be in the result: exactly those if {@link #isExact}, and otherwise
     * a superset. The set has size 0 if there clearly are none. Callers must not modify it.
     */
    public Bits candidates() {
        return candidates;
    }

    /** Excludes some traces from the result. */
    public void skip(TraceIds traces) {
        if (traces.isEmpty() || candidates.isEmpty()) {
            return;
        }
        int[] start = context.table.traceSpanStart();
        Bits skipped = Bits.none(candidates.size());
        for (int trace = 0; trace < context.table.traceCount(); trace++) {
            if (traces.contains(context.table.traceId(trace))) {
                skipped.set(start[trace], start[trace + 1]);
            }
        }
        candidates.andNot(skipped);
    }

    /** Whether the query only filters, so that {@link #candidates} is the answer. */
    public boolean isExact() {
        return pipeline.isExact();
    }

    /**
     * The answer for one trace: its spansets after the last stage, none of them empty.
     *
     * @throws TraceQlEvaluationException if the query cannot be evaluated on the trace's spans
     */
    public List<SpanSet> spanSets(int trace) {
        int[] start = context.table.traceSpanStart();
        if (start[trace] == start[trace + 1] || !candidates.any(start[trace], start[trace + 1])) {
            return List.of();
        }
        context.checkCancelled(64L * (start[trace + 1] - start[trace]));
        return pipeline.apply(List.of(SpanSet.range(start[trace], start[trace + 1])));
    }

    /** Whether the answer shows names of spans. */
    public boolean showsNames() {
        return displayed.names();
    }

    /**
     * Returns the attributes that the result shows for a span, besides its fixed fields.
     *
     * @param excerpt about how many characters are shown of a value that only {@code words()} asks
     *     for; 0 for all
     * @param scoped whether fields with equal names get their scopes; the same in all calls
     */
    public List<KeyValue> attributes(int span, int excerpt, boolean scoped) {
        if (readers == null) {
            readers = new ArrayList<>();
            for (DisplayedFields.Shown shown : displayed.shown(scoped)) {
                readers.add(new DisplayReader(context, shown));
            }
        }
        List<KeyValue> attributes = new ArrayList<>(readers.size());
        for (DisplayReader reader : readers) {
            show(reader, span, attributes);
        }
        for (SearchWords words : displayed.words()) {
            Field field = context.matches(words).bestField(span).orElse(null);
            String key = field == null ? null : displayed.key(field, scoped);
            if (key != null && attributes.stream().noneMatch(a -> a.getKey().equals(key))) {
                DisplayedFields.Shown shown = new DisplayedFields.Shown(field, key, null);
                Value value = withMostWords(new DisplayReader(context, shown), words, span);
                if (value != null) {
                    AnyValue whole = value.toAnyValue();
                    AnyValue part = excerpt == 0 ? whole : MatchExcerpts.of(whole, words, excerpt);
                    attributes.add(KeyValue.newBuilder().setKey(key).setValue(part).build());
                }
            }
        }
        return attributes;
    }

    /** Returns a field's value from the event or link whose text has the most search words. */
    private Value withMostWords(DisplayReader reader, SearchWords words, int span) {
        Value best = reader.read(span);
        if (!hasChildren(reader)) {
            return best;
        }
        int[] starts = context.starts(reader.level());
        int most = 0;
        for (int child = starts[span]; child < starts[span + 1]; child++) {
            Value value = reader.readChild(child);
            byte[] text =
                    value == null
                            ? new byte[0]
                            : value.toAnyValue().getStringValueBytes().toByteArray();
            int found = Long.bitCount(words.inText(text, 0, text.length));
            if (found > most) {
                most = found;
                best = value;
            }
        }
        return best;
    }

    private static boolean hasChildren(DisplayReader reader) {
        return reader.level() == Level.EVENT || reader.level() == Level.LINK;
    }

    private DisplayedEventOrLink childrenOf(DisplayReader reader) {
        return children.computeIfAbsent(
                reader.level(),
                level ->
                        new DisplayedEventOrLink(
                                context.starts(level),
                                readers.stream().filter(other -> other.level() == level).toList(),
                                MatchedSpanParts.ofChildren(context, reader.field(), stages)));
    }

    private void show(DisplayReader reader, int span, List<KeyValue> attributes) {
        Value value =
                hasChildren(reader) ? childrenOf(reader).read(reader, span) : reader.read(span);
        if (value != null) {
            attributes.add(
                    KeyValue.newBuilder()
                            .setKey(reader.key())
                            .setValue(value.toAnyValue())
                            .build());
        }
    }

    /**
     * Returns the {@link #candidates} that pass one more filter.
     *
     * @throws TraceQlEvaluationException if it cannot be evaluated on them
     */
    public Bits matching(SpansetFilter filter) {
        Bits spans = candidates.copy();
        if (spans.size() > 0) {
            new PredicateBinder(context).bind(filter.expression()).retain(spans);
        }
        return spans;
    }

    /** Numbers that stand for the {@linkplain #value values} of a field, to group spans by. */
    public SpanKeys keys(Field field) {
        return SpanKeys.of(context, field, MatchedValueSource.find(context, field, stages));
    }

    /** The {@linkplain #value values} of a field as numbers. */
    public SpanNumbers numbers(Field field) {
        return MatchedValueSource.find(context, field, stages)
                .map(SpanNumbers::of)
                .orElseGet(() -> SpanNumbers.of(context, field));
    }

    /**
     * The value of a field for one span of the answer. Of several events, links or array elements,
     * it is that of the first one that the filters have matched.
     */
    public Value value(Field field, int span) {
        FieldSource source =
                sources.computeIfAbsent(field, f -> MatchedValueSource.of(context, f, stages));
        Cursor at = new Cursor();
        at.span = span;
        Cell cell = new Cell();
        source.load(at, cell);
        return Value.of(cell);
    }
}
