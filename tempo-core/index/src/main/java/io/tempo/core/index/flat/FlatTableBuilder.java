package io.tempo.core.index.flat;

import com.google.protobuf.CodedOutputStream;

import io.tempo.core.columns.ByteStrings;
import io.tempo.core.columns.ParentResolver;
import io.tempo.core.columns.TableColumn;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.AttributeColumn;
import io.tempo.core.columns.TraceTable.AttributeEntries;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.columns.TraceTable.StringColumn;
import io.tempo.core.columns.TraceTable.StringField;
import io.tempo.core.index.file.IndexPage;
import io.tempo.core.index.file.IndexWriter;
import io.tempo.core.index.file.StoredPage;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.ValueType;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntUnaryOperator;

/**
 * Builds the flat table of one row group, column by column. Needs 12 bytes per span, plus the
 * compressed pages. Not thread-safe.
 */
final class FlatTableBuilder {

    private static final int MAX_COLUMNS = 1000;
    private static final int MAX_VALUES = 1 << 15;

    /**
     * A field is low-cardinality if it has at most this many values, or if they repeat {@link
     * #FEW_REPEATS} times on average.
     */
    private static final int FEW_VALUES = 256;

    private static final int FEW_REPEATS = 8;

    /**
     * An attribute on at most one in this many spans is cheap to store, even if no value repeats.
     */
    private static final int SPARSE = 64;

    /** A column with less than the table's limit divided by this is hardly ever dropped. */
    private static final int LARGE = 64;

    /**
     * Columns that nearly all queries need, and that are therefore the least likely to be dropped.
     */
    private static final Set<String> REQUIRED =
            Set.of(FlatColumns.TRACE, FlatColumns.START, FlatColumns.RESOURCE);

    private final long maxBytes;
    private final FlatRowOrder order;
    private final int[] spanResource;
    private final int storedResources;
    private final DistinctResources resources;

    /** The values of the column being built, indexed by row. */
    private final long[] numbers;

    /** Has the layout of {@link FlatDirectory#columns}. */
    private final Map<String, List<StoredPage>> columns = new LinkedHashMap<>();

    /** Resource attributes whose dictionaries are written once all distinct resources are known. */
    private final List<ResourceAttribute> resourceAttributes = new ArrayList<>();

    private long resourceBytes;
    private long nameBytes;
    private long bytes;
    private boolean isComplete = true;

    private record ResourceAttribute(String name, ByteStrings values, IntUnaryOperator numbers) {}

    /**
     * Adds the intrinsic fields and the service. The pages of all columns will take at most {@code
     * maxBytes}.
     */
    FlatTableBuilder(TraceTable table, long maxBytes) {
        this.maxBytes = maxBytes;
        this.order = new FlatRowOrder(table);
        this.spanResource = table.spanResource();
        this.storedResources = table.resourceCount();
        this.resources = new DistinctResources(storedResources);
        this.numbers = new long[table.spanCount()];
        long[] durations = table.numbers(NumberField.SPAN_DURATION);
        for (int span = 0; span < numbers.length; span++) {
            numbers[order.rowOf(span)] = durations[span];
        }
        add(FlatColumns.DURATION, pages(StoredPage.EMPTY));
        addTraces(table);
        addStarts(table);
        addPositions(table);
        // Reserves the column's position: it is built last, but read with the columns above.
        add(FlatColumns.RESOURCE, List.of());
        FlatColumns.INTRINSICS.entrySet().stream()
                .sorted(Map.Entry.comparingByValue())
                .forEach(field -> add(field.getValue(), intrinsic(table, field.getKey())));
        addParents(table);
        // Add the service first, since other attributes may reach the limit of distinct resources.
        AttributeEntries services =
                table.attributeEntries(AttributeScope.RESOURCE, TraceTable.SERVICE_NAME);
        if (services != null) {
            addEntries(AttributeScope.RESOURCE, TraceTable.SERVICE_NAME, services);
        }
    }

    private void addTraces(TraceTable table) {
        int[] first = table.traceSpanStart();
        for (int trace = 0; trace < table.traceCount(); trace++) {
            for (int span = first[trace]; span < first[trace + 1]; span++) {
                numbers[order.rowOf(span)] = trace;
            }
        }
        int row = 0;
        for (int rows : order.chunkRows()) {
            long before = 0;
            for (int end = row + rows; row < end; row++) {
                long trace = numbers[row];
                numbers[row] = CodedOutputStream.encodeZigZag64(trace - before);
                before = trace;
            }
        }
        add(FlatColumns.TRACE, pages(StoredPage.EMPTY));
    }

    private void addPositions(TraceTable table) {
        int[] first = table.traceSpanStart();
        for (int trace = 0; trace < table.traceCount(); trace++) {
            for (int span = first[trace]; span < first[trace + 1]; span++) {
                numbers[order.rowOf(span)] = (long) span - first[trace];
            }
        }
        add(FlatColumns.POSITION, pages(StoredPage.EMPTY));
    }

