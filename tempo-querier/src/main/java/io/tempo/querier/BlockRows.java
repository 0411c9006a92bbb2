package io.tempo.querier;

import io.tempo.core.block.BlockReader;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.counts.CountTable;
import io.tempo.core.index.file.IndexFile;
import io.tempo.core.index.tracerows.RouteCounter;
import io.tempo.core.index.tracerows.RouteSeries;
import io.tempo.core.index.tracerows.RowGroupRows;
import io.tempo.core.index.tracerows.RowSums;
import io.tempo.core.index.tracerows.RowsPart;
import io.tempo.core.index.tracerows.SeriesList;
import io.tempo.core.index.tracerows.SpanRows;
import io.tempo.core.index.tracerows.StoredRows;
import io.tempo.core.index.tracerows.TableRows;
import io.tempo.core.index.tracerows.TraceRows;
import io.tempo.core.memory.Purpose;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.recent.LivePiece;
import io.tempo.querier.diagnosis.count.CountedRowGroup;

import java.io.IOException;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;

/**
 * The rows of a row group of a block: from its index, or else made from the block. They stay in the
 * cache of the block's columns, as do the traces that filters find.
 */
final class BlockRows implements CountedRowGroup {
    /** A page of rows takes about so many times its stored bytes in memory. */
    private static final int EXPANSION = 3;

    private final BlockReader block;
    private final int rowGroup;
    private final BlockIndexReader index;
    private final RowsRun.Context context;
    private final JobResources job;
    private final long firstRow;
    private RowGroupRows rows;

    BlockRows(BlockReader block, int rowGroup, BlockIndexReader index, RowsRun.Context context) {
        this.block = block;
        this.rowGroup = rowGroup;
        this.index = index;
        this.context = context;
        this.job = context.job();
        this.firstRow = IntStream.range(0, rowGroup).mapToLong(block::rows).sum();
    }

    /** The index, if it has rows. */
    private Optional<IndexFile> indexed() {
        return index.read(job, 0, file -> Optional.of(file).filter(RowsPart::isIn));
    }

    /** Something that follows from the row group; it is computed once for all jobs. */
    private <T, E extends Exception> T cached(
            Object what, Class<T> type, SharedWork.Work<T, E> compute, ToLongFunction<T> bytes)
            throws E {
        Object key = List.of(rowGroup, what);
        ColumnCache.Kind kind =
                type == CountTable.class || type == RouteSeries.class
                        ? ColumnCache.Kind.CENSUS
                        : ColumnCache.Kind.TRACE_ROWS;
        return SharedWork.inTurn(
                List.of(block.meta().identity(), key),
                job,
                () -> {
                    T value = block.file().kept(kind, key, type);
                    if (value == null && (value = compute.run()) != null) {
                        block.file().keep(kind, key, value, bytes.applyAsLong(value));
                    }
                    return value;
                });
    }

    private RowGroupRows rows() {
        if (rows == null) {
            rows = indexed().<RowGroupRows>flatMap(this::stored).orElseGet(this::made);
            job.beforeDecode(rows.memoryBytes());
            context.stats().add(rows.traces().size(), 0, 0);
        }
        return rows;
    }

    /** Empty if the index is damaged. An index that was made again has its pages elsewhere. */
    private Optional<StoredRows> stored(IndexFile file) {
        StoredRows.Head head =
                cached(
                        List.of(StoredRows.class, file.size()),
                        StoredRows.Head.class,
                        () -> read(RowsPart.headBytes(file, rowGroup), RowsPart::head),
                        StoredRows.Head::memoryBytes);
        return Optional.ofNullable(head)
                .map(known -> new StoredRows(known, file, block.file().isRemote()));
    }

    /** Reads one page of an index for a row group. */
    @FunctionalInterface
    private interface PageRead<T> {
        T from(IndexFile file, int rowGroup) throws IOException;
    }

    /** Null if the index cannot be read. */
    private <T> T read(long bytes, PageRead<T> page) {
        context.did("read rows from the index");
        context.stats().add(0, 0, bytes);
        return index.read(job, EXPANSION * bytes, file -> Optional.of(page.from(file, rowGroup)))
                .orElse(null);
    }

