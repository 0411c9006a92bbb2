package io.tempo.core.columns;

import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.TraceId;
import io.tempo.core.model.ValueType;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/**
 * A view of a stored table that hides its {@linkplain LogRecordSpans log records}, for queries and
 * indexes. The records do not count as spans, and add nothing to a trace's times, tree and counts.
 * Traces, resources and scopes keep their numbers, so a trace that has only records has no spans. A
 * table without records needs no such view. Columns are read on first use. Not thread-safe.
 *
 * <p>Log records are visible only in these cases:
 *
 * <ul>
 *   <li>A filter that asks for records sees them, and so do tag queries without a filter.
 *   <li>The trace API returns them as events of their parents.
 *   <li>The diagnosis decides a trace's outcome from its spans alone, and then uses the records'
 *       texts to describe the errors. Route series lack these texts.
 *   <li>If a trace consists only of records, redaction and retention still find it by its ID or its
 *       resource attributes.
 * </ul>
 *
 * <p>The stored start and end times of traces and blocks include records, so they can be wider than
 * those of the spans. Blocks that Tempo wrote are assumed to have no records.
 */
public final class TableWithoutLogs implements TraceTable {

    private static final int HIDDEN = -1;

    /** Heap bytes of the renumbered columns, as a fraction (1/n) of those of the stored ones. */
    private static final int COPY_PART = 2;

    private static final List<TableColumn> RECORD_COLUMNS =
            List.of(TableColumn.Derived.STRUCTURE, NumberField.SPAN_STATUS, StringField.SPAN_NAME);

    private final TraceTable stored;
    private final boolean keepsRecords;
    private final Map<NumberField, long[]> numbers = new EnumMap<>(NumberField.class);
    private final Map<StringField, StringColumn> strings = new EnumMap<>(StringField.class);
    private final Map<AttributeScope, Owners> owners = new EnumMap<>(AttributeScope.class);
    private final Map<AttributeScope, Map<String, Optional<AttributeColumn>>> attributes =
            new EnumMap<>(AttributeScope.class);
    private final Map<Class<?>, Object> derived = new HashMap<>();

    /** The log records, by their rows in the stored table. */
    private BitSet records;

    private int[] spanResource;
    private int[] spanScope;
    private NestedSets tree;

    private TableWithoutLogs(TraceTable stored, boolean keepsRecords) {
        this.stored = stored;
        this.keepsRecords = keepsRecords;
    }

    /**
     * Returns a view of a table without its log records. A table that is already such a view, or
     * has no records, is returned unchanged.
     */
    public static TraceTable of(TraceTable table) {
        return of(table, false);
    }

    /**
     * Returns a view like {@link #of}, but the records keep their rows, for a query that asks for
     * them. They still do not count towards a trace's duration and services, or a span's children.
     */
    public static TraceTable withRecords(TraceTable table) {
        return of(table, true);
    }

    private static TraceTable of(TraceTable table, boolean keepsRecords) {
        return table instanceof TableWithoutLogs || !table.mayHaveLogRecords()
                ? table
                : new TableWithoutLogs(table, keepsRecords);
    }

    /**
     * The table whose trace times decide what is in a query's time range. A query that sees records
     * must also find one that was logged after its trace had ended.
     */
    public static TraceTable forTimeRange(TraceTable table) {
        return table instanceof TableWithoutLogs view && view.keepsRecords ? view.stored : table;
    }

    @Override
    public TraceTable stored() {
        return stored;
    }

    @Override
    public boolean mayHaveLogRecords() {
        return keepsRecords;
    }

    private BitSet records() {
        if (records == null) {
            stored.readAhead(RECORD_COLUMNS);
            IntPredicate isRecord = LogRecordSpans.spansOf(stored);
            records = new BitSet();
            IntStream.range(0, stored.spanCount()).filter(isRecord).forEach(records::set);
        }
        return records;
    }

    private boolean hidesRows() {
        return !keepsRecords && !records().isEmpty();
    }