    private void addStarts(TraceTable table) {
        int[] first = table.traceSpanStart();
        long[] traceStarts = table.numbers(NumberField.TRACE_START);
        long[] starts = table.numbers(NumberField.SPAN_START);
        for (int trace = 0; trace < table.traceCount(); trace++) {
            long base = FlatColumns.second(traceStarts[trace]);
            for (int span = first[trace]; span < first[trace + 1]; span++) {
                numbers[order.rowOf(span)] =
                        CodedOutputStream.encodeZigZag64(FlatColumns.second(starts[span]) - base);
            }
        }
        add(
                FlatColumns.START,
                pages(StoredPage.of(TraceStartSeconds.encode(traceStarts, table.traceCount()))));
    }

    private void addParents(TraceTable table) {
        int[] parents = ParentResolver.parentsOf(table).clone();
        long[] numbered = table.numbers(NumberField.SPAN_NESTED_SET_PARENT);
        // The operator ">" ignores spans without nested set numbers.
        Arrays.setAll(parents, span -> numbered[span] > 0 ? parents[span] : -1);
        StringColumn names = table.strings(StringField.SPAN_NAME);
        FlatDictionaryBuilder ofNames =
                new FlatDictionaryBuilder(names.strings(), new long[0], MAX_VALUES);
        add(
                FlatColumns.PARENT_NAME,
                ofParents(
                        parents,
                        ofNames,
                        span -> ofNames.number(ValueType.STRING, names.ids()[span])));
        AttributeColumn services =
                table.attribute(AttributeScope.RESOURCE, TraceTable.SERVICE_NAME);
        if (services != null) {
            FlatDictionaryBuilder values =
                    new FlatDictionaryBuilder(services.strings(), services.elements(), MAX_VALUES);
            int[] codes = new int[storedResources];
            Arrays.setAll(codes, r -> values.number(services.types()[r], services.values()[r]));
            add(
                    FlatColumns.PARENT_SERVICE,
                    ofParents(parents, values, span -> codes[spanResource[span]]));
        }
    }

    private List<StoredPage> ofParents(
            int[] parents, FlatDictionaryBuilder values, IntUnaryOperator codeOfSpan) {
        for (int span = 0; span < numbers.length; span++) {
            int code = parents[span] < 0 ? 0 : codeOfSpan.applyAsInt(parents[span]);
            if (code == FlatDictionaryBuilder.FULL) {
                return List.of();
            }
            numbers[order.rowOf(span)] = code;
        }
        return codedPages(values.values());
    }

    private List<StoredPage> intrinsic(TraceTable table, TableColumn field) {
        StringColumn texts = field instanceof StringField text ? table.strings(text) : null;
        long[] integers = field instanceof NumberField number ? table.numbers(number) : null;
        FlatDictionaryBuilder values =
                new FlatDictionaryBuilder(
                        texts == null ? ByteStrings.EMPTY : texts.strings(),
                        new long[0],
                        MAX_VALUES);
        for (int span = 0; span < numbers.length; span++) {
            int code =
                    texts == null
                            ? values.number(ValueType.INT, integers[span])
                            : values.number(ValueType.STRING, texts.ids()[span]);
            if (code == FlatDictionaryBuilder.FULL) {
                return List.of();
            }
            numbers[order.rowOf(span)] = code;
        }
        return codedPages(values.values());
    }

    void addAttribute(AttributeScope scope, String key, AttributeEntries entries) {
        if (scope != AttributeScope.RESOURCE || !key.equals(TraceTable.SERVICE_NAME)) {
            addEntries(scope, key, entries);
        }
    }

    /** Whether an added attribute was left out, or is so large that {@link #write} may drop it. */
    boolean mayLack(AttributeScope scope, String key) {
        return FlatColumns.name(scope, key)
                .filter(columns::containsKey)
                .filter(name -> columns.get(name).isEmpty() || bytesOf(name) > maxBytes / LARGE)
                .isPresent();
    }

    void omitAttributes() {
        isComplete = false;
    }

    private void addEntries(AttributeScope scope, String key, AttributeEntries entries) {
        Optional<String> name = FlatColumns.name(scope, key);
        if (name.isEmpty() || entries.count() == 0) {
            return;
        }
        // Omitted columns still take space for their names in the directory.
        nameBytes += name.get().length();
        if (columns.size() + resourceAttributes.size() >= MAX_COLUMNS || nameBytes > maxBytes / 8) {
            isComplete = false;
        } else if (scope == AttributeScope.SPAN) {
            add(name.get(), spanAttribute(entries));
        } else if (!addResourceAttribute(name.get(), entries)) {
            add(name.get(), List.of());
        }
    }

    private List<StoredPage> spanAttribute(AttributeEntries entries) {
        boolean isSparse = entries.count() <= numbers.length / SPARSE;
        int maxValues =
                Math.clamp(entries.count() / (isSparse ? 1 : FEW_REPEATS), FEW_VALUES, MAX_VALUES);
        FlatDictionaryBuilder values =
                new FlatDictionaryBuilder(entries.strings(), entries.elements(), maxValues);
        Arrays.fill(numbers, 0);
        for (int e = 0; e < entries.count(); e++) {
            int code = values.number(entries.types()[e], entries.values()[e]);
            if (code == FlatDictionaryBuilder.FULL) {
                return List.of();
            }
            numbers[order.rowOf(entries.owners()[e])] = code;
        }
        return codedPages(values.values());
    }

