package io.tempo.core.columns;

import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.TraceId;
import io.tempo.core.model.ValueType;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.IntSummaryStatistics;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.function.IntConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * Spans in memory as traces that can be searched: the live side of {@link TraceTable}. Spans come
 * in the order of a {@link TraceLayout}; resources and scopes keep the numbers they have in the
 * columns, so some may belong to no span of the table.
 *
 * <p>Unlike what the interface asks for, it is thread-safe: several queries may share one table,
 * and with it the columns that an earlier one had made.
 */
public final class SpanTable implements TraceTable {

    /** How many answers to "does this text occur" are kept. */
    private static final int MAX_KNOWN = 1024;

    /** About a span's ids, times, name, kind and status, and one attribute. */
    private static final long ESTIMATED_SPAN_BYTES = 64;

    /** Of each scope. A column takes 9 bytes for each owner, also for those without the key. */
    private static final int MAX_ATTRIBUTE_COLUMNS = 16;

    /** Reading spans in the order of arrival is about this much faster than by trace. */
    private static final long MAX_RANGE_PER_SPAN = 3;

    /** Stands for the id of a key that no owner has. */
    private static final int NO_KEY = -1;

    private final SpanColumns c;
    private final TraceLayout layout;
    private final Map<NumberField, long[]> numbers = new EnumMap<>(NumberField.class);
    private final Map<StringField, StringColumn> texts = new EnumMap<>(StringField.class);
    private final Map<AttributeScope, Keys> keys = new EnumMap<>(AttributeScope.class);
    private final Map<AttributeScope, SequencedMap<String, AttributeColumn>> attributes =
            new EnumMap<>(AttributeScope.class);
    private final Map<AttributeScope, AttributeIndex> indexes = new EnumMap<>(AttributeScope.class);
    private final Map<String, Boolean> known = new HashMap<>();
    private final Map<Class<?>, Object> derived = new HashMap<>();
    private int[] spanResource;
    private int[] spanScope;

    /** The lowest ordinal of the columns that is in the table. */
    private int firstSpan;

    /** By ordinal from {@link #firstSpan}: the row of a span plus one; 0 if it has no row. */
    private int[] spanRows;

    private int[] spanEventStart;
    private int[] spanLinkStart;

    /** The columns' ordinal of each event (link) of the table. */
    private int[] events;

    private int[] links;
    private NestedSets nestedSets;
    private TraceSummaries summaries;

    /** A table of all traces. */
    public SpanTable(SpanColumns columns) {
        this(columns, TraceLayout.of(columns));
    }

    /** A table of the traces of a layout of the columns. */
    public SpanTable(SpanColumns columns, TraceLayout layout) {
        this.c = columns;
        this.layout = layout;
    }

    /** The columns that hold its spans, and possibly others. */
    public SpanColumns columns() {
        return c;
    }

    /** How the table orders them. */
    public TraceLayout layout() {
        return layout;
    }

    @Override
    public int traceCount() {
        return layout.traceCount;
    }

    @Override
    public int spanCount() {
        return layout.spanCount;
    }

    @Override
    public int[] traceSpanStart() {
        return layout.traceSpanStart;
    }

    @Override
    public TraceId traceId(int trace) {
        return c.traceId(layout.traces[trace]);
    }

    @Override
    public int resourceCount() {
        return c.resourceCount;
    }

    @Override
    public int scopeCount() {
        return c.scopeCount;
    }

    @Override
    public synchronized int[] spanResource() {
        if (spanResource == null) {
            spanResource = inOrder(c.spanResource, layout.spans, layout.spanCount);
        }
        return spanResource;
    }

    @Override
    public synchronized int[] spanScope() {
        if (spanScope == null) {
            spanScope = inOrder(c.spanScope, layout.spans, layout.spanCount);
        }
        return spanScope;
    }

    @Override
    public synchronized int[] spanEventStart() {
        if (spanEventStart == null) {
            spanEventStart = starts(c.spanEventStart);
            events = children(c.spanEventStart, spanEventStart);
        }
        return spanEventStart;
    }

