package io.tempo.querier;

import io.tempo.core.block.BlockReader;
import io.tempo.core.columns.Bounds;
import io.tempo.core.columns.TableWithoutLogs;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.index.copies.TraceCopyFile;
import io.tempo.core.index.flat.FlatScan;
import io.tempo.core.index.search.IndexPredicate;
import io.tempo.core.index.search.Stripes;
import io.tempo.core.memory.MemoryCategory;
import io.tempo.core.model.HashRange;
import io.tempo.core.model.TraceIds;
import io.tempo.core.parquet.ParquetFile;
import io.tempo.core.parquet.ReadThrottle;
import io.tempo.core.recent.BlockPart;
import io.tempo.core.recent.LivePart;
import io.tempo.core.recent.RecentPart;
import io.tempo.core.split.FragmentSource;
import io.tempo.core.split.SplitTraceBatches;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.traceql.engine.LiteralSearch;
import io.tempo.core.traceql.engine.SearchStats;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.SearchTask;
import io.tempo.querier.job.TableVisitor;
import io.tempo.querier.job.Task;
import io.tempo.querier.job.TraceSubset;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * Runs one scan job: evaluates its task on each of its tables in turn, such as the row groups of a
 * block. Not thread-safe.
 */
final class ScanJobRun {

    /**
     * The memory per in-memory span for its table and the query's columns, in addition to the span
     * itself.
     */
    private static final long LIVE_SPAN_BYTES = 100;

    /** The memory for the pages of a local block's index, which no shared cache holds. */
    private static final long LOCAL_INDEX_BYTES = 1 << 20;

    private final long began = System.nanoTime();
    private final Task.OfTables<?> task;
    private final TraceSubset subset;
    private final FragmentPrefilter partTests;
    private final Optional<LiteralSearch> literal;
    private final ScanPlanner planner;
    private final TableVisitor<?> visitor;
    private final JobResources job;
    private final ScanScheduler scheduler;
    private final SearchStats stats = new SearchStats();
    private final ReadErrors unreadable = new ReadErrors();
    private final Map<String, Integer> steps = new HashMap<>();
    private int tables;

    /** The traces that the visitor leaves out. */
    private TraceIds skipped;

    /** The bounds for {@link JobResult#starts}. */
    private Optional<Bounds> starts = Optional.empty();

    private ScanJobRun(
            Task.OfTables<?> task, TraceSubset subset, JobResources job, ScanScheduler scheduler) {
        this.task = task;
        this.subset = subset;
        this.partTests = new FragmentPrefilter(task, subset);
        this.literal = LiteralSearch.of(task.fragmentFilters());
        this.planner = new ScanPlanner(task, task.flatQuery(), job, partTests, stats);
        this.skipped = subset.without();
        this.visitor = task.begin(job, () -> skipped);
        this.job = job;
        this.scheduler = scheduler;
    }

    /**
     * Runs a scan job, and returns its result.
     *
     * @param visits passes the job's sources to the run
     */
    static JobResult of(
            Task.OfTables<?> task,
            TraceSubset subset,
            JobResources job,
            ScanScheduler scheduler,
            Consumer<ScanJobRun> visits) {
        ScanJobRun run = new ScanJobRun(task, subset, job, scheduler);
        visits.accept(run);
        return run.result();
    }

    /** Opens a table whose reads go through a throttle; null if it would have no traces. */
    @FunctionalInterface
    interface Opener {
        TraceTable open(ReadThrottle gate) throws IOException;
    }

    /** Opens traces that no index has narrowed, so few of them are likely to match. */
    private record FullScan(Opener rows) implements Opener {
        @Override
        public TraceTable open(ReadThrottle gate) throws IOException {
            return rows.open(gate);
        }
    }

    void visit(RecentPart part) {
        long latest =
                part instanceof BlockPart block ? block.meta().startsByNanos() : part.endNanos();
        if (visitor.isPast(latest)) {
            return;
        }
        RecentPart now = part.readable();
        TraceIds before = skipped;
        if (part instanceof LivePart live) {
            live.evictedTraces().ifPresent(had -> skipped = before.union(arrivedSince(live, had)));
        }
        switch (now) {
            case LivePart live ->
                    scanOrDivide(
                            _ -> live.tableUntil(task.endNanos()).orElse(null),
                            LIVE_SPAN_BYTES * live.spanCount(),
                            false);
            case BlockPart block -> visit(new JobScope.LocalBlock(block, 0, block.rowGroupCount()));
        }
        skipped = before;
    }

    /**
     * Returns the traces that arrived after an eviction. Their other fragments have not been looked
     * for, so they must not be evaluated.
     */
    private TraceIds arrivedSince(LivePart evicted, TraceIds had) {
        try {
            job.begin(MemoryCategory.SCAN, LIVE_SPAN_BYTES * evicted.spanCount());
            return FragmentSource.of(evicted).ids(0).filter(id -> !had.contains(id));
        } catch (IOException | UncheckedIOException e) {
            unreadable.add(e);
            return TraceIds.NONE;
        } finally {
            job.end();
        }
    }