    private boolean hasRecords(int trace) {
        int[] first = stored.traceSpanStart();
        int next = records().nextSetBit(first[trace]);
        return next >= 0 && next < first[trace + 1];
    }

    /** The spans, events or links that remain. */
    private static final class Owners {

        /** The stored row of each. */
        final int[] rows;

        /** For each stored row, the visible one or {@link #HIDDEN}. */
        final int[] positions;

        /** The first of each visible parent, and one more. */
        final int[] starts;

        Owners(int[] storedStarts, int[] parents, int storedCount, IntPredicate isVisible) {
            positions = new int[storedCount];
            Arrays.fill(positions, HIDDEN);
            starts = new int[parents.length + 1];
            int count = 0;
            for (int i = 0; i < parents.length; i++) {
                for (int row = storedStarts[parents[i]];
                        row < storedStarts[parents[i] + 1];
                        row++) {
                    if (isVisible.test(row)) {
                        positions[row] = count++;
                    }
                }
                starts[i + 1] = count;
            }
            rows = IntStream.range(0, storedCount).filter(row -> positions[row] >= 0).toArray();
        }

        int[] pick(int[] column) {
            int[] picked = new int[rows.length];
            for (int i = 0; i < picked.length; i++) {
                picked[i] = column[rows[i]];
            }
            return picked;
        }

        long[] pick(long[] column) {
            long[] picked = new long[rows.length];
            for (int i = 0; i < picked.length; i++) {
                picked[i] = column[rows[i]];
            }
            return picked;
        }

        byte[] pick(byte[] column) {
            byte[] picked = new byte[rows.length];
            for (int i = 0; i < picked.length; i++) {
                picked[i] = column[rows[i]];
            }
            return picked;
        }
    }

    /** Whether the owners of a scope have other numbers than in the stored table. */
    private boolean renumbers(AttributeScope scope) {
        return scope != AttributeScope.RESOURCE
                && scope != AttributeScope.INSTRUMENTATION
                && hidesRows();
    }

    private Owners owners(AttributeScope scope) {
        Owners known = owners.get(scope);
        if (known == null) {
            if (scope == AttributeScope.SPAN) {
                int[] traces = IntStream.range(0, traceCount()).toArray();
                BitSet hidden = records();
                known =
                        new Owners(
                                stored.traceSpanStart(),
                                traces,
                                stored.spanCount(),
                                span -> !hidden.get(span));
            } else {
                int[] first =
                        scope == AttributeScope.EVENT
                                ? stored.spanEventStart()
                                : stored.spanLinkStart();
                int[] spans = owners(AttributeScope.SPAN).rows;
                known = new Owners(first, spans, first[stored.spanCount()], _ -> true);
            }
            owners.put(scope, known);
        }
        return known;
    }

    private int[] pick(AttributeScope scope, int[] column) {
        return renumbers(scope) ? owners(scope).pick(column) : column;
    }

    private long[] pick(AttributeScope scope, long[] column) {
        return renumbers(scope) ? owners(scope).pick(column) : column;
    }

    @Override
    public int traceCount() {
        return stored.traceCount();
    }

    @Override
    public int spanCount() {
        return hidesRows() ? owners(AttributeScope.SPAN).rows.length : stored.spanCount();
    }

    @Override
    public int[] traceSpanStart() {
        return hidesRows() ? owners(AttributeScope.SPAN).starts : stored.traceSpanStart();
    }

    @Override
    public TraceId traceId(int trace) {
        return stored.traceId(trace);
    }

    @Override
    public int[] spanResource() {
        if (spanResource == null) {
            spanResource = pick(AttributeScope.SPAN, stored.spanResource());
        }
        return spanResource;
    }

    @Override
    public int[] spanScope() {
        if (spanScope == null) {
            spanScope = pick(AttributeScope.SPAN, stored.spanScope());
        }
        return spanScope;
    }

    @Override
    public int resourceCount() {
        return stored.resourceCount();
    }

