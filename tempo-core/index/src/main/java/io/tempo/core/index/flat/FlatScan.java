package io.tempo.core.index.flat;

import com.google.common.collect.Sets;

import io.tempo.core.columns.SpanWeights;
import io.tempo.core.columns.TableColumn;
import io.tempo.core.columns.TableWithoutLogs;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.index.file.IndexFile;
import io.tempo.core.index.file.IndexPage;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.TraceIds;
import io.tempo.core.model.ValueType;
import io.tempo.core.names.OperationNamer;
import io.tempo.core.parquet.ReadThrottle;
import io.tempo.core.search.MatchingTraces;
import io.tempo.core.traceql.engine.WindowOverlap;
import io.tempo.core.traceql.metrics.FlatComparison;
import io.tempo.core.traceql.metrics.MetricsPlan;
import io.tempo.core.traceql.metrics.PartialSeries;

import java.io.IOException;
import java.util.BitSet;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/** The rows of a row group's flat table that a query may need, in batches. Not thread-safe. */
public final class FlatScan {

    private static final int BATCH_ROWS = 1 << 17;

    /** Heap for a row in each column. */
    private static final int CELL_BYTES = 16;

    /** Up to this size, all chunks are read at once, which saves the wait for the dictionaries. */
    private static final int SMALL_BYTES = 256 << 10;

    /** A smaller row group is compared by a scan, which needs no sample. */
    private static final int LEAST_COMPARED_SPANS = 100_000;

    /** The columns that say where a span is, which no filter tests. */
    private static final Set<String> POSITIONS = Set.of(FlatColumns.TRACE, FlatColumns.POSITION);

    /** Pages that are compressed so well cost a small part of a scan. */
    private static final int COUNTED_ROWS_PER_BYTE = 4;

    private final FlatQuery query;
    private final TraceTable rowGroup;
    private final FlatDirectory directory;
    private final FlatPages pages;
    private final RowFilter.Bound filter;
    private final Set<String> names;
    private final List<TableColumn> substitutes;

    private FlatScan(FlatQuery query, TraceTable rowGroup, FlatDirectory directory, FlatPages pages)
            throws IOException {
        this.query = query;
        this.rowGroup = rowGroup;
        this.directory = directory;
        this.pages = pages;
        this.names = new HashSet<>(query.names());
        this.substitutes =
                names.stream()
                        .filter(name -> !directory.covers(name))
                        .flatMap(name -> query.substitute(name).stream())
                        .toList();
        if (query.comparesAttributes()) {
            directory.columns().keySet().stream()
                    .filter(
                            name ->
                                    !Set.of(FlatColumns.DURATION, FlatColumns.POSITION)
                                            .contains(name))
                    .filter(name -> !FlatColumns.OF_PARENTS.contains(name))
                    .forEach(names::add);
        }
        if (!substitutes.isEmpty()) {
            names.add(FlatColumns.POSITION);
        }
        // The first page of the starts is no dictionary, and no filter needs it.
        List<IndexPage> dictionaries =
                pagesOf(Sets.difference(names, Set.of(FlatColumns.START)), 0);
        pages.takeCached(dictionaries);
        if (!pages.reads(dictionaries).isEmpty()) {
            List<IndexPage> all = pagesOf(-1);
            pages.fetch(FlatPages.bytes(pages.reads(all)) <= SMALL_BYTES ? all : pagesOf(0));
            pages.cache(dictionaries);
        }
        this.filter = query.filter().bind(pages);
    }

