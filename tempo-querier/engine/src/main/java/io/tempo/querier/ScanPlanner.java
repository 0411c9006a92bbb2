package io.tempo.querier;

import io.tempo.core.block.BlockReader;
import io.tempo.core.columns.Bounds;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.columns.ValuePrefilter;
import io.tempo.core.index.copies.TraceCopyFile;
import io.tempo.core.index.flat.FlatQuery;
import io.tempo.core.index.flat.FlatScan;
import io.tempo.core.index.flat.ValueLists;
import io.tempo.core.index.rows.SpanConditionEvaluator;
import io.tempo.core.index.search.Stripes;
import io.tempo.core.memory.MemoryCategory;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.search.MatchingTraces;
import io.tempo.core.search.SearchRequest;
import io.tempo.core.traceql.ErrorConditions;
import io.tempo.core.traceql.FieldExpression;
import io.tempo.core.traceql.Operator;
import io.tempo.core.traceql.Pipeline;
import io.tempo.core.traceql.SpanRelations;
import io.tempo.core.traceql.Static;
import io.tempo.core.traceql.engine.LiteralSearch;
import io.tempo.core.traceql.engine.PlanColumns;
import io.tempo.core.traceql.engine.QueryPlan;
import io.tempo.core.traceql.engine.SearchStats;
import io.tempo.querier.job.JobWorkStats;
import io.tempo.querier.job.SearchTask;
import io.tempo.querier.job.SeriesTask;
import io.tempo.querier.job.TableVisitor;
import io.tempo.querier.job.Task;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.IntStream;

/**
 * Chooses how a job reads a row group. Where possible, the job first tests the query's most
 * selective condition, and reads the other columns only for the traces that meet it. Not
 * thread-safe.
 *
 * <p>The planner takes the first of these ways that applies:
 *
 * <ol>
 *   <li>If the index has located the wanted value in a few ranges of rows (stripes), only these
 *       rows are read.
 *   <li>If the index's flat table, which has one row for each span, has all the query's columns,
 *       only that table is read.
 *   <li>If few traces meet some condition, only these traces are read. To find them, the planner
 *       reads the flat table, the value list or the column of one high-cardinality attribute, the
 *       columns of exceptions, or the traces' times. If the index has copies of all these traces,
 *       the copies are read instead of the block.
 *   <li>If the flat table lacks only some attributes, these are read from the block, and the rest
 *       from the table. A search never reads a row group in this way.
 *   <li>Otherwise the row group is scanned.
 * </ol>
 */
final class ScanPlanner {

    /** Single traces are read instead of whole columns if at most one in this many is needed. */
    private static final int FEW = ValueLists.FEW;

    /** All traces with an attribute's value are read if at least one in this many is needed. */
    private static final int SHARED_FACTOR = 8;

    /** A filter is tried if it passes at most this many spans for each trace. */
    private static final double MAX_PROBED_ROWS = 2;

    private final Task.OfTables<?> task;
    private final JobResources job;
    private final FragmentPrefilter fragmentTests;
    private final SearchStats stats;
    private final Optional<FlatQuery> flatQuery;
    private final List<Pipeline> filters;
    private final List<Optional<FlatQuery>> flatFilters;

    /** A way to read a row group; {@code step} says it for {@code explain}. */
    sealed interface Plan {
        String step();
    }

    record Striped(Stripes stripes, String step) implements Plan {}

    record Flat(FlatScan scan, String step) implements Plan {}

    record Few(BitSet traces, String step) implements Plan {}

    record Copied(TraceCopyFile copyFile, BitSet traces, String step) implements Plan {}

    record Scan(String step) implements Plan {}

    /** The flat table's view of one of the {@link #filters}. */
    private record Probe(int filter, FlatScan scan) {}

    /** Creates a planner; {@code flatQuery} is empty if no flat table can give the result. */
    ScanPlanner(
            Task.OfTables<?> task,
            Optional<FlatQuery> flatQuery,
            JobResources job,
            FragmentPrefilter fragmentTests,
            SearchStats stats) {

        this.task = task;
        this.job = job;
        this.fragmentTests = fragmentTests;
        this.stats = stats;
        this.flatQuery = flatQuery;
        this.filters = task.canFail() ? List.of() : FragmentPrefilter.pipelinesOf(task);
        this.flatFilters = filters.stream().map(FlatQuery::ofConditions).toList();
    }

