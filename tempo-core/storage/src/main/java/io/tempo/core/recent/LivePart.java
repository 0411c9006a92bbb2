package io.tempo.core.recent;

import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.model.TraceId;

/** Spans in memory, as they were when the view was opened. Thread-safe. */
public non-sealed interface LivePart extends RecentPart {

    /**
     * Whether the spans were evicted: ingest needed the memory, and only views still held them.
     * Reading them throws an {@link java.io.UncheckedIOException} then; a new view has them.
     */
    default boolean isExpired() {
        return false;
    }

    int traceCount();

    int spanCount();

    /** The traces as a table, made now; for one thread. */
    TraceTable table();

    /** Whether there are spans of a trace; for asking about many traces. */
    boolean contains(TraceId id);

    /** The spans of one trace, in order of arrival; null if there are none. */
    SpanColumns find(TraceId id);
}