    /**
     * Fetches the dictionaries that a query needs of the index, and verifies their checksums.
     *
     * @param file the index of the block alone
     * @param stored all traces of the row group with that {@code number}
     * @return empty if the table lacks something, so that the row group has to be scanned
     * @throws IOException if the index is missing or damaged
     */
    public static Optional<FlatScan> open(
            FlatQuery query, IndexFile file, int number, TraceTable stored, ReadThrottle gate)
            throws IOException {
        boolean omitsRecords = FlatTablePart.omitsRecords(file);
        TraceTable rowGroup = omitsRecords ? TableWithoutLogs.of(stored) : stored;
        if (!FlatTablePart.isIn(file)
                || !query.fits(rowGroup)
                || (omitsRecords && query.seesRecords() && stored.mayHaveLogRecords())) {
            return Optional.empty();
        }
        FlatDirectory directory;
        gate.beforeRead(0);
        try {
            directory =
                    file.decoded(
                            FlatTablePart.directories(file),
                            number,
                            FlatDirectory.class,
                            page -> FlatDirectory.decode(page, file.size()));
        } finally {
            gate.afterRead();
        }
        if (query.comparesAttributes()
                && directory.chunkRows().stream().mapToLong(rows -> rows).sum()
                        < LEAST_COMPARED_SPANS) {
            return Optional.empty();
        }
        // The root of a trace may be the only span that has its weight.
        BiPredicate<AttributeScope, String> mayHave =
                (scope, key) -> {
                    String name = FlatColumns.name(scope, key).orElseThrow();
                    return directory.covers(name)
                            ? directory.has(name)
                            : stored.mayHave(scope, key);
                };
        if (query.extrapolates()
                && (mayHave.test(AttributeScope.SPAN, SpanWeights.SAMPLER_TYPE)
                        || mayHave.test(AttributeScope.SPAN, SpanWeights.SAMPLE_RATE)
                        || mayHave.test(AttributeScope.RESOURCE, SpanWeights.SAMPLE_RATE))) {
            return Optional.empty();
        }
        return query.names().stream()
                        .allMatch(
                                name ->
                                        directory.covers(name)
                                                || (directory.has(FlatColumns.POSITION)
                                                        && query.substitute(name).isPresent()))
                ? Optional.of(
                                new FlatScan(
                                        query,
                                        rowGroup,
                                        directory,
                                        new FlatPages(file, directory, gate)))
                        .filter(scan -> !scan.needsTraces())
                : Optional.empty();
    }

    /** The operation of a span that is named like {@code GET} may depend on the spans below it. */
    private boolean needsTraces() {
        if (!query.namesOperations()) {
            return false;
        }
        TraceTable.AttributeColumn sent =
                pages.dictionary(FlatColumns.INTRINSICS.get(TraceTable.StringField.SPAN_NAME))
                        .values();
        return IntStream.range(0, sent.types().length)
                .filter(code -> sent.types()[code] == ValueType.STRING)
                .mapToObj(code -> sent.strings().text((int) sent.values()[code]))
                .anyMatch(OperationNamer::isOnlyMethod);
    }

    /**
     * Fetches the other pages, before {@link #forEach} or {@link #traces}; throws as {@link #open}.
     */
    public void fetch() throws IOException {
        pages.fetch(pagesOf(filter.chunks()));
    }

    /** The attributes of the query that have too many values for the table. The block has them. */
    public List<TableColumn> substitutes() {
        return substitutes;
    }

    /** A guess from the dictionaries at how many rows pass the filter. */
    public double expectedRows() {
        return spans() * filter.share();
    }

    /**
     * Whether at most so many rows pass the filter. The guess overrates a rare value among few, so
     * the rows are counted if that takes little reading. Throws as {@link #open}.
     */
    public boolean passesAtMost(double maxRows) throws IOException {
        if (expectedRows() <= maxRows) {
            return true;
        }
        List<IndexPage> tested = pagesOf(Sets.difference(names, POSITIONS), filter.chunks());
        if (FlatPages.bytes(pages.reads(tested)) > spans() / COUNTED_ROWS_PER_BYTE) {
            return false;
        }
        pages.fetch(tested);
        long rows = 0;
        for (int chunk : chunks(filter.chunks()).toArray()) {
            rows += filter.rows().apply(chunk).cardinality();
            if (rows > maxRows) {
                return false;
            }
        }
        return true;
    }

    /** The traces of the row group that have a span which may pass the filter. */
    public BitSet traces() {
        BitSet found = new BitSet();
        for (int chunk : chunks(filter.chunks()).toArray()) {
            BitSet rows = filter.rows().apply(chunk);
            if (!rows.isEmpty()) {
                int[] traces = pages.traces(chunk);
                rows.stream().forEach(row -> found.set(traces[row]));
            }
        }
        return found;
    }

    /** The traces of the row group that the query finds; throws as {@link #forEach}. */
    public BitSet traces(MatchingTraces query) {
        BitSet found = new BitSet();
        forEachBatch(
                batch -> {
                    int[] traces = batch.traceRows();
                    query.find(batch).stream().forEach(row -> found.set(traces[row]));
                });
        return found;
    }