    private TableRows made() {
        return cached(
                TableRows.class,
                TableRows.class,
                () -> {
                    TraceTable table = block.table(rowGroup, job);
                    job.begin(Purpose.SCAN, table.memoryBytes(false));
                    TableRows made = TableRows.of(table);
                    context.did("made rows: the block has no index with them");
                    context.stats().add(0, table.spanCount(), table.bytesRead());
                    releaseColumns();
                    return made;
                },
                TableRows::memoryBytes);
    }

    private void releaseColumns() {
        job.end();
        job.begin(Purpose.SCAN, rows == null ? 0 : rows.memoryBytes());
    }

    @Override
    public TraceRows traces() {
        return rows().traces();
    }

    @Override
    public TraceRows withErrors() {
        TraceRows stored =
                indexed().isEmpty()
                        ? null
                        : cached(
                                TraceRows.class,
                                TraceRows.class,
                                () -> read(0, RowsPart::withErrors),
                                TraceRows::memoryBytes);
        return stored != null ? stored : traces().withErrors();
    }

    @Override
    public void readSpans(BitSet traces, Set<SpanRows.Page> pages, RowGroupRows.SpanVisitor visitor)
            throws IOException {
        BitSet unread = (BitSet) traces.clone();
        RowGroupRows.SpanVisitor noting =
                (trace, chunk, from, to) -> {
                    unread.clear(trace);
                    visitor.visit(trace, chunk, from, to);
                };
        if (rows() instanceof StoredRows stored) {
            index.read(
                    _ -> {
                        stored.readSpans(traces, pages, job, noting);
                        return Optional.of(stored);
                    });
        }
        // The rows of a damaged index are made again, and have the same numbers.
        if (!unread.isEmpty()) {
            (rows instanceof TableRows own ? own : made()).readSpans(unread, pages, job, visitor);
        }
    }

    /** The job has the whole block, so the sums of its index count with its first row group. */
    @Override
    public void addSums(CountTable countTable) {
        CountTable stored = null;
        if (indexed().isPresent()) {
            stored = new BlockRows(block, 0, index, context).storedSums();
        }
        if (stored == null) {
            countTable.add(
                    cached(
                            RowSums.class,
                            CountTable.class,
                            () -> RowSums.of(made()),
                            CountTable::memoryBytes));
        } else if (rowGroup == 0) {
            countTable.add(stored);
        }
    }

    private CountTable storedSums() {
        return cached(
                CountTable.class,
                CountTable.class,
                () -> read(0, (file, _) -> RowsPart.sums(file)),
                CountTable::memoryBytes);
    }

    @Override
    public void addRoutes(SeriesList routes) throws IOException {
        RouteSeries stored =
                indexed().isEmpty() ? null : new BlockRows(block, 0, index, context).storedRoutes();
        if (stored == null) {
            routes.add(
                    cached(
                            RouteCounter.class,
                            RouteSeries.class,
                            () -> RouteSeries.of(made()),
                            RouteSeries::memoryBytes));
        } else if (rowGroup == 0) {
            routes.add(stored);
        }
    }

    private RouteSeries storedRoutes() {
        return cached(
                RouteSeries.class,
                RouteSeries.class,
                () -> read(0, (file, _) -> RowsPart.routes(file)),
                RouteSeries::memoryBytes);
    }

    @Override
    public BitSet matching(String query) {
        return cached(
                query,
                BitSet.class,
                () -> {
                    BitSet found = new RowFinder(query, context).find(block, rowGroup, index);
                    releaseColumns();
                    return found;
                },
                found -> found.size() / Byte.SIZE + 2L * query.length());
    }

    @Override
    public TraceTable table(int[] wanted) {
        return block.table(rowGroup, job).select(wanted);
    }

    @Override
    public double positionOf(int row) {
        long all = IntStream.range(0, block.rowGroupCount()).mapToLong(block::rows).sum();
        return (firstRow + row + 0.5) / (double) Math.max(1, all);
    }

    @Override
    public long salt() {
        return context.salt();
    }

    @Override
    public Optional<LivePiece> unjudged() {
        return Optional.empty();
    }
}
