package io.tempo.core.recent;

import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.model.TraceId;

/**
 * Spans in memory, as they were when the view was opened. If only views still hold them and ingest
 * needs the memory, they are evicted, so read them through {@link #readable}. Thread-safe.
 */
public non-sealed interface LivePart extends RecentPart {

    int traceCount();

    int spanCount();

    /** The traces as a table, made now; for one thread. */
    TraceTable table();

    /** Whether there are spans of a trace; for asking about many traces. */
    boolean contains(TraceId id);

    /** The spans of one trace, in order of arrival; null if there are none. */
    SpanColumns find(TraceId id);
}
