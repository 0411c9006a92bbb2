package io.tempo.core.search;

import io.tempo.core.columns.ByteStrings;
import io.tempo.core.columns.LogRecordSpans;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.traceql.FieldExpression.Attribute;
import io.tempo.core.traceql.FieldExpression.Field;
import io.tempo.core.traceql.FieldExpression.IntrinsicField;
import io.tempo.core.traceql.Intrinsic;
import io.tempo.core.traceql.LogRecordConditions;
import io.tempo.core.traceql.Position;
import io.tempo.core.traceql.Scope;
import io.tempo.core.traceql.SpanKind;
import io.tempo.core.traceql.Status;
import io.tempo.core.traceql.engine.PlanColumns;
import io.tempo.core.traceql.engine.QueryPlan;
import io.tempo.core.traceql.engine.SearchStats;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.LongConsumer;

/**
 * Collects the distinct values of one tag from any number of tables; elements of arrays each by
 * itself. Thread-safe.
 */
public final class TagValues {

    /** Names of the older API that are not attributes. */
    private static final Map<String, Intrinsic> UNSCOPED_NAMES =
            Map.of(
                    "name", Intrinsic.NAME,
                    "root.name", Intrinsic.ROOT_NAME,
                    "root.service.name", Intrinsic.ROOT_SERVICE_NAME,
                    "status.code", Intrinsic.STATUS);

    /** Heap bytes of a collected name or value, beside its characters. */
    public static final int ENTRY_BYTES = 100;

    private final Field field;
    private final QueryPlan filter;
    private final int limit;
    private final long maxBytes;
    private final Set<TypedValue> values = new LinkedHashSet<>();
    private long bytes;
    private boolean full;
    private LongConsumer growth = _ -> {};

    /**
     * @param field whose values to collect; an attribute without scope is looked for on spans and
     *     on resources
     * @param filter only spans that it finds count; null for all
     * @param limit collection ends when there are so many values; 0 for no limit
     * @param maxBytes collection ends when values have so many bytes; 0 for no limit
     */
    public TagValues(Field field, QueryPlan filter, int limit, long maxBytes) {
        this.field = field;
        this.filter =
                filter == null ? null : filter.seeingRecords(LogRecordConditions.ofValues(field));
        this.limit = limit;
        this.maxBytes = maxBytes;
        keywords(field).forEach(word -> add(new TypedValue(TypedValue.KEYWORD, word)));
    }

    /** Returns the field that an unscoped name means in the v1 API. */
    public static Field unscopedField(String name) {
        Intrinsic intrinsic = UNSCOPED_NAMES.get(name);
        return intrinsic != null
                ? new IntrinsicField(intrinsic, Position.NONE)
                : new Attribute(Scope.UNSCOPED, name, Position.NONE);
    }

    /** The words that a query can compare a field with, whatever the data; none for others. */
    private static List<String> keywords(Field field) {
        if (field instanceof IntrinsicField i && i.intrinsic() == Intrinsic.STATUS) {
            return Arrays.stream(Status.values()).map(Status::word).toList();
        }
        if (field instanceof IntrinsicField i && i.intrinsic() == Intrinsic.KIND) {
            return Arrays.stream(SpanKind.values()).map(SpanKind::word).toList();
        }
        return List.of();
    }

    /**
     * {@linkplain TraceTable#readAhead Reads ahead} what {@link #collect} needs.
     *
     * @return false if that decodes no column
     */
    public boolean readAhead(TraceTable table, SearchRequest request) {
        return keywords(field).isEmpty()
                && dictionary(table, request).isEmpty()
                && SpanSelection.readAhead(table, filter, request, PlanColumns.of(field));
    }

    /** The values, if the whole table is wanted and one of its dictionaries lists them. */
    private Optional<ByteStrings> dictionary(TraceTable table, SearchRequest request) {
        return field instanceof Attribute attribute
                        && SpanSelection.isKnownToBeEverything(table, filter, request)
                ? attribute.scope().stored().flatMap(s -> table.distinctTexts(s, attribute.name()))
                : Optional.empty();
    }

    /** Adds the values of a table. */
    public void collect(TraceTable table, SearchRequest request, SearchStats stats) {
        if (isFull() || !keywords(field).isEmpty()) {
            return;
        }
        ByteStrings texts = dictionary(table, request).orElse(null);
        if (texts != null) {
            for (int id = 0; id < texts.size() && !isFull(); id++) {
                add(new TypedValue(TypedValue.STRING, texts.text(id)));
            }
            stats.add(table.traceCount(), 0, table.bytesRead());
            return;
        }
        TraceTable view = SpanSelection.view(table, filter);
        SpanSelection selection = SpanSelection.of(view, filter, request);
        if (!selection.isEmpty()) {
            new TagValueReader(view, selection, this).read(field);
        }
        stats.add(table.traceCount(), selection.size(), table.bytesRead());
    }

    /** Adds a value; tells whether there is room for more. */
    public synchronized boolean add(TypedValue value) {
        if (!full && !isNameOfRecords(value) && values.add(value)) {
            bytes += value.value().getBytes(StandardCharsets.UTF_8).length;
            full = limit > 0 && values.size() >= limit || isCut();
            growth.accept(memoryBytes());
        }
        return !full;
    }

    /** Sets who is told {@link #memoryBytes} after each value; it may wait or throw. */
    public synchronized void reportMemoryTo(LongConsumer heldBytes) {
        growth = heldBytes;
    }

    /** Heap bytes of the values, roughly. */
    public synchronized long memoryBytes() {
        return bytes + (long) ENTRY_BYTES * values.size();
    }

    /** Whether a value has been collected. */
    public synchronized boolean knows(TypedValue value) {
        return values.contains(value) || isNameOfRecords(value);
    }

    private boolean isNameOfRecords(TypedValue value) {
        return field instanceof IntrinsicField named
                && named.intrinsic() == Intrinsic.NAME
                && value.value().equals(LogRecordSpans.SPAN_NAME);
    }

    /** Returns the field whose values are collected. */
    public Field field() {
        return field;
    }

    /** Whether tables can add values. Those of other fields are keywords, or are not listed. */
    public boolean dependsOnData() {
        return !(field instanceof IntrinsicField named) || TagValueReader.reads(named.intrinsic());
    }

    /** Adds values that were collected elsewhere. */
    public void addAll(Collection<TypedValue> found) {
        found.forEach(this::add);
    }

    /** Whether a limit is reached, so that further tables need not be looked at. */
    public synchronized boolean isFull() {
        return full;
    }

    /** Whether the limit of bytes is reached. */
    public synchronized boolean isCut() {
        return maxBytes > 0 && bytes >= maxBytes;
    }

    /** The values so far, in order of first sight. */
    public synchronized List<TypedValue> values() {
        return new ArrayList<>(values);
    }

    /** The values so far by their text, wherever they were found; keywords keep their order. */
    public List<TypedValue> sorted() {
        List<TypedValue> sorted = values();
        if (keywords(field).isEmpty()) {
            sorted.sort(Comparator.comparing(TypedValue::value).thenComparing(TypedValue::type));
        }
        return sorted;
    }

    /** The values so far as the older API lists them: without types, sorted. */
    public synchronized List<String> texts() {
        Set<String> texts = new TreeSet<>();
        for (TypedValue value : values) {
            texts.add(value.value());
        }
        return new ArrayList<>(texts);
    }
}
