package io.tempo.core.index.flat;

import com.google.protobuf.CodedInputStream;

import io.tempo.core.columns.Bounds;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.TraceId;
import io.tempo.core.tempopb.ServiceStats;

import java.util.Arrays;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Presents selected rows of a flat table to the query engine. Only the columns that the query reads
 * are available. Not thread-safe.
 */
final class FlatBatch implements TraceTable {

    private final FlatPages pages;
    private final TraceTable rowGroup;
    private final Map<Integer, int[]> rowsByChunk;
    private final int spanCount;

    /** The row of each span's trace in the row group. */
    private final int[] traceRows;

    private final Map<NumberField, long[]> numbers = new EnumMap<>(NumberField.class);
    private final Map<StringField, StringColumn> strings = new EnumMap<>(StringField.class);
    private final Map<String, AttributeColumn> values = new HashMap<>();
    private int[] traceSpanStart;
    private int[] spanResource;

    FlatBatch(FlatPages pages, TraceTable rowGroup, Map<Integer, int[]> rowsByChunk) {

        this.pages = pages;
        this.rowGroup = rowGroup;
        this.rowsByChunk = rowsByChunk;
        this.spanCount = rowsByChunk.values().stream().mapToInt(rows -> rows.length).sum();
        this.traceRows = new int[spanCount];
        int at = 0;
        for (Map.Entry<Integer, int[]> chunk : rowsByChunk.entrySet()) {
            readTraces(chunk.getKey(), chunk.getValue(), at);
            at += chunk.getValue().length;
        }
    }

    private void readTraces(int chunk, int[] rows, int at) {
        int[] traces = pages.traces(chunk);
        for (int i = 0; i < rows.length; i++) {
            traceRows[at + i] = traces[rows[i]];
        }
    }

    private long[] read(String name) {
        long[] column = new long[spanCount];
        int at = 0;
        for (Map.Entry<Integer, int[]> chunk : rowsByChunk.entrySet()) {
            pages.numbers(name, chunk.getKey()).read(chunk.getValue(), column, at);
            at += chunk.getValue().length;
        }
        return column;
    }

    private AttributeColumn values(String name) {
        return values.computeIfAbsent(name, _ -> pages.dictionary(name).lookUp(read(name)));
    }

    @Override
    public long[] numbers(NumberField field) {
        return numbers.computeIfAbsent(
                field,
                _ ->
                        switch (field) {
                            case TRACE_START, TRACE_DURATION -> ofTraces(rowGroup.numbers(field));
                            case SPAN_START -> starts();
                            case SPAN_DURATION -> read(FlatColumns.DURATION);
                            default -> values(FlatColumns.name(field).orElseThrow()).values();
                        });
    }

    private long[] ofTraces(long[] stored) {
        long[] column = new long[spanCount];
        Arrays.setAll(column, trace -> stored[traceRows[trace]]);
        return column;
    }

    private long[] starts() {
        long[] traceSeconds = pages.traceSeconds(rowGroup.traceCount());
        long[] starts = read(FlatColumns.START);
        for (int span = 0; span < spanCount; span++) {
            starts[span] =
                    (traceSeconds[traceRows[span]] + CodedInputStream.decodeZigZag64(starts[span]))
                            * FlatColumns.SECOND_NANOS;
        }
        return starts;
    }

    @Override
    public StringColumn strings(StringField field) {
        return strings.computeIfAbsent(field, this::readStrings);
    }

    private StringColumn readStrings(StringField field) {
        if (!FlatColumns.OF_TRACES.contains(field)) {
            return FlatDictionary.texts(values(FlatColumns.name(field).orElseThrow()));
        }
        StringColumn stored = rowGroup.strings(field);
        int[] ids = new int[spanCount];
        Arrays.setAll(ids, trace -> stored.ids()[traceRows[trace]]);
        return new StringColumn(ids, stored.strings());
    }

    @Override
    public AttributeColumn attribute(AttributeScope scope, String key) {
        String name = FlatColumns.name(scope, key).orElseThrow();
        if (!pages.covers(name)) {
            return values.computeIfAbsent(name, _ -> ofSpans(rowGroup.attribute(scope, key)));
        }
        FlatDictionary dictionary = pages.dictionary(name);
        if (dictionary == FlatDictionary.ABSENT) {
            return null;
        }
        return scope == AttributeScope.RESOURCE ? dictionary.values() : values(name);
    }

    /** Selects this batch's rows from a column of the block; returns null for a null column. */
    private AttributeColumn ofSpans(AttributeColumn stored) {
        if (stored == null) {
            return null;
        }
        int[] first = rowGroup.traceSpanStart();
        long[] spans = read(FlatColumns.POSITION);
        Arrays.setAll(spans, row -> first[traceRows[row]] + spans[row]);
        return FlatDictionary.gather(stored, spans);
    }

    @Override
    public Optional<Bounds> bounds(NumberField field) {
        return FlatColumns.OF_TRACES.contains(field) ? rowGroup.bounds(field) : Optional.empty();
    }

    @Override
    public int traceCount() {
        return spanCount;
    }

    @Override
    public boolean isFlat() {
        return true;
    }

    @Override
    public int spanCount() {
        return spanCount;
    }

    @Override
    public int[] traceSpanStart() {
        if (traceSpanStart == null) {
            traceSpanStart = IntStream.rangeClosed(0, spanCount).toArray();
        }
        return traceSpanStart;
    }

    @Override
    public TraceId traceId(int trace) {
        return rowGroup.traceId(traceRows[trace]);
    }

    @Override
    public int[] spanResource() {
        if (spanResource == null) {
            long[] codes = read(FlatColumns.RESOURCE);
            spanResource = new int[spanCount];
            for (int span = 0; span < spanCount; span++) {
                spanResource[span] = (int) codes[span];
            }
        }
        return spanResource;
    }

    @Override
    public int resourceCount() {
        return pages.resources();
    }

    @Override
    public int[] spanScope() {
        return new int[spanCount];
    }

    @Override
    public int scopeCount() {
        return 1;
    }

    @Override
    public int[] spanEventStart() {
        return new int[spanCount + 1];
    }

    @Override
    public int[] spanLinkStart() {
        return new int[spanCount + 1];
    }

    /** Returns only the keys that the flat table stores. */
    @Override
    public void visitAttributeKeys(AttributeScope scope, Predicate<String> visitor) {
        var _ = pages.keys(scope, rowsByChunk.keySet()).stream().allMatch(visitor);
    }

    @Override
    public AttributeEntries attributeEntries(AttributeScope scope, String key) {
        AttributeEntries entries = TraceTable.super.attributeEntries(scope, key);
        values.remove(FlatColumns.name(scope, key).orElseThrow());
        return entries;
    }

    int[] traceRows() {
        return traceRows;
    }

    @Override
    public ServiceStats serviceStats(int trace) {
        throw new UnsupportedOperationException("a flat table has no whole traces");
    }

    @Override
    public long bytesRead() {
        return 0;
    }
}