    /**
     * Plans the block's row group with that {@code number}, of which {@code table} has all traces.
     *
     * @param stripes those in which the value index has located all possible matches
     * @throws java.io.UncheckedIOException if the block cannot be read
     */
    Plan plan(
            BlockReader block,
            BlockIndexReader index,
            int number,
            Stripes stripes,
            TraceTable table,
            TableVisitor<?> visitor) {
        if (stripes.areFew()) {
            return new Striped(stripes, "narrowed by the value index");
        }
        if (!task.usesIndex()) {
            return new Scan("scanned: index=false");
        }
        Function<FlatQuery, Optional<FlatScan>> open =
                query -> index.read(file -> FlatScan.open(query, file, number, table, job));
        Optional<FlatScan> flat = flatQuery.flatMap(open);
        if (flat.isPresent() && flat.get().substitutes().isEmpty() && fetch(index, flat.get())) {
            return new Flat(flat.get(), JobWorkStats.FLAT_TABLE);
        }
        // Tags are taken from dictionaries, which also have the values of other traces.
        if (task instanceof SearchTask
                || (task instanceof SeriesTask series && !series.plan().needsWholeTables())) {
            List<Probe> probes = new ArrayList<>();
            for (int i = 0; i < filters.size(); i++) {
                Optional<FlatScan> scan = flatFilters.get(i).flatMap(open);
                if (scan.isPresent()) {
                    probes.add(new Probe(i, scan.get()));
                }
            }
            probes.sort(Comparator.comparingDouble(probe -> probe.scan.expectedRows()));
            BitSet possible = new BitSet();
            possible.set(0, table.traceCount());
            Optional<Plan> few =
                    byFlatTable(index, number, probes, table, possible)
                            .or(() -> byValueList(index, number, table, possible))
                            .or(() -> byAttribute(block, number, probes, table, possible))
                            .or(() -> byException(index, number, table, visitor))
                            .or(() -> byTime(table));
            probes.forEach(probe -> stats.add(0, 0, probe.scan.bytesRead()));
            if (few.isPresent()) {
                return few.get();
            }
        }
        if (!(task instanceof SearchTask) && flat.isPresent() && fetch(index, flat.get())) {
            return new Flat(flat.get(), "answered from the flat table and attributes of the block");
        }
        return new Scan(
                "scanned: no flat table answers the query, and no condition is known to be rare");
    }

    /** Whether the pages of a flat table could be read. */
    private static boolean fetch(BlockIndexReader index, FlatScan scan) {
        return index.read(
                        _ -> {
                            scan.fetch();
                            return Optional.of(scan);
                        })
                .isPresent();
    }

    /**
     * Takes the traces that fail a filter out of the {@code possible} ones, also if many remain.
     */
    private Optional<Plan> byFlatTable(
            BlockIndexReader index,
            int rowGroup,
            List<Probe> probes,
            TraceTable table,
            BitSet possible) {
        for (Probe probe : probes) {
            double maxRows = MAX_PROBED_ROWS * table.traceCount();
            if (index.read(_ -> Optional.of(probe.scan.passesAtMost(maxRows))).orElse(false)
                    && fetch(index, probe.scan)) {
                BitSet traces = probe.scan.traces();
                fragmentTests.addFilter(probe.filter, table, traces);
                possible.and(traces);
                Optional<Plan> few =
                        narrowed(index, rowGroup, table, possible, "narrowed by the flat table");
                if (few.isPresent()) {
                    return few;
                }
            }
        }
        return Optional.empty();
    }

    /**
     * Reads some traces from the copy file if it has them all, or from the block if they are few.
     */
    private Optional<Plan> narrowed(
            BlockIndexReader index, int rowGroup, TraceTable table, BitSet traces, String step) {
        for (TraceCopyFile copyFile :
                traces.isEmpty() ? List.<TraceCopyFile>of() : index.copyFiles(job)) {
            if (copyFile.rowGroup() == rowGroup
                    && traces.stream().allMatch(row -> copyFile.positionOf(row) >= 0)) {
                return Optional.of(
                        new Copied(copyFile, traces, step + ", read from the trace copies"));
            }
        }
        return areFew(traces, table) ? Optional.of(new Few(traces, step)) : Optional.empty();
    }

    /**
     * The flat table has no events, but exceptions are mostly in the copy file's traces with
     * errors.
     */
    private Optional<Plan> byException(
            BlockIndexReader index, int rowGroup, TraceTable table, TableVisitor<?> visitor) {
        for (int i = 0; i < filters.size(); i++) {
            Pipeline filter = filters.get(i);
            FieldExpression condition = SpanRelations.conditions(filter).getFirst();
            if (ErrorConditions.isAboutExceptions(condition)
                    && index.copyFiles(job).stream().anyMatch(one -> one.rowGroup() == rowGroup)
                    && visitor.mayGainFrom(table)) {
                job.begin(MemoryCategory.SCAN, 0);
                BitSet traces =
                        LiteralSearch.of(List.of(filter))
                                .flatMap(search -> search.candidates(table))
                                .orElseGet(() -> passing(condition, table));
                fragmentTests.addFilter(i, table, traces);
                return narrowed(index, rowGroup, table, traces, "narrowed by exceptions");
            }
        }
        return Optional.empty();
    }