    @Override
    public synchronized int[] spanLinkStart() {
        if (spanLinkStart == null) {
            spanLinkStart = starts(c.spanLinkStart);
            links = children(c.spanLinkStart, spanLinkStart);
        }
        return spanLinkStart;
    }

    @Override
    public synchronized long[] numbers(NumberField field) {
        long[] column = numbers.get(field);
        if (column == null) {
            column = loadNumbers(field);
            numbers.put(field, column);
        }
        return column;
    }

    @Override
    public synchronized StringColumn strings(StringField field) {
        if (field == StringField.SPAN_REQUEST_OUTCOME) {
            return RequestOutcomes.of(this);
        }
        StringColumn column = texts.get(field);
        if (column == null) {
            column =
                    field == StringField.SPAN_OUTCOME
                            ? SpanOutcomes.compute(this, this::spanEntries)
                            : new StringColumn(loadStrings(field), c.strings);
            texts.put(field, column);
        }
        return column;
    }

    @Override
    public boolean mayHaveLogRecords() {
        return derived(HasLogRecords.class, () -> new HasLogRecords(LogRecordSpans.areIn(c, layout)))
                .value;
    }

    private record HasLogRecords(boolean value) {}

    @Override
    public boolean isShared() {
        return true;
    }

    @Override
    public synchronized <T> T derived(Class<T> type, Supplier<T> compute) {
        // One value may need another, which computeIfAbsent does not allow.
        Object value = derived.get(type);
        if (value == null) {
            value = compute.get();
            derived.put(type, value);
        }
        return type.cast(value);
    }

    @Override
    public synchronized AttributeColumn attribute(AttributeScope scope, String key) {
        Integer keyId = keyId(scope, key);
        if (keyId == null) {
            return null;
        }
        SequencedMap<String, AttributeColumn> kept =
                attributes.computeIfAbsent(scope, s -> new LinkedHashMap<>());
        AttributeColumn column = kept.computeIfAbsent(key, k -> loadAttribute(scope, keyId));
        kept.putLast(key, column);
        if (kept.size() > MAX_ATTRIBUTE_COLUMNS) {
            kept.pollFirstEntry();
        }
        return column;
    }

    @Override
    public synchronized AttributeEntries attributeEntries(AttributeScope scope, String key) {
        Integer keyId = keyId(scope, key);
        if (keyId == null || isServiceName(scope, keyId)) {
            return TraceTable.super.attributeEntries(scope, key);
        }
        return indexes.computeIfAbsent(
                        scope, s -> new AttributeIndex(c, attributesOf(s), owners(s)))
                .entries(keyId);
    }

    @Override
    public synchronized void releaseAttributes(AttributeScope scope) {
        indexes.remove(scope);
    }

    @Override
    public void visitAttributeKeys(AttributeScope scope, Predicate<String> visitor) {
        int[] ids;
        boolean lacksService;
        // Other queries share this table, and the visitor may take long.
        synchronized (this) {
            ids = keys(scope).ids;
            lacksService = Objects.equals(keyId(scope, SERVICE_NAME), NO_KEY);
        }
        for (int id : ids) {
            if (!visitor.test(c.strings.text(id))) {
                return;
            }
        }
        if (lacksService) {
            var _ = visitor.test(SERVICE_NAME);
        }
    }

    @Override
    public boolean mayContain(AttributeScope scope, String key, byte[] value) {
        return occurs(value);
    }

    @Override
    public boolean mayContain(StringField field, byte[] value) {
        return field == StringField.SPAN_OUTCOME || field == StringField.SPAN_REQUEST_OUTCOME || occurs(value);
    }

    @Override
    public ServiceStats serviceStats(int trace) {
        TraceSummaries s = summaries();
        int from = s.serviceStart[trace];
        int n = s.serviceStart[trace + 1] - from;
        String[] services = new String[n];
        int[] spans = new int[n];
        int[] errors = new int[n];
        for (int i = 0; i < n; i++) {
            services[i] = c.strings.text(s.service[from + i]);
            spans[i] = s.serviceSpans[from + i];
            errors[i] = s.serviceErrors[from + i];
        }
        return new ServiceStats(services, spans, errors);
    }

