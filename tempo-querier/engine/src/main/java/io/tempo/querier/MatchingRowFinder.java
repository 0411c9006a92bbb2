package io.tempo.querier;

import io.tempo.core.block.BlockReader;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.index.flat.FlatQuery;
import io.tempo.core.index.flat.FlatScan;
import io.tempo.core.index.search.IndexSearch;
import io.tempo.core.index.search.Stripes;
import io.tempo.core.memory.MemoryCategory;
import io.tempo.core.model.TraceIds;
import io.tempo.core.search.MatchingTraces;
import io.tempo.core.traceql.FieldExpression;
import io.tempo.core.traceql.Pipeline;
import io.tempo.core.traceql.Query;
import io.tempo.core.traceql.SpansetExpression.SpansetFilter;
import io.tempo.core.traceql.Stage;
import io.tempo.core.traceql.TraceQl;
import io.tempo.core.traceql.engine.LiteralSearch;
import io.tempo.core.traceql.engine.QueryPlan;
import io.tempo.core.traceql.engine.SearchStats;
import io.tempo.querier.job.SearchTask;
import io.tempo.querier.job.TraceSubset;

import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Finds the rows of a row group whose traces match a TraceQL filter, ignoring the query's time
 * range. It executes the plan of a {@link ScanPlanner}, as {@link ScanJobRun} does. Not
 * thread-safe.
 */
public final class MatchingRowFinder {
    private final SearchTask search;
    private final Query query;
    private final MatchingTraces filter;
    private final ScanScheduler scheduler;
    private final SearchStats stats;
    private final Consumer<String> steps;
    private final JobResources job;

    /**
     * Creates a finder for a filter; {@code steps} receives the name of each plan that it executes.
     */
    public MatchingRowFinder(
            String text,
            JobResources job,
            ScanScheduler scheduler,
            SearchStats stats,
            Consumer<String> steps) {
        this.search =
                new SearchTask(
                        new SearchTask.Question.TraceQlQuery(text),
                        new SearchTask.Limits(0, Long.MAX_VALUE, 1, 1, Long.MAX_VALUE));
        this.query = TraceQl.parseAndValidate(text);
        this.filter = MatchingTraces.of(query);
        this.job = job;
        this.scheduler = scheduler;
        this.stats = stats;
        this.steps = steps;
    }

    /**
     * The rows that match.
     *
     * @throws UncheckedIOException if the block cannot be read
     */
    public BitSet find(BlockReader block, int rowGroup, BlockIndexReader index) {
        job.beforeRead(0);
        Optional<Stripes> stripes =
                index.matching(rowGroup, IndexSearch.Window.NONE, search.condition());
        job.afterRead();
        TraceTable table = block.table(rowGroup, job);
        if (stripes.isEmpty()) {
            steps.accept("excluded by the index");
            return new BitSet();
        }
        if (search.usesIndex()
                && query.body() instanceof Pipeline(List<Stage> stages, _)
                && stages.size() == 1
                && stages.getFirst() instanceof SpansetFilter(FieldExpression condition, _)) {
            Optional<BitSet> listed = index.listed(condition, rowGroup, table, job);
            if (listed.isPresent()) {
                steps.accept("answered from a value list");
                return listed.get();
            }
        }
        ScanPlanner planner =
                new ScanPlanner(
                        search,
                        FlatQuery.of(QueryPlan.of(query)),
                        job,
                        new FragmentPrefilter(search, TraceSubset.ALL),
                        stats);
        ScanPlanner.Plan plan =
                planner.plan(
                        block,
                        index,
                        rowGroup,
                        stripes.get(),
                        table,
                        search.begin(job, () -> TraceIds.NONE));
        steps.accept(plan.step());
        return switch (plan) {
            case ScanPlanner.Striped(Stripes few, _) -> test(table, rowsOf(few, table));
            case ScanPlanner.Flat(FlatScan scan, _) -> test(scan);
            case ScanPlanner.Few(BitSet traces, _) -> test(table, traces);
            case ScanPlanner.Copied(_, BitSet traces, _) -> test(table, traces);
            case ScanPlanner.Scan _ ->
                    test(
                            table,
                            LiteralSearch.of(search.fragmentFilters())
                                    .flatMap(text -> text.candidates(table))
                                    .orElseGet(() -> rowsOf(stripes.get(), table)));
        };
    }

    private static BitSet rowsOf(Stripes stripes, TraceTable table) {
        BitSet rows = new BitSet();
        rows.set(stripes.fromRow(table.traceCount()), stripes.toRow(table.traceCount()));
        return rows;
    }

    private BitSet test(FlatScan scan) {
        job.begin(MemoryCategory.SCAN, scan.memoryBytes());
        stats.add(0, scan.spans(), scan.bytesRead());
        return scan.traces(filter);
    }

    /** Runs the search on some rows; on many, in as many parts as their columns need. */
    private BitSet test(TraceTable table, BitSet candidates) {
        int[] rows = candidates.stream().toArray();
        boolean isWhole = rows.length == table.traceCount();
        long bytes =
                table.memoryBytes(filter.readsAllAttributes())
                        * rows.length
                        / Math.max(1, table.traceCount());
        int parts = Math.min(rows.length, Math.max(1, scheduler.parts(bytes, false)));
        BitSet found = new BitSet();
        for (int part = 0; part < parts; part++) {
            int from = (int) ((long) rows.length * part / parts);
            int to = (int) ((long) rows.length * (part + 1) / parts);
            TraceTable some =
                    !isWhole
                            ? table.select(Arrays.copyOfRange(rows, from, to))
                            : parts == 1 ? table : table.part(from, to);
            some.readAhead(filter.columns(some));
            job.begin(MemoryCategory.SCAN, bytes / parts);
            filter.find(some).stream().forEach(trace -> found.set(rows[from + trace]));
            job.end();
            job.begin(MemoryCategory.FETCH, 0);
        }
        stats.add(0, 0, table.bytesRead());
        return found;
    }
}