    @Override
    public int scopeCount() {
        return stored.scopeCount();
    }

    @Override
    public int[] spanEventStart() {
        return hidesRows() ? owners(AttributeScope.EVENT).starts : stored.spanEventStart();
    }

    @Override
    public int[] spanLinkStart() {
        return hidesRows() ? owners(AttributeScope.LINK).starts : stored.spanLinkStart();
    }

    @Override
    public long[] numbers(NumberField field) {
        long[] column = numbers.get(field);
        if (column == null) {
            column = records().isEmpty() ? stored.numbers(field) : correct(field);
            numbers.put(field, column);
        }
        return column;
    }

    private long[] correct(NumberField field) {
        return switch (field) {
            case TRACE_START, TRACE_DURATION -> traceTimes(field);
            case SPAN_ID, SPAN_PARENT_ID, SPAN_START, SPAN_DURATION, SPAN_KIND, SPAN_STATUS ->
                    pick(AttributeScope.SPAN, stored.numbers(field));
            case SPAN_NESTED_SET_LEFT -> ofTree(field, sets -> sets.left);
            case SPAN_NESTED_SET_RIGHT -> ofTree(field, sets -> sets.right);
            case SPAN_NESTED_SET_PARENT -> ofTree(field, sets -> sets.parent);
            case SPAN_CHILD_COUNT -> childCounts();
            case EVENT_TIME_SINCE_START -> pick(AttributeScope.EVENT, stored.numbers(field));
        };
    }

    /**
     * Computes the traces' times without their log records. A trace that has only records keeps
     * their times.
     */
    private long[] traceTimes(NumberField field) {
        stored.readAhead(List.of(field, NumberField.SPAN_START, NumberField.SPAN_DURATION));
        long[] times = stored.numbers(field).clone();
        long[] starts = stored.numbers(NumberField.SPAN_START);
        long[] durations = stored.numbers(NumberField.SPAN_DURATION);
        int[] first = stored.traceSpanStart();
        for (int trace : tracesWithRecords().stream().toArray()) {
            long start = 0;
            long end = 0;
            boolean hasSpans = false;
            for (int span = first[trace]; span < first[trace + 1]; span++) {
                if (!records.get(span)) {
                    long spanEnd = starts[span] + durations[span];
                    start = TraceSummaries.earlierStart(start, starts[span]);
                    end = Long.compareUnsigned(spanEnd, end) > 0 ? spanEnd : end;
                    hasSpans = true;
                }
            }
            if (hasSpans) {
                times[trace] = field == NumberField.TRACE_START ? start : Math.max(0, end - start);
            }
        }
        return times;
    }

    private BitSet tracesWithRecords() {
        BitSet traces = new BitSet();
        int[] first = stored.traceSpanStart();
        int trace = 0;
        for (int span = records().nextSetBit(0);
                span >= 0;
                span = records.nextSetBit(first[trace + 1])) {
            while (first[trace + 1] <= span) {
                trace++;
            }
            traces.set(trace);
        }
        return traces;
    }

    /** Records that keep their rows stay in the tree, so that {@code >} finds them. */
    private long[] ofTree(NumberField field, Function<NestedSets, int[]> ofSets) {
        long[] column = pick(AttributeScope.SPAN, stored.numbers(field));
        if (keepsRecords) {
            return column;
        }
        BitSet traces = tracesWithRecords();
        if (tree == null) {
            stored.readAhead(
                    List.of(
                            NumberField.SPAN_ID,
                            NumberField.SPAN_PARENT_ID,
                            NumberField.SPAN_KIND));
            tree = NestedSets.of(this, traces::get);
        }
        int[] renumbered = ofSets.apply(tree);
        int[] first = traceSpanStart();
        for (int trace : traces.stream().toArray()) {
            for (int span = first[trace]; span < first[trace + 1]; span++) {
                column[span] = renumbered[span];
            }
        }
        return column;
    }

