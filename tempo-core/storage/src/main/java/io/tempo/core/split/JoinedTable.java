package io.tempo.core.split;

import static io.tempo.core.model.AttributeScope.EVENT;
import static io.tempo.core.model.AttributeScope.INSTRUMENTATION;
import static io.tempo.core.model.AttributeScope.LINK;
import static io.tempo.core.model.AttributeScope.RESOURCE;
import static io.tempo.core.model.AttributeScope.SPAN;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tempo.core.columns.ByteDictionary;
import io.tempo.core.columns.ByteStrings;
import io.tempo.core.columns.NestedSets;
import io.tempo.core.columns.RequestOutcomes;
import io.tempo.core.columns.TableColumn;
import io.tempo.core.columns.TraceSummaries;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.AttributeColumn;
import io.tempo.core.columns.TraceTable.AttributeEntries;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.columns.TraceTable.StringColumn;
import io.tempo.core.columns.TraceTable.StringField;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.TraceId;
import io.tempo.core.model.TraceIds;
import io.tempo.core.model.ValueType;
import io.tempo.core.parquet.ReadThrottle;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The traces of several tables, with the fragments of each trace joined as a merge of blocks would:
 * spans follow each other in the order of the tables, repeated spans are left out, and times, root,
 * services and span tree are those of the whole trace. Traces ascend by id. A column is read from
 * the tables when it is first needed. Not thread-safe.
 */
public final class JoinedTable implements TraceTable {

    /**
     * The estimated heap bytes of a span's joined columns, in addition to the columns of its
     * fragment.
     */
    private static final long SPAN_BYTES = 100;

    private static final int STATUS_ERROR = 2;

    private final List<TraceTable> fragments;
    private final ParallelFragmentReads reads;
    private final boolean keepsRepeats;
    private final TraceIds ids;

    /** For each table of fragments, the position of each of its traces in this table. */
    private final int[][] traces;

    /**
     * The tables from which the fragments were selected. They count the bytes that all their
     * selections read.
     */
    private final List<TraceTable> origins;

    private final Map<AttributeScope, JoinedPositionMap> owners =
            new EnumMap<>(AttributeScope.class);
    private final Map<NumberField, long[]> numbers = new EnumMap<>(NumberField.class);
    private final Map<StringField, StringColumn> strings = new EnumMap<>(StringField.class);
    private final Map<AttributeScope, Map<String, Optional<AttributeColumn>>> attributes =
            new EnumMap<>(AttributeScope.class);
    private int[] spanResource;
    private int[] spanScope;
    private NestedSets tree;

    /** Joins tables whose traces ascend by id. Reads only the ids. */
    public JoinedTable(List<TraceTable> fragments) {
        this(fragments, new ParallelFragmentReads(ReadThrottle.OPEN));
    }

    JoinedTable(List<TraceTable> fragments, ParallelFragmentReads reads) {
        this(fragments, fragments, reads, false);
    }

    private JoinedTable(
            List<TraceTable> fragments,
            List<TraceTable> origins,
            ParallelFragmentReads reads,
            boolean keepsRepeats) {
        this.reads = reads;
        this.fragments = fragments;
        this.origins = origins;
        this.keepsRepeats = keepsRepeats;
        List<TraceIds> ofFragments = fragments.stream().map(JoinedTable::idsOf).toList();
        this.ids = TraceIds.union(ofFragments);
        this.traces =
                ofFragments.stream()
                        .map(some -> some.stream().mapToInt(ids::indexOf).toArray())
                        .toArray(int[][]::new);
    }

    /** The trace ids of a table whose traces ascend by id. */
    public static TraceIds idsOf(TraceTable table) {
        TraceIds.Builder ids = new TraceIds.Builder();
        for (int trace = 0; trace < table.traceCount(); trace++) {
            ids.add(table.traceId(trace));
        }
        return ids.build();
    }

    /** These traces with the spans of a further table after their own, repeats included. */
    JoinedTable followedBy(TraceTable last) {
        List<TraceTable> all = Stream.concat(fragments.stream(), Stream.of(last)).toList();
        return new JoinedTable(all, all, reads, true);
    }

    /** The traces that pass a test, possibly none. */
    public JoinedTable where(IntPredicate wanted) {
        int[] kept = IntStream.range(0, traceCount()).filter(wanted).toArray();
        return kept.length == traceCount() ? this : select(kept);
    }

