package io.tempo.core.block;

import io.tempo.core.block.BlockSchema.AttributeLeaf;
import io.tempo.core.block.BlockSchema.AttributeLeaves;
import io.tempo.core.columns.AttributeColumns;
import io.tempo.core.columns.Bounds;
import io.tempo.core.columns.ByteDictionary;
import io.tempo.core.columns.ByteStrings;
import io.tempo.core.columns.LogRecordSpans;
import io.tempo.core.columns.RequestOutcomes;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.SpanOutcomes;
import io.tempo.core.columns.TableColumn;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.ValuePrefilter;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.TraceId;
import io.tempo.core.model.ValueType;
import io.tempo.core.parquet.LeafData;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * A row group of a block, or one trace of it, as columns. Each leaf is decoded when it is first
 * needed, over all these rows; what is kept is values and first positions, not levels.
 */
final class BlockTraceTable implements TraceTable {

    private static final int SPAN_LEVEL = 3;
    private static final int EVENT_LEVEL = 4;

    /** What a query that relates spans to each other needs for one of them. */
    private static final long COLUMN_BYTES_A_SPAN = 100;

    /** Decoded bytes for each stored one, about. */
    private static final int COMPRESSION = 4;

    private static final List<NumberField> STORED_SPAN_NUMBERS =
            List.of(
                    NumberField.SPAN_ID,
                    NumberField.SPAN_PARENT_ID,
                    NumberField.SPAN_START,
                    NumberField.SPAN_DURATION,
                    NumberField.SPAN_KIND,
                    NumberField.SPAN_STATUS);

    private final RowRange rows;
    private final BlockSchema schema;
    private final StoredSpanTrees trees;

    private final long[][] numbers = new long[NumberField.values().length][];
    private final StringColumn[] strings = new StringColumn[StringField.values().length];
    private final Map<Class<?>, Object> derived = new HashMap<>();
    private final TableAttributes[] attributes =
            new TableAttributes[AttributeScope.values().length];
    private long[] traceIds;
    private int[] spanResource;
    private int[] spanScope;
    private int[] spanEventStart;
    private int[] spanLinkStart;
    private ServiceStatsColumns serviceStats;

    /** vParquet3's links, decoded. */
    private SpanColumns encodedLinks;

    /** What is read; an IOException becomes an UncheckedIOException. */
    private interface Read<T> {
        T get() throws IOException;
    }

    BlockTraceTable(RowRange rows) {
        this.rows = rows;
        this.schema = rows.schema;
        this.trees = new StoredSpanTrees(this, rows);
    }

    @Override
    public int traceCount() {
        return rows.rows();
    }

    @Override
    public int spanCount() {
        return structure().spanCount();
    }

    @Override
    public int[] traceSpanStart() {
        return structure().traceSpanStart();
    }

    @Override
    public int[] spanResource() {
        if (spanResource == null) {
            spanResource = structure().spanResource();
        }
        return spanResource;
    }

    @Override
    public int[] spanScope() {
        if (spanScope == null) {
            Structure structure = structure();
            boolean same = structure.scopeSpanStart() == structure.resourceSpanStart();
            spanScope = same ? spanResource() : structure.spanScope();
        }
        return spanScope;
    }

    @Override
    public int resourceCount() {
        return structure().resourceCount();
    }

    @Override
    public int scopeCount() {
        return structure().scopeCount();
    }

    @Override
    public TraceId traceId(int trace) {
        if (traceIds == null) {
            traceIds = read(rows::cachedTraceIds);
        }
        return new TraceId(traceIds[2 * trace], traceIds[2 * trace + 1]);
    }

    @Override
    public int[] spanEventStart() {
        if (spanEventStart == null) {
            spanEventStart = read(this::readEvents);
        }
        return spanEventStart;
    }

    @Override
    public int[] spanLinkStart() {
        if (spanLinkStart == null) {
            spanLinkStart = read(this::readLinks);
        }
        return spanLinkStart;
    }