    void visit(JobScope.LocalBlock local) {
        BlockIndexReader index = BlockIndexReader.ofLocal(local.part());
        IndexPredicate condition = task.condition();
        try {
            job.begin(MemoryCategory.SCAN, LOCAL_INDEX_BYTES);
            BlockReader block = local.part().reader();
            for (int g = local.fromRowGroup(); g < local.toRowGroup(); g++) {
                Optional<Stripes> stripes =
                        task.usesIndex()
                                ? index.matching(g, task.window(), condition)
                                : Optional.of(Stripes.ALL);
                if (stripes.isEmpty()) {
                    steps.merge("excluded by the index", 1, Integer::sum);
                    count(block.table(g));
                } else {
                    visit(
                            block,
                            g,
                            task instanceof SearchTask ? stripes.get() : Stripes.ALL,
                            index);
                }
            }
        } catch (IOException e) {
            unreadable.add(e);
        } finally {
            job.end();
        }
    }

    void visit(BlockStore store, JobScope.StoredBlock stored, BlockIndexReader index) {
        if (visitor.isPast(stored.meta().startsByNanos())) {
            return;
        }
        try {
            BlockReader block = store.open(stored.meta());
            // The metadata may claim more row groups than the file has.
            int rowGroups = Math.min(stored.toRowGroup(), block.rowGroupCount());
            for (int g = stored.fromRowGroup(); g < rowGroups; g++) {
                visit(block, g, stored.stripes(), index);
            }
        } catch (IOException e) {
            unreadable.add(e);
        }
    }

    private void visit(BlockReader block, int rowGroup, Stripes stripes, BlockIndexReader index) {
        if (!visitor.isDone()) {
            plan(block, rowGroup, stripes, index).ifPresent(this::scan);
        }
    }

    /**
     * Plans how to read a row group, and reads the flat table if the plan says so. Returns what is
     * left to scan.
     */
    private Optional<Opener> plan(
            BlockReader block, int rowGroup, Stripes stripes, BlockIndexReader index) {
        TraceTable table = block.table(rowGroup, job);
        try {
            job.begin(MemoryCategory.FETCH, 0);
            ScanPlanner.Plan plan = planner.plan(block, index, rowGroup, stripes, table, visitor);
            steps.merge(plan.step(), 1, Integer::sum);
            switch (plan) {
                case ScanPlanner.Striped(Stripes few, _) -> {
                    return Optional.of(gate -> table(block, rowGroup, few, gate));
                }
                case ScanPlanner.Flat(FlatScan scan, _) -> {
                    scan.readAhead(task.startNanos(), task.endNanos());
                    job.begin(MemoryCategory.SCAN, scan.memoryBytes());
                    visitor.visit(scan, block.meta());
                    stats.add(table.traceCount(), scan.spans(), scan.bytesRead());
                    count(table);
                }
                case ScanPlanner.Few(BitSet traces, _) when traces.isEmpty() -> count(table);
                case ScanPlanner.Few(BitSet traces, _) -> {
                    int[] rows = traces.stream().toArray();
                    return Optional.of(gate -> block.table(rowGroup, gate).select(rows));
                }
                case ScanPlanner.Copied(TraceCopyFile copyFile, BitSet traces, _) -> {
                    int[] rows = traces.stream().toArray();
                    return Optional.of(gate -> table(block, index, copyFile, rows, gate));
                }
                case ScanPlanner.Scan _ -> {
                    return Optional.of(
                            new FullScan(gate -> table(block, rowGroup, Stripes.ALL, gate)));
                }
            }
        } catch (UncheckedIOException e) {
            unreadable.add(e);
        } finally {
            stats.add(0, 0, table.bytesRead());
            job.end();
        }
        return Optional.empty();
    }

    /** Opens the job's traces in some stripes of a row group; null if there are none. */
    private static TraceTable table(
            BlockReader block, int rowGroup, Stripes stripes, ReadThrottle gate) {
        int from = stripes.fromRow(block.rows(rowGroup));
        int to = stripes.toRow(block.rows(rowGroup));
        return from == to ? null : block.table(rowGroup, from, to, gate);
    }

    /** Some rows of a row group from its copy file, or from the block if that cannot be read. */
    private static TraceTable table(
            BlockReader block,
            BlockIndexReader index,
            TraceCopyFile copyFile,
            int[] rows,
            ReadThrottle gate) {
        List<ParquetFile> copy = index.fetch(List.of(copyFile), gate);
        return copy.isEmpty()
                ? block.table(copyFile.rowGroup(), gate).select(rows)
                : block.table(copy.getFirst(), gate)
                        .select(Arrays.stream(rows).map(copyFile::positionOf).toArray());
    }

    /**
     * Scans some of a live-store's parts, and joins the traces that are split among all of them.
     */
    void visitWhole(List<RecentPart> wanted, List<RecentPart> all) {
        List<FragmentSource> places = all.stream().map(FragmentSource::of).toList();
        List<TraceIds> byPart =
                new FragmentJobRun(job, unreadable)
                        .split(places, all.size(), HashRange.ALL, Long.MAX_VALUE);
        TraceIds split = TraceIds.union(byPart).filter(id -> !subset.without().contains(id));
        skipped = subset.without().union(split);
        wanted.forEach(this::visit);
        skipped = TraceIds.NONE;

        join(
                SplitTraceBatches.shares(
                        places, byPart.stream().map(own -> own.filter(split::contains)).toList()));
    }

