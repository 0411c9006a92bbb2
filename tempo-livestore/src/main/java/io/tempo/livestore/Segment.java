package io.tempo.livestore;

import io.tempo.core.columns.ColumnSizes;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.SpanColumnsBuilder;
import io.tempo.core.otlp.OtlpColumnAppender;
import io.tempo.core.otlp.SpanBatch;

import java.lang.ref.WeakReference;
import java.time.Instant;
import java.util.HashSet;
import java.util.Locale;
import java.util.Set;
import java.util.UUID;

/**
 * Spans that are going to be one block. As the head it takes all new traces. Once it is cut it
 * drains: it takes only the spans of its own traces. Then it is closed, and waits to be written.
 * Everything but the final fields is guarded by the tenant's lock, except that the columns of a
 * closed segment may be read by all.
 */
final class Segment {

    /** Why a head was cut; also the label of the metric. */
    enum CutReason {
        IMMEDIATE,
        MAX_BLOCK_DURATION,
        MAX_BLOCK_BYTES,

        /** The next spans are of another section of the span log. */
        SECTION_END;

        String label() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** With fewer bytes of requests, the fixed cost of a block is much of its size. */
    private static final long SMALL_WIRE_BYTES = 1 << 20;

    /** Heap bytes of this object, its log and its appender, about. */
    private static final int FIXED_BYTES = 3000;

    final UUID blockId;
    final Instant created;

    /** Where the spans come from, and what keeps them safe. */
    final SegmentLog log;

    /** As {@link SegmentRecord.Carried}: this one's log is needed while those have theirs. */
    final Set<UUID> carriedFrom = new HashSet<>();

    final GrowingTraces growing = new GrowingTraces();
    final SegmentSlices slices = new SegmentSlices();

    private final SpanColumnsBuilder builder;
    private OtlpColumnAppender appender;
    private int appenderLimit;

    private SpanColumns columns;
    private WeakReference<LiveSnapshot> lastSnapshot = new WeakReference<>(null);

    private long minStartNanos = Long.MAX_VALUE;
    private long maxEndNanos = Long.MIN_VALUE;
    private long firstArrivalMillis = Long.MAX_VALUE;
    private long lastArrivalMillis = Long.MIN_VALUE;
    private long wireBytes;

    /** See {@link io.tempo.core.block.BlockMeta#hasPossibleDuplicates}. */
    boolean hasPossibleDuplicates;

    /** What the memory account was told. */
    long accountedBytes;

    /** The arrival of the last request before it was cut, in unix milliseconds. */
    long cutMillis = Long.MAX_VALUE;

    /** When writing the block may be tried again, and how often it has failed. */
    final Retry retry = new Retry();

    Segment(UUID blockId, Instant created, SegmentLog log) {
        this(blockId, created, log, new SpanColumnsBuilder());
    }

    /**
     * @param builder an empty one
     */
    Segment(UUID blockId, Instant created, SegmentLog log, SpanColumnsBuilder builder) {
        this.blockId = blockId;
        this.created = created;
        this.log = log;
        this.builder = builder;
        this.columns = builder.columns();
    }

    /**
     * Appends the spans of a request: all of them, or, if it fails, none that anybody sees. After a
     * failure nothing more must be appended.
     *
     * @param spans ordinals of the spans to append, ascending
     */
    void append(
            SpanBatch batch,
            int[] spans,
            int maxAttributeBytes,
            long firstArrival,
            long lastArrival) {
        if (appender == null || appenderLimit != maxAttributeBytes) {
            appender = new OtlpColumnAppender(builder, maxAttributeBytes);
            appenderLimit = maxAttributeBytes;
        }
        int before = columns.spanCount;
        appender.begin(batch);
        for (int span : spans) {
            appender.append(span);
        }
        appender.end();
        columns = builder.columns();
        noteTimes(before);
        slices.appended(columns, builder.memoryBytes(), lastArrival);
        wireBytes += (long) batch.wireBytes() * spans.length / Math.max(1, batch.spanCount());
        firstArrivalMillis = Math.min(firstArrivalMillis, firstArrival);
        lastArrivalMillis = Math.max(lastArrivalMillis, lastArrival);
    }

    private void noteTimes(int from) {
        long min = minStartNanos;
        long max = maxEndNanos;
        for (int s = from; s < columns.spanCount; s++) {
            long start = columns.spanStartNanos[s];
            min = Math.min(min, start);
            max = Math.max(max, start + columns.spanDurationNanos[s]);
        }
        minStartNanos = min;
        maxEndNanos = Math.max(max, min);
    }

    SpanColumns columns() {
        return columns;
    }

    boolean isEmpty() {
        return columns.spanCount == 0;
    }

    /** Heap bytes held, about. */
    long memoryBytes() {
        return FIXED_BYTES + builder.memoryBytes() + growing.memoryBytes() + log.memoryBytes();
    }

    /** Whether it has so few spans that a block of them is mostly overhead. */
    boolean isSmall() {
        return wireBytes < SMALL_WIRE_BYTES;
    }

    /** How much of the columns is in use. */
    ColumnSizes sizes() {
        return builder.sizes();
    }

    /** Bytes of the requests. */
    long wireBytes() {
        return wireBytes;
    }

    long firstArrivalMillis() {
        return firstArrivalMillis;
    }

    long lastArrivalMillis() {
        return lastArrivalMillis;
    }

    boolean hasTrace(long idHigh, long idLow) {
        return builder.hasTrace(idHigh, idLow);
    }

    /** What queries see now. Shared by all who ask until something changes. */
    LiveSnapshot snapshot(LiveTenant tenant) {
        LiveSnapshot last = lastSnapshot.get();
        if (last == null || !last.shows(columns)) {
            last = new LiveSnapshot(tenant, blockId, columns, slices, minStartNanos, maxEndNanos, hasPossibleDuplicates);
            lastSnapshot = new WeakReference<>(last);
        }
        return last;
    }
}
