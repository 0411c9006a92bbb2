package io.tempo.querier;

import io.tempo.core.columns.TraceTable;
import io.tempo.core.counts.CountTable;
import io.tempo.core.index.tracerows.RouteSeries;
import io.tempo.core.index.tracerows.RowGroupRows;
import io.tempo.core.index.tracerows.RowSums;
import io.tempo.core.index.tracerows.SeriesList;
import io.tempo.core.index.tracerows.SpanRows;
import io.tempo.core.index.tracerows.TableRows;
import io.tempo.core.index.tracerows.TraceRows;
import io.tempo.core.memory.Purpose;
import io.tempo.core.recent.LivePiece;
import io.tempo.core.search.MatchingTraces;
import io.tempo.core.traceql.TraceQl;
import io.tempo.querier.diagnosis.count.CountedRowGroup;

import java.io.IOException;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Builds and caches the diagnosis rows for about ten seconds of in-memory spans. */
final class PieceRows implements CountedRowGroup {
    /** Heap bytes per span that are needed to build the rows, in addition to the spans. */
    private static final long SPAN_BYTES = 150;

    private final LivePiece whole;
    private final long latestStartNanos;
    private final RowsRun.Context context;
    private LivePiece piece;
    private TableRows rows;
    private TraceTable table;

    /** Traces that start after {@code latestStartNanos} (unix time) may be left out. */
    PieceRows(LivePiece whole, long latestStartNanos, RowsRun.Context context) {
        this.whole = whole;
        this.latestStartNanos = latestStartNanos;
        this.context = context;
    }

    private TableRows rows() {
        if (rows == null) {
            piece = unjudged().isEmpty() ? whole : whole.startingBy(latestStartNanos);
            rows = SharedWork.inTurn(piece.identity(), context.job(), this::makeRows);
            context.stats().add(rows.traces().size(), 0, 0);
        }
        return rows;
    }

    private TableRows makeRows() {
        if (TableRows.keptWith(piece).isEmpty()) {
            context.job().begin(Purpose.SCAN, SPAN_BYTES * piece.spanCount());
            context.stats().add(0, piece.spanCount(), 0);
            context.did("made the rows of spans in memory");
        }
        return TableRows.of(piece);
    }

    @Override
    public TraceRows traces() {
        return rows().traces();
    }

    @Override
    public TraceRows withErrors() {
        return traces().withErrors();
    }

    @Override
    public void readSpans(BitSet traces, Set<SpanRows.Page> pages, RowGroupRows.SpanVisitor visitor)
            throws IOException {
        rows().readSpans(traces, pages, context.job(), visitor);
    }

    @Override
    public void addSums(CountTable countTable) {
        TableRows all = rows();
        CountTable sums = piece.kept(CountTable.class, CountTable.class);
        if (sums == null) {
            sums = RowSums.of(all);
            piece.keep(CountTable.class, sums, sums.memoryBytes());
        }
        countTable.add(sums);
    }

    @Override
    public void addRoutes(SeriesList routes) throws IOException {
        TableRows all = rows();
        RouteSeries series = piece.kept(RouteSeries.class, RouteSeries.class);
        if (series == null) {
            series = RouteSeries.of(all);
            piece.keep(RouteSeries.class, series, series.memoryBytes());
        }
        routes.add(series);
    }

    @Override
    public BitSet matching(String query) {
        rows();
        return SharedWork.inTurn(
                List.of(piece.identity(), query),
                context.job(),
                () -> {
                    BitSet found = piece.kept(query, BitSet.class);
                    if (found == null) {
                        found = MatchingTraces.of(TraceQl.parseAndValidate(query)).find(table());
                        piece.keep(query, found, found.size() / Byte.SIZE + 2L * query.length());
                    }
                    return found;
                });
    }

    private TraceTable table() {
        if (table == null) {
            context.job().begin(Purpose.SCAN, SPAN_BYTES * piece.spanCount());
            table = piece.table();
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
    public Optional<LivePiece> unjudged() {
        return Optional.of(whole).filter(one -> TableRows.keptWith(one).isEmpty());
    }
}