    @Override
    public long[] numbers(NumberField field) {
        long[] column = numbers[field.ordinal()];
        if (column == null) {
            column = read(() -> readNumbers(field));
            numbers[field.ordinal()] = column;
        }
        return column;
    }

    @Override
    public StringColumn strings(StringField field) {
        StringColumn column = strings[field.ordinal()];
        if (column == null) {
            column = read(() -> readStrings(field));
            strings[field.ordinal()] = column;
        }
        return column;
    }

    @Override
    public <T> T derived(Class<T> type, Supplier<T> compute) {
        // Not computeIfAbsent: one of them may need another.
        if (!derived.containsKey(type)) {
            derived.put(type, compute.get());
        }
        return type.cast(derived.get(type));
    }

    @Override
    public StringColumn cachedColumn(Object key, Supplier<StringColumn> compute) {
        return rows.cachedColumn(key, compute);
    }

    @Override
    public AttributeColumn attribute(AttributeScope scope, String key) {
        if (scope == AttributeScope.LINK && schema.spanLinks >= 0) {
            return encodedLinkAttribute(key);
        }
        return read(() -> attributes(scope).column(key));
    }

    @Override
    public AttributeEntries attributeEntries(AttributeScope scope, String key) {
        if (scope == AttributeScope.LINK && schema.spanLinks >= 0) {
            return TraceTable.super.attributeEntries(scope, key);
        }
        return read(() -> attributes(scope).entries(key));
    }

    @Override
    public void releaseIntrinsics() {
        Arrays.fill(numbers, null);
        Arrays.fill(strings, null);
        derived.clear();
        spanEventStart = null; // the times of events are read with it
    }

    @Override
    public void releaseAttributes(AttributeScope scope) {
        attributes[scope.ordinal()] = null;
    }

    @Override
    public long memoryBytes(boolean attributes) {
        if (rows.isWhole()) {
            return rowGroupBytes(attributes);
        }
        double share =
                rows.hasStructure()
                        ? (double) spanCount() / Math.max(1, rows.entries(schema.spanStart))
                        : (double) rows.rows() / rows.file.rows(rows.rowGroup);
        // Scattered rows hold whole pages from a bucket, which are compressed.
        double held = isRemote() ? rows.pageShare() / COMPRESSION : 0;
        return (long) (rowGroupBytes(attributes) * Math.max(share, held));
    }

    private long rowGroupBytes(boolean attributes) {
        long bytes = COLUMN_BYTES_A_SPAN * rows.entries(schema.spanStart);
        if (!attributes) {
            return bytes;
        }
        // Those of resources and scopes are few beside them.
        AttributeLeaves generic = schema.spanAttributes;
        bytes +=
                decodedBytes(generic.key())
                        + decodedBytes(generic.isArray())
                        + decodedBytes(generic.value())
                        + decodedBytes(generic.valueInt())
                        + decodedBytes(generic.valueDouble())
                        + decodedBytes(generic.valueBool());
        for (List<AttributeLeaf> own : List.of(schema.spanFixed, schema.spanDedicated)) {
            for (AttributeLeaf leaf : own) {
                bytes += decodedBytes(leaf.leaf());
            }
        }
        return bytes;
    }

    private long decodedBytes(int leaf) {
        return rows.mayHaveValues(leaf) ? rows.file.decodedBytes(rows.rowGroup, leaf) : 0;
    }

    @Override
    public void visitAttributeKeys(AttributeScope scope, Predicate<String> visitor) {
        if (scope == AttributeScope.LINK && schema.spanLinks >= 0) {
            SpanColumns links = encodedLinks();
            BitSet keys = new BitSet();
            for (int a = 0; a < links.linkAttributes.start()[links.linkCount()]; a++) {
                keys.set(links.linkAttributes.key()[a]);
            }
            var _ = keys.stream().mapToObj(links.strings::text).allMatch(visitor);
            return;
        }
        read(
                () -> {
                    attributes(scope).visitKeys(visitor);
                    return null;
                });
    }

