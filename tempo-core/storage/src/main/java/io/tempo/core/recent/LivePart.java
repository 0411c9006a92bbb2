package io.tempo.core.recent;

import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.model.TraceId;
import io.tempo.core.model.TraceIds;

import java.util.Optional;
import java.util.function.Supplier;

/**
 * Spans in memory, as they were when the view was opened. If only views still hold them and ingest
 * needs the memory, they are evicted, so read them through {@link #readable}. Thread-safe.
 */
public non-sealed interface LivePart extends RecentPart {

    int traceCount();

    int spanCount();

    /** The traces as a table, made now; for one thread. */
    TraceTable table();

    /** The given traces that this part has, as a table; empty if it has none. For one thread. */
    default Optional<TraceTable> table(TraceIds ids) {
        return table().only(ids);
    }

    /**
     * The traces that it had, if it was evicted. What {@link #readable} gives instead can have more,
     * which a query has not seen when it looked for split traces.
     */
    default Optional<TraceIds> evictedTraces() {
        return Optional.empty();
    }

    /**
     * The one instance of a class for all queries that see the same spans of this part.
     *
     * @param create quick, and called without a guarantee that its result is kept
     */
    default <T> T derived(Class<T> type, Supplier<T> create) {
        return create.get();
    }

    /** Whether there are spans of a trace; for asking about many traces. */
    boolean contains(TraceId id);

    /** The spans of one trace, in order of arrival; null if there are none. */
    SpanColumns find(TraceId id);
}