    /**
     * Selects the traces of which some fragment passes a test. This is cheaper than testing the
     * joined table, which reads the ids of all spans.
     *
     * @param columns the columns that the test reads
     * @param test finds the passing traces in one table of fragments
     */
    public JoinedTable whereAnyFragment(
            Collection<TableColumn> columns, Function<TraceTable, BitSet> test) {
        readFragmentsAhead(columns);
        BitSet passed = new BitSet();
        for (int p = 0; p < fragments.size(); p++) {
            int[] here = traces[p];
            test.apply(fragments.get(p)).stream().forEach(trace -> passed.set(here[trace]));
        }
        return where(passed::get);
    }

    @Override
    public JoinedTable select(int... wanted) {
        List<TraceTable> selected = new ArrayList<>();
        for (int p = 0; p < fragments.size(); p++) {
            int[] here = traces[p];
            int[] rows =
                    IntStream.range(0, here.length)
                            .filter(row -> Arrays.binarySearch(wanted, here[row]) >= 0)
                            .toArray();
            if (rows.length > 0) {
                selected.add(
                        rows.length == here.length
                                ? fragments.get(p)
                                : fragments.get(p).select(rows));
            }
        }
        return new JoinedTable(selected, origins, reads, keepsRepeats);
    }

    @Override
    public int traceCount() {
        return ids.size();
    }

    @Override
    public TraceId traceId(int trace) {
        return ids.get(trace);
    }

    @Override
    public int spanCount() {
        return owners(SPAN).count();
    }

    @Override
    public int[] traceSpanStart() {
        return owners(SPAN).starts;
    }

    @Override
    public int resourceCount() {
        return owners(RESOURCE).count();
    }

    @Override
    public int scopeCount() {
        return owners(INSTRUMENTATION).count();
    }

    @Override
    public int[] spanEventStart() {
        return owners(EVENT).starts;
    }

    @Override
    public int[] spanLinkStart() {
        return owners(LINK).starts;
    }

    @Override
    public int[] spanResource() {
        if (spanResource == null) {
            spanResource = owners(SPAN).references(TraceTable::spanResource, owners(RESOURCE));
        }
        return spanResource;
    }

    @Override
    public int[] spanScope() {
        if (spanScope == null) {
            spanScope = owners(SPAN).references(TraceTable::spanScope, owners(INSTRUMENTATION));
        }
        return spanScope;
    }

    private JoinedPositionMap owners(AttributeScope scope) {
        JoinedPositionMap known = owners.get(scope);
        if (known == null) {
            known =
                    switch (scope) {
                        case SPAN -> joinSpans();
                        case RESOURCE ->
                                JoinedPositionMap.appended(fragments, TraceTable::resourceCount);
                        case INSTRUMENTATION ->
                                JoinedPositionMap.appended(fragments, TraceTable::scopeCount);
                        case EVENT -> belowSpans(TraceTable::spanEventStart);
                        case LINK -> belowSpans(TraceTable::spanLinkStart);
                    };
            owners.put(scope, known);
        }
        return known;
    }

    private JoinedPositionMap joinSpans() {
        if (keepsRepeats) {
            readAhead(List.of(TableColumn.Derived.STRUCTURE));
            return JoinedPositionMap.below(
                    fragments, traces, traceCount(), TraceTable::traceSpanStart);
        }
        JoinedTable all = new JoinedTable(fragments, origins, reads, true);
        return all.owners(SPAN).without(RepeatedSpans.in(all));
    }

    private JoinedPositionMap belowSpans(Function<TraceTable, int[]> firstChild) {
        return JoinedPositionMap.below(fragments, owners(SPAN).positions, spanCount(), firstChild);
    }

    @Override
    public long[] numbers(NumberField field) {
        long[] column = numbers.get(field);
        if (column == null) {
            column =
                    switch (field) {
                        case TRACE_START -> traceStarts();
                        case TRACE_DURATION -> traceDurations();
                        case SPAN_ID,
                                SPAN_PARENT_ID,
                                SPAN_START,
                                SPAN_DURATION,
                                SPAN_KIND,
                                SPAN_STATUS ->
                                owners(SPAN).numbers(field);
                        case SPAN_NESTED_SET_LEFT -> ofTree(sets -> sets.left);
                        case SPAN_NESTED_SET_RIGHT -> ofTree(sets -> sets.right);
                        case SPAN_NESTED_SET_PARENT -> ofTree(sets -> sets.parent);
                        case SPAN_CHILD_COUNT -> ofTree(sets -> sets.childCount);
                        case EVENT_TIME_SINCE_START -> owners(EVENT).numbers(field);
                    };
            numbers.put(field, column);
        }
        return column;
    }