    @Override
    public SpanTable select(int... traces) {
        int[] ordinals = inOrder(layout.traces, traces, traces.length);
        return new SpanTable(c, layout.select(c, ordinals));
    }

    @Override
    public long bytesRead() {
        return ESTIMATED_SPAN_BYTES * spanCount();
    }

    /** Cheaper than {@link #attributeEntries} for a few keys, and keeps nothing. */
    private AttributeEntries spanEntries(String key) {
        Integer id = keyId(AttributeScope.SPAN, key);
        return id == null ? null : AttributeEntries.of(loadAttribute(AttributeScope.SPAN, id));
    }

    private synchronized TraceSummaries summaries() {
        if (summaries == null) {
            summaries = TraceSummaries.of(c, layout);
        }
        return summaries;
    }

    private NestedSets nestedSets() {
        if (nestedSets == null) {
            nestedSets = NestedSets.of(c, layout);
        }
        return nestedSets;
    }

    private int[] events() {
        spanEventStart();
        return events;
    }

    private int[] links() {
        spanLinkStart();
        return links;
    }

    private long[] loadNumbers(NumberField field) {
        int n = layout.spanCount;
        int[] spans = layout.spans;
        return switch (field) {
            case TRACE_START -> summaries().startNanos;
            case TRACE_DURATION -> {
                long[] out = new long[layout.traceCount];
                for (int t = 0; t < out.length; t++) {
                    out[t] = summaries().durationNanos(t);
                }
                yield out;
            }
            case SPAN_ID -> inOrder(c.spanId, spans, n);
            case SPAN_PARENT_ID -> inOrder(c.spanParentId, spans, n);
            case SPAN_START -> inOrder(c.spanStartNanos, spans, n);
            case SPAN_DURATION -> {
                long[] out = inOrder(c.spanDurationNanos, spans, n);
                for (int i = 0; i < n; i++) {
                    out[i] = Math.max(0, out[i]);
                }
                yield out;
            }
            case SPAN_KIND -> widened(inOrder(c.spanKind, spans, n), n);
            case SPAN_STATUS -> widened(inOrder(c.spanStatusCode, spans, n), n);
            case SPAN_NESTED_SET_LEFT -> widened(nestedSets().left, n);
            case SPAN_NESTED_SET_RIGHT -> widened(nestedSets().right, n);
            case SPAN_NESTED_SET_PARENT -> widened(nestedSets().parent, n);
            case SPAN_CHILD_COUNT -> widened(nestedSets().childCount, n);
            case EVENT_TIME_SINCE_START ->
                    inOrder(c.eventTimeSinceStartNanos, events(), events().length);
        };
    }

    private int[] loadStrings(StringField field) {
        int n = layout.spanCount;
        int[] spans = layout.spans;
        return switch (field) {
            case TRACE_ROOT_NAME -> summaries().rootName;
            case TRACE_ROOT_SERVICE -> summaries().rootService;
            case SPAN_NAME -> inOrder(c.spanName, spans, n);
            case SPAN_STATUS_MESSAGE -> inOrder(c.spanStatusMessage, spans, n);
            case SPAN_TRACE_STATE -> inOrder(c.spanTraceState, spans, n);
            case SPAN_OUTCOME, SPAN_REQUEST_OUTCOME -> throw new IllegalArgumentException(field + " is not stored");
            case SCOPE_NAME -> c.scopeName;
            case SCOPE_VERSION -> c.scopeVersion;
            case EVENT_NAME -> inOrder(c.eventName, events(), events().length);
            case LINK_TRACE_ID -> inOrder(c.linkTraceId, links(), links().length);
            case LINK_SPAN_ID -> inOrder(c.linkSpanId, links(), links().length);
        };
    }