    /** The query's dictionaries, and its pages of some chunks. */
    private List<IndexPage> pagesOf(long chunks) {
        return pagesOf(names, chunks);
    }

    private List<IndexPage> pagesOf(Set<String> columns, long chunks) {
        Set<IndexPage> needed = new HashSet<>();
        for (String name : columns) {
            directory.dictionary(name).ifPresent(needed::add);
            chunks(chunks).forEach(chunk -> directory.numbers(name, chunk).ifPresent(needed::add));
        }
        return List.copyOf(needed);
    }

    private IntStream chunks(long bits) {
        return IntStream.range(0, directory.chunkRows().size())
                .filter(chunk -> (bits >>> (chunk % Long.SIZE) & 1) == 1);
    }

    /**
     * {@linkplain TraceTable#readAhead Reads ahead} the block's columns of traces, for a window in
     * unix nanoseconds.
     */
    public void readAhead(long startNanos, long endNanos) {
        Set<TableColumn> columns = new HashSet<>(query.traceColumns());
        if (WindowOverlap.of(rowGroup, startNanos, endNanos) == WindowOverlap.UNKNOWN) {
            Collections.addAll(
                    columns,
                    TraceTable.NumberField.TRACE_START,
                    TraceTable.NumberField.TRACE_DURATION);
        }
        if (!substitutes.isEmpty()) {
            columns.add(TableColumn.Derived.STRUCTURE);
            columns.addAll(substitutes);
        }
        if (spans() > 0) {
            rowGroup.readAhead(columns);
        }
    }

    /** The rows of the chunks that it looks at. */
    public long spans() {
        return chunks(filter.chunks()).mapToLong(pages::rows).sum();
    }

    /** Bytes read of the index so far. */
    public long bytesRead() {
        return pages.bytesRead();
    }

    /** Heap bytes of a batch, about. */
    public long memoryBytes() {
        return (long) Long.BYTES * rowGroup.traceCount()
                + Math.min(spans(), BATCH_ROWS) * CELL_BYTES * (2 + query.names().size());
    }

    /**
     * Passes on the batches. They are {@linkplain TraceTable#isFlat flat}, and starts of spans are
     * rounded up to whole seconds.
     *
     * @throws java.io.UncheckedIOException if a page is malformed, or the block cannot be read
     */
    public void forEach(Consumer<TraceTable> visitor) {
        forEachBatch(visitor::accept);
    }

    /** Begins {@code compare} with the fields of the table; throws as {@link #forEach}. */
    public FlatComparison compare(
            MetricsPlan plan, TraceIds skipped, PartialSeries result, BooleanSupplier cancelled) {
        FlatComparison comparison =
                new FlatComparison(
                        plan,
                        rowGroup,
                        column ->
                                FlatColumns.OF_TRACES.contains(column)
                                        || FlatColumns.name(column)
                                                .filter(directory::has)
                                                .isPresent(),
                        result,
                        cancelled);
        forEachBatch(batch -> comparison.addFlat(batch, batch.traceRows(), skipped));
        return comparison;
    }

    private void forEachBatch(Consumer<FlatBatch> visitor) {
        Map<Integer, int[]> batch = new LinkedHashMap<>();
        int count = 0;
        for (int chunk : chunks(filter.chunks()).toArray()) {
            int[] rows = list(filter.rows().apply(chunk));
            if (count + rows.length > BATCH_ROWS) {
                visitor.accept(new FlatBatch(pages, rowGroup, batch));
                batch = new LinkedHashMap<>();
                count = 0;
            }
            if (rows.length > 0) {
                batch.put(chunk, rows);
                count += rows.length;
            }
        }
        if (count > 0) {
            visitor.accept(new FlatBatch(pages, rowGroup, batch));
        }
    }

    private static int[] list(BitSet rows) {
        int[] listed = new int[rows.cardinality()];
        long[] words = rows.toLongArray();
        for (int word = 0, count = 0; word < words.length; word++) {
            for (long bits = words[word]; bits != 0; bits &= bits - 1) {
                listed[count++] = word * Long.SIZE + Long.numberOfTrailingZeros(bits);
            }
        }
        return listed;
    }
}