    private long[] childCounts() {
        long[] counts = stored.numbers(NumberField.SPAN_CHILD_COUNT).clone();
        int[] parents = ParentResolver.parentsOf(stored);
        for (int span = records.nextSetBit(0); span >= 0; span = records.nextSetBit(span + 1)) {
            if (parents[span] >= 0 && counts[parents[span]] > 0) {
                counts[parents[span]]--;
            }
        }
        return pick(AttributeScope.SPAN, counts);
    }

    @Override
    public StringColumn strings(StringField field) {
        return switch (field) {
            case TRACE_ROOT_NAME, TRACE_ROOT_SERVICE, SCOPE_NAME, SCOPE_VERSION ->
                    stored.strings(field);
            case SPAN_NAME,
                    SPAN_STATUS_MESSAGE,
                    SPAN_TRACE_STATE,
                    SPAN_OUTCOME,
                    SPAN_REQUEST_OUTCOME ->
                    strings(field, AttributeScope.SPAN);
            case EVENT_NAME -> strings(field, AttributeScope.EVENT);
            case LINK_TRACE_ID, LINK_SPAN_ID -> strings(field, AttributeScope.LINK);
        };
    }

    private StringColumn strings(StringField field, AttributeScope scope) {
        return strings.computeIfAbsent(
                field,
                _ -> {
                    StringColumn column = stored.strings(field);
                    return new StringColumn(pick(scope, column.ids()), column.strings());
                });
    }

    @Override
    public <T> T derived(Class<T> type, Supplier<T> compute) {
        // computeIfAbsent would fail, because computing one value may need another.
        if (!derived.containsKey(type)) {
            derived.put(type, compute.get());
        }
        return type.cast(derived.get(type));
    }

    @Override
    public StringColumn cachedColumn(Object key, Supplier<StringColumn> compute) {
        // Each view of the stored rows has its own column.
        return stored.cachedColumn(List.of(key, keepsRecords), compute);
    }

    @Override
    public AttributeColumn attribute(AttributeScope scope, String key) {
        if (!renumbers(scope)) {
            return stored.attribute(scope, key);
        }
        return attributes
                .computeIfAbsent(scope, _ -> new HashMap<>())
                .computeIfAbsent(
                        key,
                        _ ->
                                Optional.ofNullable(stored.attribute(scope, key))
                                        .map(column -> visible(owners(scope), column)))
                .orElse(null);
    }

    private static AttributeColumn visible(Owners owners, AttributeColumn column) {
        return new AttributeColumn(
                owners.pick(column.types()),
                owners.pick(column.values()),
                column.strings(),
                column.elements());
    }

    @Override
    public AttributeEntries attributeEntries(AttributeScope scope, String key) {
        AttributeEntries all = stored.attributeEntries(scope, key);
        AttributeEntries entries = all == null ? AttributeEntries.NONE : visible(scope, all);
        return entries.count() == 0 ? null : entries;
    }

    /** Some entries of the stored table without those of hidden owners, renumbered. */
    public AttributeEntries visible(AttributeScope scope, AttributeEntries entries) {
        if (!renumbers(scope)) {
            return entries;
        }
        int[] positions = owners(scope).positions;
        int[] kept = new int[entries.count()];
        byte[] types = new byte[kept.length];
        long[] values = new long[kept.length];
        int count = 0;
        for (int row = 0; row < kept.length; row++) {
            int owner = positions[entries.owners()[row]];
            if (owner != HIDDEN) {
                kept[count] = owner;
                types[count] = entries.types()[row];
                values[count++] = entries.values()[row];
            }
        }
        return new AttributeEntries(
                count, kept, types, values, entries.strings(), entries.elements());
    }

    @Override
    public void visitAttributeKeys(AttributeScope scope, Predicate<String> visitor) {
        stored.visitAttributeKeys(scope, visitor);
    }