    /** Scans the fragments that one block has of some traces. */
    void visit(SplitTraceBatches.Share share) {
        try {
            Deque<TraceTable> unread =
                    new ArrayDeque<>(share.source().fragments(share.traces(), job).orElseThrow());
            job.keepFetched();
            while (!unread.isEmpty()) {
                TraceTable table = unread.remove();
                scan(_ -> table);
            }
        } catch (IOException e) {
            unreadable.add(e);
        }
    }

    /** Joins split traces, and scans each as a whole. */
    void join(List<SplitTraceBatches.Share> shares) {
        try {
            new SplitTraceBatches(shares, SplitTraceBatches.MAX_BYTES, job::isCancelled)
                    .forEach(new JoinedScan(task, visitor, job, shares, stats, unreadable));
        } catch (IOException e) {
            unreadable.add(e);
        } finally {
            job.end();
        }
    }

    /**
     * Scans a table, if it can still change the answer. Memory for its decoded columns is reserved
     * only when their bytes have arrived.
     *
     * @throws CancellationException if the job was cancelled
     */
    void scan(Opener opener) {
        scanOrDivide(opener, 0, true).forEach(part -> scanOrDivide(part, 0, false));
    }

    private static List<Opener> divided(Opener whole, int parts) {
        return IntStream.range(0, parts)
                .<Opener>mapToObj(part -> gate -> part(whole.open(gate), part, parts))
                .map(part -> whole instanceof FullScan ? new FullScan(part) : part)
                .toList();
    }

    private static TraceTable part(TraceTable table, int part, int parts) {
        long traces = table.traceCount();
        return table.part((int) (traces * part / parts), (int) (traces * (part + 1) / parts));
    }

    /**
     * Scans a table, or returns the parts to scan instead if it is too large.
     *
     * @param openBytes heap that opening the table takes
     */
    private List<Opener> scanOrDivide(Opener opener, long openBytes, boolean mayDivide) {
        if (visitor.isDone()) {
            return List.of();
        }
        try {
            job.begin(openBytes > 0 ? MemoryCategory.SCAN : MemoryCategory.FETCH, openBytes);
            TraceTable table = opener.open(job);
            if (table == null) {
                return List.of();
            }
            Optional<int[]> few = candidates(table).map(traces -> traces.stream().toArray());
            if (few.isPresent() && few.get().length == 0) {
                stats.add(table.traceCount(), 0, table.bytesRead());
                count(table);
                return List.of();
            }
            table = few.isPresent() ? table.select(few.get()) : table;
            long bytes = TableWithoutLogs.of(table).memoryBytes(visitor.needsAttributes());
            int parts =
                    Math.min(scheduler.parts(bytes, visitor.dependsOnParts()), table.traceCount());
            if (mayDivide && parts > 1) {
                Opener narrowed = gate -> opener.open(gate).select(few.orElseThrow());
                return divided(few.isEmpty() ? opener : narrowed, parts);
            }
            boolean isSelected = few.isPresent() || !(opener instanceof FullScan);
            if (!table.isRemote() || visitor.readAhead(table, isSelected)) {
                job.begin(MemoryCategory.SCAN, openBytes + bytes);
            }
            if (!subset.without().isEmpty() && visitor.mayGainFrom(table)) {
                partTests.addFilters(table);
            }
            visitor.visit(table, stats);
            count(table);
        } catch (IOException | UncheckedIOException e) {
            unreadable.add(e);
        } finally {
            job.end();
        }
        return List.of();
    }

    /** Returns the {@link LiteralSearch#candidates}, unless the table's statistics exclude it. */
    private Optional<BitSet> candidates(TraceTable table) {
        Optional<BitSet> few =
                literal.filter(_ -> visitor.mayGainFrom(table))
                        .flatMap(search -> search.candidates(table));
        few.ifPresent(passing -> partTests.addLiteral(table, passing));
        return few;
    }

    private void count(TraceTable table) {
        Optional<Bounds> own = starts(table);
        starts = tables == 0 ? own : starts.flatMap(known -> own.map(known::union));
        tables++;
    }

    private static Optional<Bounds> starts(TraceTable table) {
        // A trace whose duration has wrapped around may miss a window in which it starts.
        return table.bounds(NumberField.TRACE_DURATION)
                .flatMap(_ -> table.bounds(NumberField.TRACE_START))
                .flatMap(traces -> table.bounds(NumberField.SPAN_START).map(traces::union));
    }

    /** Returns the job's read errors. */
    ReadErrors unreadable() {
        return unreadable;
    }

    private JobResult result() {
        return new JobResult(
                partTests.addTo(visitor.answer()),
                unreadable.work(stats, tables, began).plusSteps(steps),
                starts);
    }
}