    private AttributeColumns attributesOf(AttributeScope scope) {
        return switch (scope) {
            case SPAN -> c.spanAttributes;
            case RESOURCE -> c.resourceAttributes;
            case EVENT -> c.eventAttributes;
            case LINK -> c.linkAttributes;
            case INSTRUMENTATION -> c.scopeAttributes;
        };
    }

    /** The columns' ordinal of each owner of the table. */
    private int[] owners(AttributeScope scope) {
        return switch (scope) {
            case SPAN -> Arrays.copyOf(layout.spans, layout.spanCount);
            case RESOURCE -> IntStream.range(0, c.resourceCount).toArray();
            case EVENT -> events();
            case LINK -> links();
            case INSTRUMENTATION -> IntStream.range(0, c.scopeCount).toArray();
        };
    }

    private AttributeColumn loadAttribute(AttributeScope scope, int key) {
        AttributeColumn column =
                scope == AttributeScope.SPAN && hasMostSpansOfARange()
                        ? pickInArrivalOrder(key)
                        : pick(attributesOf(scope), key, owners(scope));
        if (isServiceName(scope, key)) {
            nameServices(column);
        }
        return column;
    }

    private boolean isServiceName(AttributeScope scope, int key) {
        return scope == AttributeScope.RESOURCE
                && Objects.equals(key, keyId(scope, SERVICE_NAME));
    }

    /** Gives resources without a service name an empty one. */
    private static void nameServices(AttributeColumn column) {
        for (int r = 0; r < column.types().length; r++) {
            if (column.types()[r] == ValueType.NIL) {
                column.types()[r] = ValueType.STRING;
                column.values()[r] = 0; // the first string of every dictionary is empty
            }
        }
    }

    private boolean hasAllSpans() {
        return layout.spanCount + layout.duplicateSpans == c.spanCount;
    }

    /** Whether the spans arrived close together, as those of a segment or of a piece of it do. */
    private boolean hasMostSpansOfARange() {
        if (spanRows == null) {
            IntSummaryStatistics range =
                    Arrays.stream(layout.spans, 0, layout.spanCount).summaryStatistics();
            long length = (long) range.getMax() - range.getMin() + 1;
            boolean isDense =
                    layout.spanCount > 0 && length <= MAX_RANGE_PER_SPAN * layout.spanCount;
            firstSpan = range.getMin();
            spanRows = new int[isDense ? (int) length : 0];
            for (int row = 0; isDense && row < layout.spanCount; row++) {
                spanRows[layout.spans[row] - firstSpan] = row + 1;
            }
        }
        return spanRows.length > 0;
    }

    /** As {@link #pick}, in one pass over the keys, which is faster than a loop for each span. */
    private AttributeColumn pickInArrivalOrder(int key) {
        AttributeColumns a = c.spanAttributes;
        int[] keys = a.key();
        int[] start = a.start();
        int entries = start[firstSpan + spanRows.length];
        byte[] types = new byte[layout.spanCount];
        long[] values = new long[layout.spanCount];
        int span = firstSpan;
        for (int e = next(keys, key, start[firstSpan], entries);
                e < entries;
                e = next(keys, key, e + 1, entries)) {
            while (start[span + 1] <= e) {
                span++;
            }
            int row = spanRows[span - firstSpan] - 1;
            if (row >= 0) {
                types[row] = a.type()[e];
                values[row] = a.value()[e];
            }
        }
        return new AttributeColumn(types, values, c.strings, c.elements);
    }

    private static int next(int[] keys, int key, int from, int to) {
        for (int e = from; e < to; e++) {
            if (keys[e] == key) {
                return e;
            }
        }
        return to;
    }

    /** The last value of a key for each owner. */
    private AttributeColumn pick(AttributeColumns a, int key, int[] owners) {
        byte[] types = new byte[owners.length];
        long[] values = new long[owners.length];
        for (int i = 0; i < owners.length; i++) {
            int owner = owners[i];
            int from = a.start()[owner];
            for (int e = a.start()[owner + 1] - 1; e >= from; e--) {
                if (a.key()[e] == key) {
                    types[i] = a.type()[e];
                    values[i] = a.value()[e];
                    break;
                }
            }
        }
        return new AttributeColumn(types, values, c.strings, c.elements);
    }