    @Override
    public ServiceStats serviceStats(int trace) {
        ServiceStats all = stored.serviceStats(trace);
        if (!hasRecords(trace)) {
            return all;
        }
        int[] counts = all.spanCounts().clone();
        List<String> names = Arrays.asList(all.services());
        AttributeColumn services = stored.attribute(AttributeScope.RESOURCE, SERVICE_NAME);
        int[] first = stored.traceSpanStart();
        for (int span = first[trace]; span < first[trace + 1]; span++) {
            if (records.get(span)) {
                int resource = stored.spanResource()[span];
                boolean isNamed =
                        services != null && services.types()[resource] == ValueType.STRING;
                int service =
                        names.indexOf(
                                isNamed
                                        ? services.strings().text((int) services.values()[resource])
                                        : "");
                if (service >= 0) {
                    counts[service]--;
                }
            }
        }
        int[] kept = IntStream.range(0, counts.length).filter(i -> counts[i] > 0).toArray();
        return new ServiceStats(
                Arrays.stream(kept).mapToObj(names::get).toArray(String[]::new),
                Arrays.stream(kept).map(i -> counts[i]).toArray(),
                Arrays.stream(kept).map(i -> all.errorCounts()[i]).toArray());
    }

    /** Without its records, a trace may start later and be shorter than the statistics say. */
    @Override
    public Optional<Bounds> bounds(NumberField field) {
        Optional<Bounds> all = stored.bounds(field);
        if (field == NumberField.TRACE_START) {
            return all.flatMap(traces -> stored.bounds(NumberField.SPAN_START).map(traces::union));
        }
        return field == NumberField.TRACE_DURATION
                ? all.map(durations -> durations.union(new Bounds(0, 0)))
                : all;
    }

    @Override
    public long[] coarseStarts(TableColumn.CoarseStarts steps) {
        return pick(AttributeScope.SPAN, stored.coarseStarts(steps));
    }

    @Override
    public void readAhead(Collection<? extends TableColumn> columns) {
        if (isRemote() && !columns.isEmpty()) {
            List<TableColumn> all = new ArrayList<>(columns);
            all.addAll(RECORD_COLUMNS);
            stored.readAhead(all);
        }
    }

    @Override
    public long memoryBytes(boolean allAttributes) {
        return stored.memoryBytes(allAttributes) + stored.memoryBytes(false) / COPY_PART;
    }

    @Override
    public void releaseIntrinsics() {
        numbers.clear();
        strings.clear();
        derived.clear();
        tree = null;
        stored.releaseIntrinsics();
    }

    @Override
    public void releaseAttributes(AttributeScope scope) {
        attributes.remove(scope);
        stored.releaseAttributes(scope);
    }

    @Override
    public boolean mayContain(AttributeScope scope, String key, byte[] value) {
        return stored.mayContain(scope, key, value);
    }

    @Override
    public boolean mayContain(StringField field, byte[] value) {
        return stored.mayContain(field, value);
    }

    @Override
    public boolean mayHave(AttributeScope scope, String key) {
        return stored.mayHave(scope, key);
    }

    @Override
    public boolean mayHaveNumber(AttributeScope scope, String key, Predicate<Bounds> mayBeWanted) {
        return stored.mayHaveNumber(scope, key, mayBeWanted);
    }

    @Override
    public Optional<ByteStrings> distinctTexts(AttributeScope scope, String key) {
        return keepsRecords ? stored.distinctTexts(scope, key) : Optional.empty();
    }

    @Override
    public boolean isRemote() {
        return stored.isRemote();
    }

    @Override
    public int pageCount() {
        return stored.pageCount();
    }

    @Override
    public Optional<BitSet> tracesWith(List<TableColumn> columns, ValuePrefilter probe) {
        return stored.tracesWith(columns, probe);
    }

    @Override
    public TraceTable part(int fromTrace, int toTrace) {
        return of(stored.part(fromTrace, toTrace), keepsRecords);
    }

    @Override
    public TraceTable select(int... traces) {
        return of(stored.select(traces), keepsRecords);
    }

    @Override
    public long bytesRead() {
        return stored.bytesRead();
    }
}
