package io.tempo.querier.facts.run;

import io.tempo.core.block.BlockReader;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.counts.CountTable;
import io.tempo.core.facts.FactSums;
import io.tempo.core.facts.FactsPart;
import io.tempo.core.facts.RouteCounter;
import io.tempo.core.facts.RouteSeries;
import io.tempo.core.facts.RouteSeriesAccumulator;
import io.tempo.core.facts.RowGroupFacts;
import io.tempo.core.facts.SelectedSpanFacts;
import io.tempo.core.facts.SpanFacts;
import io.tempo.core.facts.StoredFacts;
import io.tempo.core.facts.TableFacts;
import io.tempo.core.facts.TraceFacts;
import io.tempo.core.index.file.IndexFile;
import io.tempo.core.memory.MemoryCategory;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.recent.SegmentSlice;
import io.tempo.core.tasks.SingleFlight;
import io.tempo.querier.BlockIndexReader;
import io.tempo.querier.JobResources;
import io.tempo.querier.MatchingRowFinder;
import io.tempo.querier.facts.scan.FactSource;

import java.io.IOException;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;

/**
 * Gives a job the facts of one row group. It reads them from the block's index, or builds them from
 * the spans if the block has no index. The facts, and the rows that each filter matches, are kept
 * in the block's column cache.
 */
final class BlockFacts implements FactSource {
    /** A page of facts takes about this many times its stored bytes in memory. */
    private static final int EXPANSION = 3;

    private final BlockReader block;
    private final int rowGroup;
    private final BlockIndexReader index;
    private final FactRun.Context context;
    private final JobResources job;
    private final long firstRow;
    private RowGroupFacts rows;
    private TraceFacts storedErrors;

    BlockFacts(BlockReader block, int rowGroup, BlockIndexReader index, FactRun.Context context) {
        this.block = block;
        this.rowGroup = rowGroup;
        this.index = index;
        this.context = context;
        this.job = context.job();
        this.firstRow = IntStream.range(0, rowGroup).mapToLong(block::rows).sum();
    }

    /** The index, if it has facts. */
    private Optional<IndexFile> indexed() {
        return index.read(job, 0, file -> Optional.of(file).filter(FactsPart::isIn));
    }

    /** Returns a value derived from the row group, which is computed once for all jobs. */
    private <T, E extends Exception> T cached(
            Object what, Class<T> type, SingleFlight.Work<T, E> compute, ToLongFunction<T> bytes)
            throws E {
        ColumnCache.Kind kind =
                type == CountTable.class || type == RouteSeries.class
                        ? ColumnCache.Kind.FACTS
                        : ColumnCache.Kind.TRACE_ROWS;
        return block.file().share(job).cached(kind, List.of(rowGroup, what), type, compute, bytes);
    }

    private RowGroupFacts rows() {
        if (rows == null) {
            rows = indexed().<RowGroupFacts>flatMap(this::stored).orElseGet(this::made);
            job.beforeDecode(rowBytes());
            context.stats().add(rows.traces().size(), 0, 0);
        }
        return rows;
    }

    /** Empty if the index is damaged. An index that was made again has its pages elsewhere. */
    private Optional<StoredFacts> stored(IndexFile file) {
        StoredFacts.Head head =
                cached(
                        List.of(StoredFacts.class, file.size()),
                        StoredFacts.Head.class,
                        () -> read(FactsPart.headBytes(file, rowGroup), FactsPart::head),
                        StoredFacts.Head::memoryBytes);
        return Optional.ofNullable(head)
                .map(known -> new StoredFacts(known, file, block.file().isRemote()));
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

    private TableFacts made() {
        return cached(
                TableFacts.class,
                TableFacts.class,
                () -> {
                    TraceTable table = block.table(rowGroup, job);
                    job.begin(MemoryCategory.SCAN, table.memoryBytes(false));
                    TableFacts made = TableFacts.of(table);
                    context.did("made rows: the block has no index with them");
                    context.stats().add(0, table.spanCount(), table.bytesRead());
                    releaseColumns();
                    return made;
                },
                TableFacts::memoryBytes);
    }

    private void releaseColumns() {
        job.end();
        job.begin(MemoryCategory.SCAN, rowBytes() + errorBytes());
    }

    private long rowBytes() {
        return rows == null ? 0 : rows.memoryBytes() + rows.traces().decodedBytes();
    }

    private long errorBytes() {
        return storedErrors == null ? 0 : storedErrors.memoryBytes() + storedErrors.decodedBytes();
    }

    @Override
    public TraceFacts traces() {
        return rows().traces();
    }

    @Override
    public TraceFacts withErrors() {
        if (storedErrors == null && indexed().isPresent()) {
            storedErrors =
                    cached(
                            TraceFacts.class,
                            TraceFacts.class,
                            () -> read(0, FactsPart::withErrors),
                            TraceFacts::memoryBytes);
            job.beforeDecode(errorBytes());
        }
        return storedErrors != null ? storedErrors : traces().withErrors();
    }

    @Override
    public void readSpans(
            BitSet traces, Set<SpanFacts.Page> pages, RowGroupFacts.SpanVisitor visitor)
            throws IOException {
        BitSet unread = (BitSet) traces.clone();
        RowGroupFacts.SpanVisitor noting =
                (trace, chunk, from, to) -> {
                    unread.clear(trace);
                    visitor.visit(trace, chunk, from, to);
                };
        if (rows() instanceof StoredFacts stored) {
            index.read(file -> {
                new SelectedSpanFacts(
                                stored, block.file().share(job), List.of(rowGroup, file.size()))
                        .read(traces, pages, noting);
                return Optional.of(stored);
            });
        }
        // The rows of a damaged index are made again, and have the same numbers.
        if (!unread.isEmpty()) {
            (rows instanceof TableFacts own ? own : made()).readSpans(unread, pages, job, visitor);
        }
    }

    /** The job has the whole block, so the sums of its index count with its first row group. */
    @Override
    public void addSums(CountTable countTable) {
        CountTable stored = null;
        if (indexed().isPresent()) {
            stored = new BlockFacts(block, 0, index, context).storedSums();
        }
        if (stored == null) {
            countTable.add(
                    cached(
                            FactSums.class,
                            CountTable.class,
                            () -> FactSums.of(made()),
                            CountTable::memoryBytes));
        } else if (rowGroup == 0) {
            countTable.add(stored);
        }
    }

    private CountTable storedSums() {
        return cached(
                CountTable.class,
                CountTable.class,
                () -> read(0, (file, _) -> FactsPart.sums(file)),
                CountTable::memoryBytes);
    }

    @Override
    public void addRoutes(RouteSeriesAccumulator routes) throws IOException {
        RouteSeries stored =
                indexed().isEmpty()
                        ? null
                        : new BlockFacts(block, 0, index, context).storedRoutes();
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
                () -> read(0, (file, _) -> FactsPart.routes(file)),
                RouteSeries::memoryBytes);
    }

    @Override
    public BitSet matching(String query) {
        return cached(
                query,
                BitSet.class,
                () -> {
                    BitSet found =
                            new MatchingRowFinder(
                                            query,
                                            job,
                                            context.scheduler(),
                                            context.stats(),
                                            context::did)
                                    .find(block, rowGroup, index);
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
    public Optional<SegmentSlice> unjudged() {
        return Optional.empty();
    }
}
