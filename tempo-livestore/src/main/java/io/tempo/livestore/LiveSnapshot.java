package io.tempo.livestore;

import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.SpanCopier;
import io.tempo.core.columns.SpanTable;
import io.tempo.core.columns.TraceLayout;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.memory.MemoryRefusedException;
import io.tempo.core.model.TraceId;
import io.tempo.core.recent.LivePart;

import java.lang.ref.WeakReference;
import java.util.Arrays;
import java.util.UUID;

/**
 * A segment as it was at one moment. Queries that see this moment share its table until it
 * is garbage-collected. Thread-safe.
 */
final class LiveSnapshot implements LivePart {

    private final UUID blockId;

    /** Null once this has expired. */
    private volatile SpanColumns held;

    /** Traces that are in another segment now; shorter than the traces are many, or as long. */
    private final boolean[] carried;

    private final int traceCount;
    private final int spanCount;
    private final long startNanos;
    private final long endNanos;
    private WeakReference<SpanTable> table = new WeakReference<>(null);
    private volatile WeakReference<TraceIndex> index = new WeakReference<>(null);

    LiveSnapshot(
            UUID blockId,
            SpanColumns columns,
            boolean[] carried,
            int carriedTraces,
            int carriedSpans,
            long startNanos,
            long endNanos) {
        this.blockId = blockId;
        this.held = columns;
        this.carried = carried;
        this.traceCount = columns.traceCount - carriedTraces;
        this.spanCount = columns.spanCount - carriedSpans;
        this.startNanos = startNanos;
        this.endNanos = endNanos;
    }

    /** Whether this is what these arrays hold. */
    boolean shows(SpanColumns otherColumns, boolean[] otherCarried) {
        return held == otherColumns && carried == otherCarried;
    }

    /** Frees the columns, as soon as running scans of them have ended. */
    void expire() {
        held = null;
    }

    boolean isExpired() {
        return held == null;
    }

    private SpanColumns columns() {
        SpanColumns columns = held;
        if (columns == null) {
            throw MemoryRefusedException.overloaded(
                    "ingest needed the memory of recent spans before the query had read them");
        }
        return columns;
    }

    @Override
    public UUID blockId() {
        return blockId;
    }

    @Override
    public long startNanos() {
        return startNanos;
    }

    @Override
    public long endNanos() {
        return endNanos;
    }

    @Override
    public int traceCount() {
        return traceCount;
    }

    @Override
    public int spanCount() {
        return spanCount;
    }

    @Override
    public synchronized TraceTable table() {
        SpanColumns columns = columns();
        SpanTable shared = table.get();
        if (shared == null) {
            shared = new SpanTable(columns, layout(columns));
            table = new WeakReference<>(shared);
        }
        return shared;
    }

    private TraceLayout layout(SpanColumns columns) {
        if (traceCount == columns.traceCount) {
            return TraceLayout.of(columns);
        }
        int[] traces = new int[traceCount()];
        int n = 0;
        for (int t = 0; t < columns.traceCount; t++) {
            if (!isCarried(t)) {
                traces[n++] = t;
            }
        }
        return TraceLayout.of(columns, traces);
    }

    @Override
    public boolean contains(TraceId id) {
        SpanColumns columns = columns();
        // Who asks this asks for many traces.
        TraceIndex made = index.get();
        if (made == null) {
            made = new TraceIndex(columns);
            index = new WeakReference<>(made);
        }
        int trace = made.find(id);
        return trace >= 0 && !isCarried(trace);
    }

    @Override
    public SpanColumns find(TraceId id) {
        SpanColumns columns = columns();
        int trace = trace(columns, id);
        if (trace < 0 || isCarried(trace)) {
            return null;
        }
        int[] spans = new int[64];
        int n = 0;
        int[] spanTrace = columns.spanTrace;
        for (int s = 0; s < columns.spanCount; s++) {
            if (spanTrace[s] == trace) {
                if (n == spans.length) {
                    spans = Arrays.copyOf(spans, n * 2);
                }
                spans[n++] = s;
            }
        }
        return n == 0 ? null : SpanCopier.select(columns, spans, n);
    }

    private int trace(SpanColumns columns, TraceId id) {
        TraceIndex made = index.get();
        if (made != null) {
            return made.find(id);
        }
        long high = id.high();
        long low = id.low();
        for (int t = 0; t < columns.traceCount; t++) {
            if (columns.traceIdLow[t] == low && columns.traceIdHigh[t] == high) {
                return t;
            }
        }
        return -1;
    }

    private boolean isCarried(int trace) {
        return trace < carried.length && carried[trace];
    }
}
