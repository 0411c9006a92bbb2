package io.tempo.livestore;

import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.SpanCopier;
import io.tempo.core.columns.SpanTable;
import io.tempo.core.columns.TraceIdTable;
import io.tempo.core.columns.TraceLayout;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.memory.MemoryRefusedException;
import io.tempo.core.model.TraceId;
import io.tempo.core.model.TraceIds;
import io.tempo.core.recent.LivePart;
import io.tempo.core.recent.RecentPart;
import io.tempo.core.recent.SegmentSlice;

import java.lang.ref.WeakReference;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;

/**
 * A segment as it was at one moment. Queries that see this moment share its table until it
 * is garbage-collected. Thread-safe.
 */
final class LiveSnapshot implements LivePart {

    private final LiveTenant tenant;
    private final UUID blockId;
    private final SegmentSlices slices;

    /** Null once this has expired. */
    private volatile SpanColumns held;

    /** The ids of its traces once it has expired: high halves, low halves. */
    private volatile long[][] evictedIds;

    private final int traceCount;
    private final int spanCount;
    private final long startNanos;
    private final long endNanos;
    private final boolean hasPossibleDuplicates;
    private Derived derived = new Derived();

    /** What is computed from the columns; shared with the {@link #readable} copies. */
    private static final class Derived {
        WeakReference<SpanTable> table = new WeakReference<>(null);
        volatile WeakReference<TraceIdTable> index = new WeakReference<>(null);
    }

    LiveSnapshot(
            LiveTenant tenant,
            UUID blockId,
            SpanColumns columns,
            SegmentSlices slices,
            long startNanos,
            long endNanos,
            boolean hasPossibleDuplicates) {
        this.hasPossibleDuplicates = hasPossibleDuplicates;
        this.slices = slices;
        this.tenant = tenant;
        this.blockId = blockId;
        this.held = columns;
        this.traceCount = columns.traceCount;
        this.spanCount = columns.spanCount;
        this.startNanos = startNanos;
        this.endNanos = endNanos;
    }

    @Override
    public RecentPart readable() {
        SpanColumns columns = held;
        if (columns == null) {
            return tenant.part(blockId).map(RecentPart::readable).orElse(this);
        }
        LiveSnapshot copy = new LiveSnapshot(tenant, blockId, columns, slices, startNanos, endNanos, hasPossibleDuplicates);
        copy.derived = derived;
        return copy;
    }

    /** Whether this is what these arrays hold. */
    boolean shows(SpanColumns otherColumns) {
        return held == otherColumns;
    }

    /** Frees the columns, as soon as running scans of them have ended. */
    void expire() {
        SpanColumns columns = held;
        if (columns != null) {
            evictedIds =
                    new long[][] {
                        Arrays.copyOf(columns.traceIdHigh, traceCount),
                        Arrays.copyOf(columns.traceIdLow, traceCount)
                    };
            held = null;
        }
    }

    @Override
    public Optional<TraceIds> evictedTraces() {
        long[][] ids = evictedIds;
        if (ids == null) {
            return Optional.empty();
        }
        return Optional.of(
                TraceIds.of(
                        IntStream.range(0, traceCount)
                                .mapToObj(t -> new TraceId(ids[0][t], ids[1][t]))
                                .toList()));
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
    public boolean hasPossibleDuplicates() {
        return hasPossibleDuplicates;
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
    public TraceTable table() {
        SpanColumns columns = columns();
        synchronized (derived) {
            SpanTable shared = derived.table.get();
            if (shared == null) {
                shared = new SpanTable(columns);
                derived.table = new WeakReference<>(shared);
            }
            return shared;
        }
    }

    /** A page of a busy server ends before most spans in memory, which then need no sorting. */
    @Override
    public Optional<TraceTable> tableUntil(long nanos) {
        if (nanos >= endNanos) {
            return Optional.of(table());
        }
        SpanColumns columns = columns();
        BitSet traces = new BitSet();
        for (int span = 0; span < spanCount; span++) {
            if (columns.spanStartNanos[span] <= nanos) {
                traces.set(columns.spanTrace[span]);
            }
        }
        return 2 * traces.cardinality() > traceCount ? Optional.of(table()) : tableOf(columns, traces.stream().toArray());
    }

    @Override
    public List<SegmentSlice> slices() {
        return slices.of(columns());
    }

    @Override
    public List<SegmentSlice> slices(long queryStartNanos, long completeNanos) {
        return slices.of(columns(), queryStartNanos, completeNanos);
    }

    /** Sorts only the spans of these traces. */
    @Override
    public Optional<TraceTable> table(TraceIds ids) {
        SpanColumns columns = columns();
        return tableOf(columns, IntStream.range(0, traceCount).filter(trace -> ids.contains(columns.traceId(trace))).toArray());
    }

    private static Optional<TraceTable> tableOf(SpanColumns columns, int[] traces) {
        return Optional.of(traces)
                .filter(some -> some.length > 0)
                .<TraceTable>map(some -> new SpanTable(columns, TraceLayout.of(columns, some)))
                .filter(table -> table.traceCount() > 0);
    }

    @Override
    public boolean contains(TraceId id) {
        SpanColumns columns = columns();
        // Who asks this asks for many traces.
        TraceIdTable made = derived.index.get();
        if (made == null) {
            made = TraceIdTable.of(columns);
            derived.index = new WeakReference<>(made);
        }
        return made.find(id.high(), id.low()) >= 0;
    }

    @Override
    public SpanColumns find(TraceId id) {
        SpanColumns columns = columns();
        int trace = trace(columns, id);
        if (trace < 0) {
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
        TraceIdTable made = derived.index.get();
        if (made != null) {
            return made.find(id.high(), id.low());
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
}