    private long[] traceStarts() {
        readFragmentsAhead(List.of(NumberField.TRACE_START, NumberField.TRACE_DURATION));
        long[] starts = new long[traceCount()];
        for (int p = 0; p < fragments.size(); p++) {
            long[] ofFragment = fragments.get(p).numbers(NumberField.TRACE_START);
            for (int i = 0; i < traces[p].length; i++) {
                starts[traces[p][i]] =
                        TraceSummaries.earlierStart(starts[traces[p][i]], ofFragment[i]);
            }
        }
        return starts;
    }

    private long[] traceDurations() {
        long[] starts = numbers(NumberField.TRACE_START);
        long[] durations = new long[traceCount()];
        for (int p = 0; p < fragments.size(); p++) {
            long[] start = fragments.get(p).numbers(NumberField.TRACE_START);
            long[] duration = fragments.get(p).numbers(NumberField.TRACE_DURATION);
            for (int i = 0; i < traces[p].length; i++) {
                int trace = traces[p][i];
                durations[trace] =
                        Math.max(durations[trace], start[i] + duration[i] - starts[trace]);
            }
        }
        return durations;
    }

    private long[] ofTree(Function<NestedSets, int[]> column) {
        if (tree == null) {
            tree = NestedSets.of(this, _ -> true);
        }
        return Arrays.stream(column.apply(tree)).asLongStream().toArray();
    }

    @Override
    public StringColumn strings(StringField field) {
        // Finding the requests reads other fields, which computeIfAbsent does not allow.
        return field == StringField.SPAN_REQUEST_OUTCOME
                ? RequestOutcomes.of(this)
                : strings.computeIfAbsent(field, this::joinStrings);
    }

    private StringColumn joinStrings(StringField field) {
        return switch (field) {
            case TRACE_ROOT_NAME, TRACE_ROOT_SERVICE -> ofRoots(field);
            case SPAN_NAME,
                    SPAN_STATUS_MESSAGE,
                    SPAN_TRACE_STATE,
                    SPAN_OUTCOME,
                    SPAN_REQUEST_OUTCOME ->
                    owners(SPAN).strings(field);
            case SCOPE_NAME, SCOPE_VERSION -> owners(INSTRUMENTATION).strings(field);
            case EVENT_NAME -> owners(EVENT).strings(field);
            case LINK_TRACE_ID, LINK_SPAN_ID -> owners(LINK).strings(field);
        };
    }

    /**
     * Joins the column of the root's name or service. If several fragments have a root, the last
     * one counts.
     */
    private StringColumn ofRoots(StringField field) {
        readFragmentsAhead(List.of(StringField.TRACE_ROOT_NAME, StringField.TRACE_ROOT_SERVICE));
        ByteDictionary texts = new ByteDictionary();
        int[] joined = new int[traceCount()];
        for (int p = 0; p < fragments.size(); p++) {
            StringColumn names = fragments.get(p).strings(StringField.TRACE_ROOT_NAME);
            StringColumn services = fragments.get(p).strings(StringField.TRACE_ROOT_SERVICE);
            StringColumn wanted = fragments.get(p).strings(field);
            for (int i = 0; i < traces[p].length; i++) {
                if (names.strings().length(names.ids()[i]) > 0
                        || services.strings().length(services.ids()[i]) > 0) {
                    joined[traces[p][i]] = texts.intern(wanted.strings().get(wanted.ids()[i]));
                }
            }
        }
        return new StringColumn(joined, texts.strings());
    }

    @Override
    public AttributeColumn attribute(AttributeScope scope, String key) {
        return attributes
                .computeIfAbsent(scope, _ -> new HashMap<>())
                .computeIfAbsent(key, _ -> Optional.ofNullable(owners(scope).attribute(scope, key)))
                .orElse(null);
    }