    private Optional<Few> byValueList(
            BlockIndexReader index, int rowGroup, TraceTable table, BitSet possible) {
        for (int i = 0; i < filters.size(); i++) {
            for (FieldExpression condition : SpanRelations.conditions(filters.get(i))) {
                Optional<BitSet> traces = index.listed(condition, rowGroup, table, job);
                // Lists leave out log records, which also have a resource.
                if (traces.isPresent()
                        && !(table.mayHaveLogRecords()
                                && QueryPlan.of(filters.get(i)).seesRecords())) {
                    return narrowedToValue(
                            i, table, traces.get(), possible, "narrowed by a value list");
                }
            }
        }
        return Optional.empty();
    }

    /** An attribute that the flat table lacks has many values, so each of them is likely rare. */
    private Optional<Few> byAttribute(
            BlockReader block,
            int rowGroup,
            List<Probe> probes,
            TraceTable table,
            BitSet possible) {
        for (Probe probe : probes) {
            for (FieldExpression condition : SpanRelations.conditions(filters.get(probe.filter))) {
                if (condition instanceof FieldExpression.BinaryOperation test
                        && test.left() instanceof FieldExpression.Attribute field
                        && test.operator() == Operator.EQUAL
                        && probe.scan.substitutes().containsAll(PlanColumns.of(field))) {
                    job.begin(MemoryCategory.SCAN, 0);
                    BitSet traces =
                            block.file()
                                    .share(job)
                                    .cached(
                                            ColumnCache.Kind.TRACE_ROWS,
                                            List.of(ScanPlanner.class, rowGroup, test.text()),
                                            BitSet.class,
                                            () ->
                                                    withText(field, test.right(), table)
                                                            .orElseGet(() -> passing(test, table)),
                                            found ->
                                                    found.size() / Byte.SIZE
                                                            + 2L * test.text().length());
                    Optional<Few> few =
                            narrowedToValue(
                                    probe.filter,
                                    table,
                                    traces,
                                    possible,
                                    "narrowed by " + field.text());
                    if (few.isPresent()) {
                        return few;
                    }
                }
            }
        }
        return Optional.empty();
    }

    /** Takes the traces without an attribute's value out of the {@code possible} ones. */
    private Optional<Few> narrowedToValue(
            int filter, TraceTable table, BitSet traces, BitSet possible, String step) {
        fragmentTests.addFilter(filter, table, traces);
        possible.and(traces);
        // The value's own rows are cached for all queries about it.
        boolean isShared =
                areFew(traces, table)
                        && traces.cardinality() <= SHARED_FACTOR * possible.cardinality();
        return areFew(possible, table)
                ? Optional.of(new Few(isShared ? (BitSet) traces.clone() : possible, step))
                : Optional.empty();
    }

    /** Decodes only the pages that have the text. Empty if the value is none, or is frequent. */
    private static Optional<BitSet> withText(
            FieldExpression.Attribute field, FieldExpression value, TraceTable table) {
        return value instanceof FieldExpression.Literal(Static.StringValue(String text), _)
                        && !text.isEmpty()
                ? table.tracesWith(PlanColumns.of(field), ValuePrefilter.equalTo(text))
                : Optional.empty();
    }

    private static BitSet passing(FieldExpression condition, TraceTable table) {
        MatchingTraces test =
                MatchingTraces.of(SpanConditionEvaluator.plan(List.of(condition)).pipeline());
        table.readAhead(test.columns(table));
        return test.find(table);
    }

    private Optional<Few> byTime(TraceTable table) {
        Bounds all = table.bounds(NumberField.TRACE_START).orElse(new Bounds(0, 0));
        double shared =
                (double) Math.min(all.max(), task.endNanos())
                        - Math.max(all.min(), task.startNanos());
        if (shared <= 0 || shared * FEW > (double) all.max() - all.min()) {
            return Optional.empty();
        }
        table.readAhead(List.of(NumberField.TRACE_START, NumberField.TRACE_DURATION));
        long[] starts = table.numbers(NumberField.TRACE_START);
        long[] durations = table.numbers(NumberField.TRACE_DURATION);
        SearchRequest window =
                new SearchRequest(task.startNanos(), task.endNanos(), 0, job::isCancelled);
        BitSet traces = new BitSet();
        IntStream.range(0, table.traceCount())
                .filter(trace -> window.overlaps(starts[trace], durations[trace]))
                .forEach(traces::set);
        return Optional.of(new Few(traces, "narrowed by the time range"))
                .filter(_ -> areFew(traces, table));
    }

    private static boolean areFew(BitSet traces, TraceTable table) {
        return traces.cardinality() <= table.traceCount() / FEW;
    }
}