    @Override
    public boolean mayContain(AttributeScope scope, String key, byte[] value) {
        return !hasLookUps(scope) || read(() -> attributes(scope).mayContain(key, value));
    }

    @Override
    public boolean mayHave(AttributeScope scope, String key) {
        return !hasLookUps(scope) || read(() -> attributes(scope).mayHave(key));
    }

    @Override
    public boolean mayHaveNumber(AttributeScope scope, String key, Predicate<Bounds> mayBeWanted) {
        return !hasLookUps(scope) || read(() -> attributes(scope).mayHaveNumber(key, mayBeWanted));
    }

    @Override
    public Optional<ByteStrings> distinctTexts(AttributeScope scope, String key) {
        return hasLookUps(scope)
                ? read(() -> attributes(scope).distinctTexts(key))
                : Optional.empty();
    }

    /** A few rows are read sooner than a dictionary of all is searched; encoded links have none. */
    private boolean hasLookUps(AttributeScope scope) {
        return rows.isWhole() && (scope != AttributeScope.LINK || schema.spanLinks < 0);
    }

    @Override
    public Optional<Bounds> bounds(NumberField field) {
        return switch (field) {
            case TRACE_START, TRACE_DURATION, SPAN_START, SPAN_DURATION, SPAN_KIND, SPAN_STATUS ->
                    rows.bounds(ScanColumnResolver.leaf(schema, field));
            // These are not always taken as they are stored.
            case SPAN_ID,
                    SPAN_PARENT_ID,
                    SPAN_NESTED_SET_LEFT,
                    SPAN_NESTED_SET_RIGHT,
                    SPAN_NESTED_SET_PARENT,
                    SPAN_CHILD_COUNT,
                    EVENT_TIME_SINCE_START ->
                    Optional.empty();
        };
    }

    @Override
    public long[] coarseStarts(TableColumn.CoarseStarts steps) {
        Optional<SpanStartBuckets> buckets =
                isRemote() && rows.isWhole() ? SpanStartBuckets.of(rows, steps) : Optional.empty();
        return buckets.isEmpty()
                ? numbers(NumberField.SPAN_START)
                : read(() -> buckets.get().read(rows));
    }

    @Override
    public boolean mayHaveLogRecords() {
        // Tempo takes no logs.
        if (!rows.file.createdBy().equals(BlockWriter.CREATED_BY)
                || rows.file.footerKeys().contains(BlockWriter.NO_LOG_RECORDS)) {
            return false;
        }
        int names = ScanColumnResolver.leaf(schema, StringField.SPAN_NAME);
        byte[] name = LogRecordSpans.SPAN_NAME.getBytes(StandardCharsets.UTF_8);
        return read(() -> rows.mayContain(names, name));
    }

    @Override
    public boolean isRemote() {
        return rows.file.isRemote();
    }

