package io.tempo.core.recent;

import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.model.TraceId;
import io.tempo.core.model.TraceIds;

import java.util.List;
import java.util.Optional;

/**
 * Spans in memory, as they were when the view was opened. If only views still hold them and ingest
 * needs the memory, they are evicted, so read them through {@link #readable}. Thread-safe.
 */
public non-sealed interface LivePart extends RecentPart {

    int traceCount();

    int spanCount();

    /** The traces as a table, made now; for one thread. */
    TraceTable table();

    /**
     * Returns the {@link #table()}, possibly without the traces that start after a time in Unix
     * nanoseconds; empty if all do.
     */
    default Optional<TraceTable> tableUntil(long nanos) {
        return Optional.of(table());
    }

    /** The given traces that this part has, as a table; empty if it has none. Not thread-safe. */
    default Optional<TraceTable> table(TraceIds ids) {
        return table().only(ids);
    }

    /**
     * Returns the traces that this part had, if it was evicted. Its replacement from {@link
     * #readable} can have more, which a query did not see when it looked for split traces.
     */
    default Optional<TraceIds> evictedTraces() {
        return Optional.empty();
    }

    /** Returns the spans in slices. Only the last slice differs from those of later views. */
    List<SegmentSlice> slices();

    /**
     * Returns the {@link #slices()} for a query that opens a new view for each job. While spans
     * arrive, each view has another last slice, whose cached values are of no use to the next. So
     * this returns the slices of an earlier view if that has all the spans that the query needs.
     * Both times are values of {@link System#nanoTime}.
     *
     * @param queryStartNanos the query needs the spans that were acknowledged before this time
     * @param completeNanos this view has all spans that were acknowledged before this time
     */
    default List<SegmentSlice> slices(long queryStartNanos, long completeNanos) {
        return slices();
    }

    /** Whether there are spans of a trace; for asking about many traces. */
    boolean contains(TraceId id);

    /** The spans of one trace, in order of arrival; null if there are none. */
    SpanColumns find(TraceId id);
}