    /** The string ids of the keys that owners of the table have, in the order of their first use. */
    private record Keys(int[] ids, StringIndex index) {}

    private Keys keys(AttributeScope scope) {
        return keys.computeIfAbsent(scope, this::collectKeys);
    }

    /** Null if no owner has the key. A resource always has a service, if need be with {@link #NO_KEY}. */
    private Integer keyId(AttributeScope scope, String key) {
        int id = keys(scope).index.find(key.getBytes(StandardCharsets.UTF_8));
        boolean isService = scope == AttributeScope.RESOURCE && layout.resourceGroupCount > 0 && key.equals(SERVICE_NAME);
        return id == NO_KEY && !isService ? null : id;
    }

    private Keys collectKeys(AttributeScope scope) {
        AttributeColumns a = attributesOf(scope);
        long[] seen = new long[(c.strings.size() + 63) >>> 6];
        IntStream.Builder found = IntStream.builder();
        switch (scope) {
            case SPAN -> {
                if (hasAllSpans()) {
                    collectEntries(a, 0, a.start()[c.spanCount], seen, found);
                } else {
                    collect(a, layout.spans, layout.spanCount, seen, found);
                }
            }
            case EVENT -> collect(a, events(), events().length, seen, found);
            case LINK -> collect(a, links(), links().length, seen, found);
            case RESOURCE -> collect(a, layout.groupResource, layout.resourceGroupCount, seen, found);
            case INSTRUMENTATION -> collect(a, layout.groupScope, layout.scopeGroupCount, seen, found);
        }
        int[] ids = found.build().toArray();
        StringIndex index = new StringIndex(c.strings, ids.length);
        for (int id : ids) {
            index.add(id);
        }
        return new Keys(ids, index);
    }

    private void collect(
            AttributeColumns a, int[] owners, int count, long[] seen, IntConsumer found) {
        for (int i = 0; i < count; i++) {
            collectEntries(a, a.start()[owners[i]], a.start()[owners[i] + 1], seen, found);
        }
    }

    private void collectEntries(
            AttributeColumns a, int from, int to, long[] seen, IntConsumer found) {
        for (int e = from; e < to; e++) {
            int key = a.key()[e];
            if ((seen[key >>> 6] & 1L << key) == 0) {
                seen[key >>> 6] |= 1L << key;
                found.accept(key);
            }
        }
    }

    private synchronized boolean occurs(byte[] value) {
        if (known.size() >= MAX_KNOWN) {
            known.clear();
        }
        return known.computeIfAbsent(
                new String(value, StandardCharsets.ISO_8859_1), v -> c.strings.find(value) >= 0);
    }

    private int[] starts(int[] start) {
        int[] out = new int[layout.spanCount + 1];
        for (int i = 0; i < layout.spanCount; i++) {
            int span = layout.spans[i];
            out[i + 1] = out[i] + start[span + 1] - start[span];
        }
        return out;
    }

    private int[] children(int[] start, int[] tableStart) {
        int[] out = new int[tableStart[layout.spanCount]];
        for (int i = 0; i < layout.spanCount; i++) {
            int child = start[layout.spans[i]];
            for (int at = tableStart[i]; at < tableStart[i + 1]; at++) {
                out[at] = child++;
            }
        }
        return out;
    }

    private static int[] inOrder(int[] column, int[] order, int count) {
        int[] out = new int[count];
        for (int i = 0; i < count; i++) {
            out[i] = column[order[i]];
        }
        return out;
    }

    private static long[] inOrder(long[] column, int[] order, int count) {
        long[] out = new long[count];
        for (int i = 0; i < count; i++) {
            out[i] = column[order[i]];
        }
        return out;
    }

    private static long[] widened(int[] column, int count) {
        long[] out = new long[count];
        for (int i = 0; i < count; i++) {
            out[i] = column[i];
        }
        return out;
    }
}
