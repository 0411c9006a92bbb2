package io.tempo.livestore;

import com.google.common.base.Suppliers;

import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.SpanTable;
import io.tempo.core.columns.TraceLayout;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.index.facts.TableFacts;
import io.tempo.core.recent.SegmentSlice;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Divides the spans of a segment into {@link SegmentSlice}s as they arrive, and keeps what queries
 * derive from these. A piece ends with the traces that had begun when the piece before it ended, so
 * most of its traces are whole. Thread-safe.
 */
final class SegmentSlices {
    /** Twice the interval at which SDKs export. */
    private static final long PIECE_MILLIS = 10_000;

    /** Fewer spans are judged in a moment, and their traces should not be split for it. */
    private static final int LEAST_SPANS = 50_000;

    /**
     * The cache may take this share of the segment's memory. Rows take about a tenth for ordinary
     * spans, and a quarter for spans with thousands of operations and errors.
     */
    private static final double KEPT_SHARE = 0.5;

    private static final long LEAST_KEPT_BYTES = 256 << 10;
    private static final long ENTRY_BYTES = 300;

    /** The first cut is the beginning of the segment. */
    private final List<Cut> cuts = new ArrayList<>();

    /** The least recently used comes first. */
    private final Map<List<Object>, Kept> kept = new LinkedHashMap<>(4, 0.75f, true);

    /** The traces and spans that had arrived at the last mark, which is where a cut is prepared. */
    private Cut mark;

    /** Where the pieces that queries share end, and up to which time they are complete. */
    private Cut sharedEnd;

    private long sharedCompleteNanos;

    private long segmentBytes;
    private int taken;
    private long keptBytes;

    /** The traces and spans before a cut, and when the next trace arrived, in unix milliseconds. */
    private record Cut(int traces, int spans, long millis) {}

    /** The rows of a finished piece are {@code lasting}: every query needs them. */
    private record Kept(Object value, long bytes, boolean lasting) {}

    /**
     * Notes the columns after a request.
     *
     * @param heapBytes the size of the columns
     * @param millis the arrival of the request, in unix milliseconds
     */
    synchronized void appended(SpanColumns columns, long heapBytes, long millis) {
        int spanCount = columns.spanCount;
        segmentBytes = heapBytes;
        if (mark == null) {
            mark = new Cut(0, 0, millis);
            cuts.add(mark);
        }
        if (millis - mark.millis >= PIECE_MILLIS) {
            Cut last = cuts.getLast();
            if (mark.traces > last.traces && spanCount - last.spans >= LEAST_SPANS) {
                cuts.add(new Cut(mark.traces, spanCount, mark.millis));
            }
            mark = new Cut(columns.traceCount, spanCount, millis);
        }
    }

    /** The pieces of the columns as they were at some moment. */
    synchronized List<SegmentSlice> of(SpanColumns columns) {
        return until(columns, endOf(columns));
    }

    /** See {@link io.tempo.core.recent.LivePart#pieces(long, long)}. */
    synchronized List<SegmentSlice> of(
            SpanColumns columns, long queryStartNanos, long completeNanos) {
        if (sharedEnd != null && sharedEnd.spans > columns.spanCount) {
            return of(columns);
        }
        if (sharedEnd == null || sharedCompleteNanos - queryStartNanos < 0) {
            sharedEnd = endOf(columns);
            sharedCompleteNanos = completeNanos;
        }
        return until(columns, sharedEnd);
    }

    private static Cut endOf(SpanColumns columns) {
        return new Cut(columns.traceCount, columns.spanCount, 0);
    }

    private List<SegmentSlice> until(SpanColumns columns, Cut end) {
        List<SegmentSlice> pieces = new ArrayList<>();
        for (int next = 1; next <= cuts.size(); next++) {
            boolean isLast = next == cuts.size() || cuts.get(next).spans > end.spans;
            Cut to = isLast ? end : cuts.get(next);
            pieces.add(piece(columns, cuts.get(next - 1), to, !isLast));
            if (isLast) {
                break;
            }
        }
        return pieces;
    }

    /** The pieces that no longer change, and that no earlier call has returned. */
    synchronized List<SegmentSlice> takeFinished(SpanColumns columns) {
        List<SegmentSlice> finished = new ArrayList<>();
        for (; taken + 1 < cuts.size(); taken++) {
            finished.add(piece(columns, cuts.get(taken), cuts.get(taken + 1), true));
        }
        return finished;
    }

