package io.tempo.livestore;

import com.google.common.base.Suppliers;

import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.SpanTable;
import io.tempo.core.columns.TraceLayout;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.facts.TableFacts;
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
 * derive from these. A slice ends with the traces that had begun when the slice before it ended, so
 * most of its traces are whole. At low rates, small slices are provisional: they spare queries from
 * summarizing the same spans again, until one large slice replaces them.
 *
 * <p>A query builds the facts of the open slice itself. Of a slice that is mostly later than its
 * time range, it takes only the traces that had begun by then. So a later fragment of such a trace,
 * such as a consumer's span, may be left out until its slice closes. Thread-safe.
 */
final class SegmentSlices {
    /** The interval at which SDKs export. The open slice has the traces of one or two of these. */
    private static final long SLICE_MILLIS = 5_000;

    /**
     * The minimum size of a slice. Fewer spans are summarized quickly, and not worth splitting
     * their traces.
     */
    private static final int LEAST_SPANS = 5_000;

    /**
     * The fewest spans of a finished slice. Each slice repeats the names of its operations, and
     * adds work to every job.
     */
    private static final int LEAST_FINISHED_SPANS = 50_000;

    /**
     * The cache may take this share of the segment's memory. Rows take about a tenth for ordinary
     * spans, and a quarter for spans with thousands of operations and errors.
     */
    private static final double KEPT_SHARE = 0.5;

    private static final long LEAST_KEPT_BYTES = 256 << 10;
    private static final long ENTRY_BYTES = 300;

    /** The first cut is the beginning of the segment. */
    private final List<Cut> cuts = new ArrayList<>();

    /** The index of the cut that ends the last finished slice. Later cuts are provisional. */
    private int lastFinished;

    /** The least recently used comes first. */
    private final Map<List<Object>, Kept> kept = new LinkedHashMap<>(4, 0.75f, true);

    /** The traces and spans that had arrived at the last mark, which is where a cut is prepared. */
    private Cut mark;

    /** Where the slices that queries share end, and up to which time they are complete. */
    private Cut sharedEnd;

    private long sharedCompleteNanos;

    private long lastArrivalMillis;
    private boolean isIdle;

    private long segmentBytes;
    private int taken;
    private long keptBytes;

    /**
     * The traces and spans before a cut.
     *
     * @param firstSpan no later trace has a span before this one
     * @param millis when the next trace arrived, in unix milliseconds
     */
    private record Cut(int traces, int spans, int firstSpan, long millis) {}

    private enum State {
        OPEN,
        PROVISIONAL,
        FINISHED
    }

    /** The rows of a finished slice are {@code lasting}: every query needs them. */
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
        lastArrivalMillis = millis;
        isIdle = false;
        if (mark == null) {
            mark = new Cut(0, 0, 0, millis);
            cuts.add(mark);
        }
        if (millis - mark.millis >= SLICE_MILLIS) {
            Cut last = cuts.getLast();
            if (mark.traces > last.traces && spanCount - last.spans >= LEAST_SPANS) {
                if (spanCount - cuts.get(lastFinished).spans >= LEAST_FINISHED_SPANS) {
                    lastFinished++;
                    cuts.subList(lastFinished, cuts.size()).clear();
                }
                cuts.add(new Cut(mark.traces, spanCount, mark.spans, mark.millis));
            }
            mark = new Cut(columns.traceCount, spanCount, spanCount, millis);
        }
    }

    /**
     * Closes the last slice if no spans are arriving, since otherwise only arrivals close a slice.
     */
    synchronized void checkIdle(long nowMillis) {
        isIdle = nowMillis - lastArrivalMillis >= SLICE_MILLIS;
    }

    /** The slices of the columns as they were at some moment. */
    synchronized List<SegmentSlice> of(SpanColumns columns) {
        return until(columns, endOf(columns));
    }

    /** See {@link io.tempo.core.recent.LivePart#slices(long, long)}. */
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
        return new Cut(columns.traceCount, columns.spanCount, columns.spanCount, 0);
    }

    private List<SegmentSlice> until(SpanColumns columns, Cut end) {
        List<SegmentSlice> slices = new ArrayList<>();
        for (int next = 1; next <= cuts.size(); next++) {
            boolean isLast = next == cuts.size() || cuts.get(next).spans > end.spans;
            Cut to = isLast ? end : cuts.get(next);
            State closed = isLast || next > lastFinished ? State.PROVISIONAL : State.FINISHED;
            State state = isLast && !isIdle ? State.OPEN : closed;
            slices.add(new Slice(columns, cuts.get(next - 1), to, state, Long.MAX_VALUE));
            if (isLast) {
                break;
            }
        }
        return slices;
    }

    /** The slices that no longer change, and that no earlier call has returned. */
    synchronized List<SegmentSlice> takeFinished(SpanColumns columns) {
        List<SegmentSlice> finished = new ArrayList<>();
        for (; taken < lastFinished; taken++) {
            finished.add(
                    new Slice(
                            columns,
                            cuts.get(taken),
                            cuts.get(taken + 1),
                            State.FINISHED,
                            Long.MAX_VALUE));
        }
        return finished;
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
        // Queries visit the slices in turn, so eviction by age alone could make all of them miss.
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

    /** The spans that arrived between two cuts, of the traces that may have begun by a time. */
    private final class Slice implements SegmentSlice {
        private final SpanColumns columns;
        private final TraceLayout.Arrivals arrivals;
        private final Cut from;
        private final Cut to;
        private final long latestStartNanos;
        private final State state;
        private final Supplier<Content> content = Suppliers.memoize(this::findContent);

        /** The content of a slice: its traces, the number of their spans, and the last of these. */
        private record Content(BitSet traces, int spans, int lastSpan) {}

        Slice(SpanColumns columns, Cut from, Cut to, State state, long latestStartNanos) {
            this.columns = columns;
            this.from = from;
            this.to = to;
            this.arrivals = new TraceLayout.Arrivals(from.traces, from.spans, to.traces, to.spans);
            this.latestStartNanos = latestStartNanos;
            this.state = state;
        }

        private Content findContent() {
            int[] traceOf = columns.spanTrace;
            BitSet traces = new BitSet();
            BitSet later = new BitSet();
            BitSet withRoot = new BitSet();
            for (int span = from.firstSpan; span < to.spans; span++) {
                if (arrivals.has(traceOf[span], span)) {
                    (columns.spanStartNanos[span] <= latestStartNanos ? traces : later)
                            .set(traceOf[span]);
                    if (columns.spanParentId[span] == 0) {
                        withRoot.set(traceOf[span]);
                    }
                }
            }
            // A fragment without a root may continue an earlier trace, as a consumer does. In the
            // open slice, most such fragments are of new traces whose root is still on its way.
            if (state != State.OPEN) {
                later.andNot(withRoot);
                traces.or(later);
            }
            int spans = 0;
            int last = -1;
            for (int span = from.firstSpan; span < arrivals.toSpan() && !traces.isEmpty(); span++) {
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
            return from.millis;
        }

        @Override
        public TraceTable table() {
            int[] traces = content.get().traces.stream().toArray();
            return new SpanTable(columns, TraceLayout.of(columns, arrivals, traces));
        }

        @Override
        public SegmentSlice startingBy(long nanos) {
            Slice some = new Slice(columns, from, to, state, nanos);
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
                            value,
                            bytes + ENTRY_BYTES,
                            state == State.FINISHED
                                    && latestStartNanos == Long.MAX_VALUE
                                    && value instanceof TableFacts));
        }

        /** Some of the traces of the last slice stay the same while others arrive. */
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
