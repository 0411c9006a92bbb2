package io.tempo.querier.facts.run;

import io.tempo.core.columns.TraceTable;
import io.tempo.core.counts.CountTable;
import io.tempo.core.facts.FactSums;
import io.tempo.core.facts.RouteSeries;
import io.tempo.core.facts.RouteSeriesAccumulator;
import io.tempo.core.facts.RowGroupFacts;
import io.tempo.core.facts.SpanFacts;
import io.tempo.core.facts.TableFacts;
import io.tempo.core.facts.TraceFacts;
import io.tempo.core.memory.MemoryCategory;
import io.tempo.core.recent.SegmentSlice;
import io.tempo.core.search.MatchingTraces;
import io.tempo.core.tasks.SingleFlight;
import io.tempo.core.traceql.TraceQl;
import io.tempo.querier.facts.scan.FactSource;

import java.io.IOException;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Builds and caches the facts for one batch of the spans that a live-store holds in memory. */
final class SliceFacts implements FactSource {
    /** Heap bytes per span that are needed to build the facts, in addition to the spans. */
    private static final long SPAN_BYTES = 150;

    private final SegmentSlice whole;
    private final long latestStartNanos;
    private final FactRun.Context context;
    private SegmentSlice slice;
    private TableFacts rows;
    private TraceTable table;

    /** Traces that start after {@code latestStartNanos} (unix time) may be left out. */
    SliceFacts(SegmentSlice whole, long latestStartNanos, FactRun.Context context) {
        this.whole = whole;
        this.latestStartNanos = latestStartNanos;
        this.context = context;
    }

    private TableFacts rows() {
        if (rows == null) {
            slice = unjudged().isEmpty() ? whole : whole.startingBy(latestStartNanos);
            rows = SingleFlight.inTurn(slice.identity(), context.job()::await, this::makeRows);
            context.job().beforeDecode(rows.traces().decodedBytes());
            context.stats().add(rows.traces().size(), 0, 0);
        }
        return rows;
    }

    private TableFacts makeRows() {
        if (TableFacts.keptWith(slice).isEmpty()) {
            context.job().begin(MemoryCategory.SCAN, SPAN_BYTES * slice.spanCount());
            context.stats().add(0, slice.spanCount(), 0);
            context.did("made the rows of spans in memory");
        }
        return TableFacts.of(slice);
    }

    @Override
    public TraceFacts traces() {
        return rows().traces();
    }

    @Override
    public TraceFacts withErrors() {
        return traces().withErrors();
    }

    @Override
    public void readSpans(
            BitSet traces, Set<SpanFacts.Page> pages, RowGroupFacts.SpanVisitor visitor)
            throws IOException {
        rows().readSpans(traces, pages, context.job(), visitor);
    }

    @Override
    public void addSums(CountTable countTable) {
        TableFacts all = rows();
        CountTable sums = slice.kept(CountTable.class, CountTable.class);
        if (sums == null) {
            sums = FactSums.of(all);
            slice.keep(CountTable.class, sums, sums.memoryBytes());
        }
        countTable.add(sums);
    }

    @Override
    public void addRoutes(RouteSeriesAccumulator routes) throws IOException {
        TableFacts all = rows();
        RouteSeries series = slice.kept(RouteSeries.class, RouteSeries.class);
        if (series == null) {
            series = RouteSeries.of(all);
            slice.keep(RouteSeries.class, series, series.memoryBytes());
        }
        routes.add(series);
    }

    @Override
    public BitSet matching(String query) {
        rows();
        return SingleFlight.inTurn(
                List.of(slice.identity(), query),
                context.job()::await,
                () -> {
                    BitSet found = slice.kept(query, BitSet.class);
                    if (found == null) {
                        found = MatchingTraces.of(TraceQl.parseAndValidate(query)).find(table());
                        slice.keep(query, found, found.size() / Byte.SIZE + 2L * query.length());
                    }
                    return found;
                });
    }

    private TraceTable table() {
        if (table == null) {
            context.job().begin(MemoryCategory.SCAN, SPAN_BYTES * slice.spanCount());
            table = slice.table();
        }
        return table;
    }

    @Override
    public TraceTable table(int[] wanted) {
        rows();
        return table().select(wanted);
    }

    @Override
    public double positionOf(int row) {
        return (row + 0.5) / Math.max(1, traces().size());
    }

    @Override
    public long salt() {
        return context.salt();
    }

    @Override
    public Optional<SegmentSlice> unjudged() {
        return Optional.of(whole).filter(one -> TableFacts.keptWith(one).isEmpty());
    }
}
