package io.tempo.core.facts;

import io.tempo.core.parquet.ColumnCache.Kind;
import io.tempo.core.parquet.ParquetFile;
import io.tempo.core.parquet.RowSelection;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Reads the span facts of one row group, and keeps those of {@linkplain RowSelection#areSparse
 * sparse} traces in the block's cache. The requests of a UI page want similar but unequal sets of
 * one customer's traces. So the cache has the traces of the latest reads, and only the others are
 * read. Not thread-safe.
 *
 * @param file the reader's view of the block
 * @param key tells the row group and its index from the block's others
 */
public record SelectedSpanFacts(RowGroupFacts facts, ParquetFile file, Object key) {
    private static final int MAX_PIECES = 32;

    /** The cache has at most the row group's traces divided by this. */
    private static final int TRACE_DIVISOR = 8;

    /** One page of the traces of one read. */
    @SuppressWarnings("ArrayRecordComponent") // never compared, and never changed
    private record Piece(int[] traces, int[] firstSpans, PackedColumns spans) {
        long memoryBytes() {
            return 2L * Integer.BYTES * traces.length + spans.memoryBytes();
        }
    }

    /** The cached pieces of one page, the newest first. */
    private record Pieces(List<Piece> list) {}

    /**
     * Implements {@link RowGroupFacts#readSpans}.
     *
     * @throws IOException if the index is missing or damaged
     */
    public void read(BitSet wanted, Set<SpanFacts.Page> pages, RowGroupFacts.SpanVisitor visitor)
            throws IOException {
        if (!RowSelection.areSparse(wanted.cardinality(), wanted.length() - wanted.nextSetBit(0))) {
            facts.readSpans(wanted, pages, file.gate(), visitor);
            return;
        }
        int[] traces = wanted.stream().toArray();
        Map<SpanFacts.Page, List<Piece>> pieces = file.inTurn(key, () -> load(wanted, pages));
        int[] first = firstSpans(traces);
        SpanFacts spans =
                SpanFacts.of(
                        page -> pages.contains(page) ? pick(traces, page, pieces.get(page)) : null);
        file.gate().beforeDecode(spans.memoryBytes());
        for (int i = 0; i < traces.length; i++) {
            visitor.visit(traces[i], spans, first[i], first[i + 1]);
        }
    }

    /** Returns pieces of each page that have all wanted traces. */
    private Map<SpanFacts.Page, List<Piece>> load(BitSet wanted, Set<SpanFacts.Page> pages)
            throws IOException {
        Map<SpanFacts.Page, List<Piece>> pieces = new EnumMap<>(SpanFacts.Page.class);
        Map<SpanFacts.Page, PackedColumns.Builder> lacking = new EnumMap<>(SpanFacts.Page.class);
        BitSet unread = new BitSet();
        for (SpanFacts.Page page : pages) {
            Pieces kept = file.kept(Kind.SELECTED_ROWS, List.of(key, page), Pieces.class);
            pieces.put(page, new ArrayList<>(kept == null ? List.of() : kept.list));
            BitSet missing = (BitSet) wanted.clone();
            pieces.get(page).forEach(one -> Arrays.stream(one.traces).forEach(missing::clear));
            if (!missing.isEmpty()) {
                lacking.put(page, new PackedColumns.Builder(page.columns));
                unread.or(missing);
            }
        }
        facts.readSpans(
                unread,
                lacking.keySet(),
                file.gate(),
                (_, chunk, from, to) ->
                        lacking.forEach((page, rows) -> copy(chunk.page(page), from, to, rows)));
        int[] traces = unread.stream().toArray();
        lacking.forEach((page, rows) -> {
            pieces.get(page).addFirst(new Piece(traces, firstSpans(traces), rows.build()));
            keep(page, pieces.get(page));
        });
        return pieces;
    }

    private void keep(SpanFacts.Page page, List<Piece> newestFirst) {
        List<Piece> kept = new ArrayList<>();
        int room = facts.traces().size() / TRACE_DIVISOR;
        for (Piece piece : newestFirst) {
            if (kept.size() < MAX_PIECES && piece.traces.length <= room) {
                kept.add(piece);
                room -= piece.traces.length;
            }
        }
        long bytes = kept.stream().mapToLong(Piece::memoryBytes).sum();
        file.keep(Kind.SELECTED_ROWS, List.of(key, page), new Pieces(List.copyOf(kept)), bytes);
    }

    private PackedColumns pick(int[] traces, SpanFacts.Page page, List<Piece> pieces) {
        for (Piece piece : pieces) {
            if (Arrays.equals(piece.traces, traces)) {
                return piece.spans;
            }
        }
        PackedColumns.Builder rows = new PackedColumns.Builder(page.columns);
        for (int trace : traces) {
            for (Piece piece : pieces) {
                int at = Arrays.binarySearch(piece.traces, trace);
                if (at >= 0) {
                    copy(piece.spans, piece.firstSpans[at], piece.firstSpans[at + 1], rows);
                    break;
                }
            }
        }
        return rows.build();
    }

    private void copy(PackedColumns spans, int from, int to, PackedColumns.Builder rows) {
        long before = rows.memoryBytes();
        for (int span = from; span < to; span++) {
            rows.addRow(spans, span);
        }
        if (rows.memoryBytes() > before) {
            file.gate().beforeDecode(rows.memoryBytes() - before);
        }
    }

    /** Returns the first span of each trace if only these are stored, and the number of spans. */
    private int[] firstSpans(int[] traces) {
        int[] first = new int[traces.length + 1];
        for (int i = 0; i < traces.length; i++) {
            first[i + 1] = first[i] + facts.traces().spanCount(traces[i]);
        }
        return first;
    }
}
