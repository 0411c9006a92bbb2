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
import io.tempo.core.traceql.metrics.FlatTableCompare;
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

/**
 * Scans a row group's flat table, and returns the rows that may match a query in batches. Not
 * thread-safe.
 */
public final class FlatScan {

    private static final int BATCH_ROWS = 1 << 17;

    /** Estimated heap bytes per row and column. */
    private static final int CELL_BYTES = 16;

    /** Up to this size, all chunks are fetched with the dictionaries, which saves a round trip. */
    private static final int SMALL_BYTES = 256 << 10;

    /**
     * The smallest row group on which {@code compare()} uses the flat table. On smaller ones it
     * scans the block, which avoids sampling.
     */
    private static final int LEAST_COMPARED_SPANS = 100_000;

    /** The columns that locate a span in the block. Filters never test them. */
    private static final Set<String> POSITIONS = Set.of(FlatColumns.TRACE, FlatColumns.POSITION);

    /**
     * Matches are counted only if the pages hold this many rows per byte, so that counting is much
     * cheaper than a scan.
     */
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
                    .filter(name ->
                            !Set.of(FlatColumns.DURATION, FlatColumns.POSITION).contains(name))
                    .filter(name -> !FlatColumns.OF_PARENTS.contains(name))
                    .forEach(names::add);
        }
        if (!substitutes.isEmpty()) {
            names.add(FlatColumns.POSITION);
        }
        // The start column's first page is not a dictionary, and filters do not need it.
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
     * Opens a scan: fetches the query's dictionaries, and verifies their checksums.
     *
     * @param file the block's own index, not a day file
     * @param stored all traces of row group {@code number}
     * @return empty if the flat table cannot answer the query, so that the row group must be
     *     scanned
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
        FlatDirectory directory =
                gate.read(
                        0,
                        () ->
                                file.decoded(
                                        FlatTablePart.directories(file),
                                        number,
                                        FlatDirectory.class,
                                        page -> FlatDirectory.decode(page, file.size())));
        if (query.comparesAttributes()
                && directory.chunkRows().stream().mapToLong(rows -> rows).sum()
                        < LEAST_COMPARED_SPANS) {
            return Optional.empty();
        }
        // These weights may be recorded only on the root span, so they need whole traces.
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
                        .allMatch(name ->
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

    /**
     * Whether whole traces are needed: the operation of a span named only {@code GET} may depend on
     * its descendants.
     */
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
     * Fetches the chunk pages. Call it before {@link #forEach} or {@link #traces}. Throws like
     * {@link #open}.
     */
    public void fetch() throws IOException {
        pages.fetch(pagesOf(filter.chunks()));
    }

    /**
     * The query's attributes that are read from the block, because the flat table omits them, as it
     * does for high cardinality.
     */
    public List<TableColumn> substitutes() {
        return substitutes;
    }

    /** Estimates from the dictionaries how many rows pass the filter. */
    public double expectedRows() {
        return spans() * filter.share();
    }

    /**
     * Whether at most {@code maxRows} rows pass the filter. The estimate is too high for a rare
     * value of a low-cardinality column, so the rows are counted if that is cheap. Throws like
     * {@link #open}.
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

    /** Returns the row group's traces that match the query. Throws like {@link #forEach}. */
    public BitSet traces(MatchingTraces query) {
        BitSet found = new BitSet();
        forEachBatch(batch -> {
            int[] traces = batch.traceRows();
            query.find(batch).stream().forEach(row -> found.set(traces[row]));
        });
        return found;
    }

    /** Returns the query's dictionary pages, and its pages for the chunks in a bit mask. */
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
     * {@linkplain TraceTable#readAhead Prefetches} the block columns that the scan needs, for a
     * time range in Unix nanoseconds.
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

    /** The number of rows in the chunks that may match. */
    public long spans() {
        return chunks(filter.chunks()).mapToLong(pages::rows).sum();
    }

    /** The bytes read from the index so far. */
    public long bytesRead() {
        return pages.bytesRead();
    }

    /** The estimated heap bytes of one batch. */
    public long memoryBytes() {
        return (long) Long.BYTES * rowGroup.traceCount()
                + Math.min(spans(), BATCH_ROWS) * CELL_BYTES * (2 + query.names().size());
    }

    /**
     * Passes each batch to the visitor. Batches are {@linkplain TraceTable#isFlat flat}, and span
     * start times are rounded up to whole seconds.
     *
     * @throws java.io.UncheckedIOException if a page is malformed, or the block cannot be read
     */
    public void forEach(Consumer<TraceTable> visitor) {
        forEachBatch(visitor::accept);
    }

    /**
     * Starts a {@code compare()} by counting the flat table's fields. Throws like {@link #forEach}.
     */
    public FlatTableCompare compare(
            MetricsPlan plan, TraceIds skipped, PartialSeries result, BooleanSupplier cancelled) {
        FlatTableCompare comparison =
                new FlatTableCompare(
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