    private SegmentSlice piece(SpanColumns columns, Cut from, Cut to, boolean isFinished) {
        var arrivals = new TraceLayout.Arrivals(from.traces, from.spans, to.traces, to.spans);
        return new Piece(columns, arrivals, from.millis, Long.MAX_VALUE, isFinished);
    }

    /** The heap bytes of what is kept. */
    synchronized long keptBytes() {
        return keptBytes;
    }

    private synchronized Object find(List<Object> key) {
        Kept entry = kept.get(key);
        return entry == null ? null : entry.value;
    }

    private synchronized void put(List<Object> key, Kept entry) {
        Kept replaced = kept.put(key, entry);
        keptBytes += entry.bytes - (replaced == null ? 0 : replaced.bytes);
        // Queries visit the pieces in turn, so eviction by age alone could make all of them miss.
        evict(one -> !one.lasting);
        evict(_ -> true);
    }

    private void evict(Predicate<Kept> evictable) {
        Iterator<Kept> entries = kept.values().iterator();
        while (keptBytes > LEAST_KEPT_BYTES + KEPT_SHARE * segmentBytes && entries.hasNext()) {
            Kept entry = entries.next();
            if (evictable.test(entry)) {
                entries.remove();
                keptBytes -= entry.bytes;
            }
        }
    }

    /** The spans that arrived between two cuts, of the traces with a span that starts by a time. */
    private final class Piece implements SegmentSlice {
        private final SpanColumns columns;
        private final TraceLayout.Arrivals arrivals;
        private final long firstArrivalMillis;
        private final long latestStartNanos;
        private final boolean isFinished;
        private final Supplier<Content> content = Suppliers.memoize(this::findContent);

        /** Its traces, the number of their spans, and the last of these. */
        private record Content(BitSet traces, int spans, int lastSpan) {}

        Piece(
                SpanColumns columns,
                TraceLayout.Arrivals arrivals,
                long millis,
                long latestNanos,
                boolean isFinished) {
            this.columns = columns;
            this.arrivals = arrivals;
            this.firstArrivalMillis = millis;
            this.latestStartNanos = latestNanos;
            this.isFinished = isFinished;
        }

        private Content findContent() {
            int[] traceOf = columns.spanTrace;
            BitSet traces = new BitSet();
            for (int span = 0; span < arrivals.toSpan(); span++) {
                if (arrivals.has(traceOf[span], span)
                        && columns.spanStartNanos[span] <= latestStartNanos) {
                    traces.set(traceOf[span]);
                }
            }
            int spans = 0;
            int last = -1;
            for (int span = 0; span < arrivals.toSpan() && !traces.isEmpty(); span++) {
                if (arrivals.has(traceOf[span], span) && traces.get(traceOf[span])) {
                    spans++;
                    last = span;
                }
            }
            return new Content(traces, spans, last);
        }

        @Override
        public int spanCount() {
            return content.get().spans;
        }

        @Override
        public long firstArrivalMillis() {
            return firstArrivalMillis;
        }

        @Override
        public TraceTable table() {
            int[] traces = content.get().traces.stream().toArray();
            return new SpanTable(columns, TraceLayout.of(columns, arrivals, traces));
        }

        @Override
        public SegmentSlice startingBy(long nanos) {
            Piece some = new Piece(columns, arrivals, firstArrivalMillis, nanos, false);
            return spanCount() < LEAST_SPANS || 2L * some.spanCount() > spanCount() ? this : some;
        }

        @Override
        public <T> T kept(Object key, Class<T> type) {
            return type.cast(find(List.of(identity(), key)));
        }

        @Override
        public void keep(Object key, Object value, long bytes) {
            put(
                    List.of(identity(), key),
                    new Kept(
                            value, bytes + ENTRY_BYTES, isFinished && value instanceof TableFacts));
        }

        /** Some of the traces of the last piece stay the same while others arrive. */
        @Override
        public Object identity() {
            return latestStartNanos == Long.MAX_VALUE
                    ? List.of(SegmentSlices.this, arrivals)
                    : List.of(
                            SegmentSlices.this,
                            arrivals.fromSpan(),
                            content.get().spans,
                            content.get().lastSpan);
        }
    }
}