    @Override
    public AttributeEntries attributeEntries(AttributeScope scope, String key) {
        AttributeColumn column = owners(scope).attribute(scope, key);
        return column == null ? null : AttributeEntries.of(column);
    }

    @Override
    public void visitAttributeKeys(AttributeScope scope, Predicate<String> visitor) {
        ByteDictionary keys = new ByteDictionary(16);
        for (TraceTable fragment : fragments) {
            // A dictionary has the empty string from the start, so each key gets a prefix.
            fragment.visitAttributeKeys(scope, key -> keys.intern(("." + key).getBytes(UTF_8)) > 0);
        }
        ByteStrings distinct = keys.strings();
        var _ =
                IntStream.range(1, distinct.size())
                        .mapToObj(id -> distinct.text(id).substring(1))
                        .allMatch(visitor);
    }

    @Override
    public void releaseAttributes(AttributeScope scope) {
        attributes.remove(scope);
        fragments.forEach(fragment -> fragment.releaseAttributes(scope));
    }

    @Override
    public ServiceStats serviceStats(int trace) {
        AttributeColumn services = attribute(RESOURCE, SERVICE_NAME);
        long[] status = numbers(NumberField.SPAN_STATUS);
        Map<String, int[]> counts = new TreeMap<>();
        for (int span = traceSpanStart()[trace]; span < traceSpanStart()[trace + 1]; span++) {
            int resource = spanResource()[span];
            String service =
                    services.types()[resource] == ValueType.STRING
                            ? services.strings().text((int) services.values()[resource])
                            : "";
            int[] spansAndErrors = counts.computeIfAbsent(service, _ -> new int[2]);
            spansAndErrors[0]++;
            spansAndErrors[1] += status[span] == STATUS_ERROR ? 1 : 0;
        }
        return new ServiceStats(
                counts.keySet().toArray(String[]::new),
                counts.values().stream().mapToInt(both -> both[0]).toArray(),
                counts.values().stream().mapToInt(both -> both[1]).toArray());
    }

    @Override
    public long memoryBytes(boolean allAttributes) {
        return fragments.stream().mapToLong(fragment -> fragment.memoryBytes(allAttributes)).sum();
    }

    /**
     * Estimates heap bytes as {@link #memoryBytes} does, and adds the joined columns for the true
     * number of spans, which this method reads.
     */
    long measuredBytes(boolean allAttributes) {
        readFragmentsAhead(List.of(TableColumn.Derived.STRUCTURE));
        long spans = fragments.stream().mapToLong(TraceTable::spanCount).sum();
        return SPAN_BYTES * spans + memoryBytes(allAttributes);
    }

    @Override
    public boolean mayHaveLogRecords() {
        return fragments.stream().anyMatch(TraceTable::mayHaveLogRecords);
    }

    @Override
    public boolean isRemote() {
        return fragments.stream().anyMatch(TraceTable::isRemote);
    }

    @Override
    public void readAhead(Collection<? extends TableColumn> columns) {
        readFragmentsAhead(columns.stream().flatMap(JoinedTable::sourcesOf).toList());
    }

    /** The columns of the fragments from which a joined column is made. */
    private static Stream<TableColumn> sourcesOf(TableColumn column) {
        return switch (column) {
            case TableColumn.Derived.STRUCTURE ->
                    Stream.of(column, NumberField.SPAN_ID, NumberField.SPAN_KIND);
            case NumberField.SPAN_NESTED_SET_LEFT,
                    NumberField.SPAN_NESTED_SET_RIGHT,
                    NumberField.SPAN_NESTED_SET_PARENT,
                    NumberField.SPAN_CHILD_COUNT ->
                    Stream.of(NumberField.SPAN_PARENT_ID);
            case TableColumn.Derived.SERVICE_STATS ->
                    Stream.of(
                            NumberField.SPAN_STATUS,
                            new TableColumn.Attribute(RESOURCE, SERVICE_NAME, true));
            case TableColumn.CoarseStarts _ -> Stream.of(NumberField.SPAN_START);
            default -> Stream.of(column);
        };
    }

    private void readFragmentsAhead(Collection<TableColumn> columns) {
        try {
            reads.round(
                    fragments.stream().filter(TraceTable::isRemote).toList(),
                    fragment -> fragment.readAhead(columns));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Override
    public long bytesRead() {
        return origins.stream().mapToLong(TraceTable::bytesRead).sum();
    }
}
