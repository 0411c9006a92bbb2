package io.tempo.querier.remote;

import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.SpanCopier;
import io.tempo.core.columns.SpanTable;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.model.TraceId;
import io.tempo.core.recent.LivePart;
import io.tempo.core.recent.SegmentSlice;
import io.tempo.core.testing.Traces;

import java.util.List;
import java.util.UUID;

/** Spans in memory as a part of recent data. */
public record MemoryPart(UUID blockId, SpanColumns columns) implements LivePart, SegmentSlice {

    @Override
    public long startNanos() {
        long start = Long.MAX_VALUE;
        for (int s = 0; s < columns.spanCount; s++) {
            start = Math.min(start, columns.spanStartNanos[s]);
        }
        return start;
    }

    @Override
    public long endNanos() {
        long end = Long.MIN_VALUE;
        for (int s = 0; s < columns.spanCount; s++) {
            end = Math.max(end, columns.spanStartNanos[s] + columns.spanDurationNanos[s]);
        }
        return end;
    }

    @Override
    public int traceCount() {
        return columns.traceCount;
    }

    @Override
    public int spanCount() {
        return columns.spanCount;
    }

    @Override
    public TraceTable table() {
        return new SpanTable(columns);
    }

    @Override
    public List<SegmentSlice> slices() {
        return List.of(this);
    }

    @Override
    public long firstArrivalMillis() {
        return 0;
    }

    @Override
    public SegmentSlice startingBy(long nanos) {
        return this;
    }

    @Override
    public <T> T kept(Object key, Class<T> type) {
        return null;
    }

    @Override
    public void keep(Object key, Object value, long bytes) {}

    @Override
    public Object identity() {
        return this;
    }

    @Override
    public boolean contains(TraceId id) {
        return trace(id) >= 0;
    }

    @Override
    public SpanColumns find(TraceId id) {
        int trace = trace(id);
        if (trace < 0) {
            return null;
        }
        int[] spans = Traces.spansOf(columns, trace);
        return SpanCopier.select(columns, spans, spans.length);
    }

    private int trace(TraceId id) {
        for (int t = 0; t < columns.traceCount; t++) {
            if (columns.traceId(t).equals(id)) {
                return t;
            }
        }
        return -1;
    }
}