    private boolean addResourceAttribute(String name, AttributeEntries entries) {
        if (resourceBytes > maxBytes) {
            return false;
        }
        FlatDictionaryBuilder values =
                new FlatDictionaryBuilder(
                        entries.strings(), entries.elements(), DistinctResources.MAX);
        int[] ofStored = new int[storedResources];
        for (int e = 0; e < entries.count(); e++) {
            int number = values.number(entries.types()[e], entries.values()[e]);
            if (number == FlatDictionaryBuilder.FULL) {
                return false;
            }
            ofStored[entries.owners()[e]] = number;
        }
        Optional<IntUnaryOperator> ofDistinct = resources.divide(ofStored);
        if (ofDistinct.isPresent()) {
            ByteStrings distinct = values.values();
            resourceAttributes.add(new ResourceAttribute(name, distinct, ofDistinct.get()));
            resourceBytes += distinct.offset(distinct.size()) + resources.count();
        }
        return ofDistinct.isPresent();
    }

    private void addResources() {
        for (int span = 0; span < numbers.length; span++) {
            numbers[order.rowOf(span)] = resources.numberOf(spanResource[span]);
        }
        add(FlatColumns.RESOURCE, pages(StoredPage.EMPTY));
        long[] chunks = chunksOfCodes(resources.count());
        for (ResourceAttribute attribute : resourceAttributes) {
            add(
                    attribute.name,
                    List.of(
                            StoredPage.of(
                                    FlatDictionary.encode(
                                            attribute.values, attribute.numbers, chunks))));
        }
    }

    private List<StoredPage> codedPages(ByteStrings values) {
        return pages(
                StoredPage.of(
                        FlatDictionary.encode(values, code -> code, chunksOfCodes(values.size()))));
    }

    private long[] chunksOfCodes(int codes) {
        long[] chunks = new long[codes];
        long bit = 1;
        int row = 0;
        for (int rows : order.chunkRows()) {
            for (int end = row + rows; row < end; row++) {
                // Test first: unconditional writes would form a dependency chain between rows.
                if ((chunks[(int) numbers[row]] & bit) == 0) {
                    chunks[(int) numbers[row]] |= bit;
                }
            }
            bit = Long.rotateLeft(bit, 1);
        }
        return chunks;
    }

    private List<StoredPage> pages(StoredPage dictionary) {
        List<StoredPage> pages = new ArrayList<>(List.of(dictionary));
        int row = 0;
        for (int rows : order.chunkRows()) {
            pages.add(StoredPage.of(BytePlanes.encode(numbers, row, row + rows)));
            row += rows;
        }
        return pages;
    }

    /** Adds a column, and drops the columns with the highest {@link #cost} until the table fits. */
    private void add(String name, List<StoredPage> pages) {
        columns.put(name, pages);
        bytes += bytesOf(name);
        trim(maxBytes);
    }

    private void trim(long limit) {
        while (bytes > limit) {
            String largest =
                    columns.keySet().stream()
                            .max(Comparator.comparingDouble(this::cost))
                            .orElseThrow();
            bytes -= bytesOf(largest);
            columns.put(largest, List.of());
        }
    }

    /** A column's size divided by the estimated fraction of queries that need it. */
    private double cost(String name) {
        boolean isAttribute =
                name.startsWith("span.")
                        || name.startsWith("resource.")
                        || FlatColumns.OF_PARENTS.contains(name);
        return bytesOf(name)
                / (REQUIRED.contains(name)
                        ? 1
                        : name.equals(FlatColumns.DURATION) ? 0.5 : isAttribute ? 0.01 : 0.05);
    }

    private long bytesOf(String name) {
        return columns.get(name).stream().mapToLong(StoredPage::length).sum();
    }

    /**
     * Writes at most {@code limit} bytes of pages, and returns their directory. Pages are ordered
     * so that one read fetches all dictionaries, or a small tier.
     */
    FlatDirectory write(IndexWriter out, long limit) throws IOException {
        addResources();
        trim(limit);
        Map<String, List<IndexPage>> written = new LinkedHashMap<>();
        writeUpTo(1, written, out);
        for (int end : order.tierEnds()) {
            writeUpTo(1 + end, written, out);
        }
        return new FlatDirectory(resources.count(), order.chunkRows(), written, isComplete);
    }

    private void writeUpTo(int count, Map<String, List<IndexPage>> written, IndexWriter out)
            throws IOException {
        for (Map.Entry<String, List<StoredPage>> column : columns.entrySet()) {
            List<IndexPage> pages =
                    written.computeIfAbsent(column.getKey(), _ -> new ArrayList<>());
            while (pages.size() < Math.min(count, column.getValue().size())) {
                pages.add(out.append(column.getValue().get(pages.size())));
            }
        }
    }
}