    @Override
    public void readAhead(Collection<? extends TableColumn> columns) {
        if (!isRemote()) {
            return;
        }
        try {
            ScanColumnResolver leaves = new ScanColumnResolver(rows, this::attributes);
            for (TableColumn column : columns) {
                if (!isDecoded(column)) {
                    leaves.add(column);
                }
            }
            leaves.read();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private boolean isDecoded(TableColumn column) {
        return column instanceof NumberField number && numbers[number.ordinal()] != null
                || column instanceof StringField text && strings[text.ordinal()] != null
                || column == TableColumn.Derived.TRACE_IDS && rows.hasTraceIds();
    }

    @Override
    public boolean mayContain(StringField field, byte[] value) {
        int leaf = ScanColumnResolver.leaf(schema, field);
        if (leaf < 0 || !rows.isWhole()) {
            return true;
        }
        StringColumn column = strings[field.ordinal()];
        if (column != null) {
            return column.strings().find(value) >= 0;
        }
        boolean ofRoot =
                field == StringField.TRACE_ROOT_NAME || field == StringField.TRACE_ROOT_SERVICE;
        return read(() -> rows.mayContain(leaf, value))
                || ofRoot
                        && read(() -> trees.mayHaveOtherRootTexts(leaf))
                        && strings(field).strings().find(value) >= 0;
    }

    @Override
    public ServiceStats serviceStats(int trace) {
        if (serviceStats == null) {
            serviceStats =
                    read(
                            () ->
                                    schema.serviceStatsName >= 0
                                            ? ServiceStatsColumns.read(rows)
                                            : ServiceStatsColumns.count(rows));
        }
        return serviceStats.get(trace);
    }

    @Override
    public int pageCount() {
        return rows.pageCount();
    }

    @Override
    public Optional<BitSet> tracesWith(List<TableColumn> columns, ValuePrefilter probe) {
        return read(() -> new LeafColumnSearch(rows, probe).search(columns, this::attributes));
    }

    @Override
    public TraceTable select(int... traces) {
        BlockTraceTable selected = new BlockTraceTable(rows.select(traces));
        // Scattered traces lie in most pages, so decoding them costs as much as the whole column.
        for (NumberField field : STORED_SPAN_NUMBERS) {
            long[] column = numbers[field.ordinal()];
            if (column != null) {
                selected.numbers[field.ordinal()] = ofSpansIn(traces, column);
            }
        }
        return selected;
    }

    private long[] ofSpansIn(int[] traces, long[] column) {
        int[] start = traceSpanStart();
        int count = 0;
        for (int trace : traces) {
            count += start[trace + 1] - start[trace];
        }
        long[] picked = new long[count];
        int at = 0;
        for (int trace : traces) {
            int spans = start[trace + 1] - start[trace];
            System.arraycopy(column, start[trace], picked, at, spans);
            at += spans;
        }
        return picked;
    }

    @Override
    public TraceTable part(int fromTrace, int toTrace) {
        return new BlockTraceTable(rows.part(fromTrace, toTrace));
    }

    @Override
    public long bytesRead() {
        return rows.file.bytesRead();
    }

    private Structure structure() {
        return read(rows::structure);
    }

    private static <T> T read(Read<T> read) {
        try {
            return read.get();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private long[] readNumbers(NumberField field) throws IOException {
        return switch (field) {
            case TRACE_START -> numbers(schema.traceStart, traceCount());
            case TRACE_DURATION -> numbers(schema.traceDuration, traceCount());
            case SPAN_ID -> ids(schema.spanId, spanCount());
            case SPAN_PARENT_ID -> ids(schema.spanParentId, spanCount());
            case SPAN_START -> rows.spanStarts();
            case SPAN_DURATION -> numbers(schema.spanDuration, spanCount());
            case SPAN_KIND -> numbers(schema.spanKind, spanCount());
            case SPAN_STATUS -> numbers(schema.spanStatusCode, spanCount());
            case SPAN_NESTED_SET_LEFT -> trees.left();
            case SPAN_NESTED_SET_RIGHT -> trees.right();
            case SPAN_NESTED_SET_PARENT -> trees.parent();
            case SPAN_CHILD_COUNT -> trees.childCount();
            case EVENT_TIME_SINCE_START -> {
                spanEventStart();
                yield numbers[field.ordinal()];
            }
        };
    }

    private long[] numbers(int leaf, int owners) throws IOException {
        return rows.readRequired(leaf, owners).numbers();
    }

    private long[] ids(int leaf, int spans) throws IOException {
        LeafData data = rows.readRequired(leaf, spans);
        long[] ids = new long[spans];
        for (int s = 0; s < spans; s++) {
            ids[s] = SpanAssembler.spanId(data, s);
        }
        return ids;
    }

    /** Reads the events' times, which also tell which span an event belongs to. */
    private int[] readEvents() throws IOException {
        Structure structure = rows.structure();
        int spans = structure.spanCount();
        boolean absolute = schema.eventTimeUnixNano >= 0;
        int leaf = absolute ? schema.eventTimeUnixNano : schema.eventTimeSinceStart;
        if (!rows.mayHaveValues(leaf)) {
            numbers[NumberField.EVENT_TIME_SINCE_START.ordinal()] = new long[0];
            return new int[spans + 1];
        }
        LeafData data = rows.read(leaf);
        int[] start = rows.starts(leaf, data, SPAN_LEVEL, spans);
        long[] times = data.numbers();
        if (absolute) {
            long[] spanStart = numbers(NumberField.SPAN_START);
            times = Arrays.copyOf(times, data.valueCount());
            for (int s = 0; s < spans; s++) {
                for (int e = start[s]; e < start[s + 1]; e++) {
                    times[e] -= spanStart[s];
                }
            }
        }
        numbers[NumberField.EVENT_TIME_SINCE_START.ordinal()] = times;
        return start;
    }

    private int[] readLinks() throws IOException {
        if (schema.spanLinks >= 0) {
            return encodedLinks().spanLinkStart;
        }
        int spans = rows.structure().spanCount();
        int leaf = schema.linkTraceId;
        if (!rows.mayHaveValues(leaf)) {
            return new int[spans + 1];
        }
        LeafData data = rows.read(leaf);
        strings[StringField.LINK_TRACE_ID.ordinal()] = new StringColumn(data.ids(), data.strings());
        return rows.starts(leaf, data, SPAN_LEVEL, spans);
    }

    private StringColumn readStrings(StringField field) throws IOException {
        if (field == StringField.SPAN_REQUEST_OUTCOME) {
            return RequestOutcomes.of(this);
        }
        if (field == StringField.SPAN_OUTCOME) {
            return SpanOutcomes.compute(this, key -> attributeEntries(AttributeScope.SPAN, key));
        }
        if (schema.spanLinks >= 0) {
            if (field == StringField.LINK_TRACE_ID) {
                return new StringColumn(encodedLinks().linkTraceId, encodedLinks().strings);
            }
            if (field == StringField.LINK_SPAN_ID) {
                return new StringColumn(encodedLinks().linkSpanId, encodedLinks().strings);
            }
        }
        int owners =
                switch (field) {
                    case TRACE_ROOT_NAME, TRACE_ROOT_SERVICE -> traceCount();
                    case SPAN_NAME, SPAN_STATUS_MESSAGE, SPAN_TRACE_STATE, SPAN_OUTCOME, SPAN_REQUEST_OUTCOME ->
                            spanCount();
                    case SCOPE_NAME, SCOPE_VERSION -> scopeCount();
                    case EVENT_NAME -> spanEventStart()[spanCount()];
                    case LINK_TRACE_ID, LINK_SPAN_ID -> spanLinkStart()[spanCount()];
                };
        if (owners == 0) {
            return new StringColumn(new int[0], ByteStrings.EMPTY);
        }
        LeafData data = rows.readRequired(ScanColumnResolver.leaf(schema, field), owners);
        return switch (field) {
            case SPAN_STATUS_MESSAGE, SPAN_TRACE_STATE -> distinct(data);
            case TRACE_ROOT_NAME ->
                    trees.rootTexts(
                            new StringColumn(data.ids(), data.strings()), this::internName);
            case TRACE_ROOT_SERVICE ->
                    trees.rootTexts(
                            new StringColumn(data.ids(), data.strings()), this::internService);
            case SPAN_NAME,
                    SPAN_OUTCOME,
                    SPAN_REQUEST_OUTCOME,
                    SCOPE_NAME,
                    SCOPE_VERSION,
                    EVENT_NAME,
                    LINK_TRACE_ID,
                    LINK_SPAN_ID ->
                    new StringColumn(data.ids(), data.strings());
        };
    }

    private int internName(int span, ByteDictionary dictionary) {
        StringColumn names = strings(StringField.SPAN_NAME);
        return StoredSpanTrees.intern(dictionary, names.strings(), names.ids()[span]);
    }

    private int internService(int span, ByteDictionary dictionary) {
        AttributeColumn services = attribute(AttributeScope.RESOURCE, SERVICE_NAME);
        int resource = spanResource()[span];
        return services == null || services.types()[resource] != ValueType.STRING
                ? dictionary.intern(new byte[0])
                : StoredSpanTrees.intern(
                        dictionary, services.strings(), (int) services.values()[resource]);
    }

    /** A column of few distinct texts that is stored without a dictionary. */
    private static StringColumn distinct(LeafData data) {
        ByteDictionary dictionary = new ByteDictionary();
        ByteStrings strings = data.strings();
        int[] ids = new int[data.valueCount()];
        for (int i = 0; i < ids.length; i++) {
            int id = data.ids()[i];
            // Most are empty, which is id 0 of every dictionary.
            if (strings.length(id) > 0) {
                ids[i] = dictionary.intern(strings.bytes(), strings.offset(id), strings.length(id));
            }
        }
        return new StringColumn(ids, dictionary.strings());
    }

    private TableAttributes attributes(AttributeScope scope) {
        TableAttributes known = attributes[scope.ordinal()];
        if (known == null) {
            known = newAttributes(scope);
            attributes[scope.ordinal()] = known;
        }
        return known;
    }

    private TableAttributes newAttributes(AttributeScope scope) {
        return switch (scope) {
            case RESOURCE ->
                    new TableAttributes(
                            rows,
                            schema.resourceAttributes,
                            1,
                            this::resourceCount,
                            schema.resourceFixed,
                            schema.resourceDedicated,
                            schema.resourceServiceName);
            case INSTRUMENTATION ->
                    new TableAttributes(
                            rows,
                            schema.scopeAttributes,
                            2,
                            this::scopeCount,
                            List.of(),
                            List.of(),
                            -1);
            case SPAN ->
                    new TableAttributes(
                            rows,
                            schema.spanAttributes,
                            SPAN_LEVEL,
                            this::spanCount,
                            schema.spanFixed,
                            schema.spanDedicated,
                            -1);
            case EVENT ->
                    new TableAttributes(
                            rows,
                            schema.eventAttributes,
                            EVENT_LEVEL,
                            () -> spanEventStart()[spanCount()],
                            List.of(),
                            schema.eventDedicated,
                            -1);
            case LINK ->
                    new TableAttributes(
                            rows,
                            schema.linkAttributes,
                            EVENT_LEVEL,
                            () -> spanLinkStart()[spanCount()],
                            List.of(),
                            List.of(),
                            -1);
        };
    }

    private SpanColumns encodedLinks() {
        if (encodedLinks == null) {
            encodedLinks = read(() -> new EncodedLinks(rows, structure().spanCount()).decode());
        }
        return encodedLinks;
    }

    private AttributeColumn encodedLinkAttribute(String key) {
        SpanColumns links = encodedLinks();
        int keyId = links.strings.find(key.getBytes(StandardCharsets.UTF_8));
        AttributeColumns a = links.linkAttributes;
        byte[] types = new byte[links.linkCount()];
        long[] values = new long[types.length];
        boolean any = false;
        for (int link = 0; link < types.length && keyId >= 0; link++) {
            for (int i = a.start()[link]; i < a.start()[link + 1]; i++) {
                if (a.key()[i] == keyId) {
                    types[link] = a.type()[i];
                    values[link] = a.value()[i];
                    any = true;
                }
            }
        }
        return any ? new AttributeColumn(types, values, links.strings, links.elements) : null;
    }
}
