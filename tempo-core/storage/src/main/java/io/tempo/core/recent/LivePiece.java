package io.tempo.core.recent;

import io.tempo.core.columns.TraceTable;

/**
 * Some of the spans in memory, which no longer change, so that what follows from them can be kept
 * with them. A trace whose spans arrive late has a fragment in several pieces. Thread-safe.
 */
public interface LivePiece {
    int spanCount();

    /** When the first of its traces arrived, in unix milliseconds. */
    long firstArrivalMillis();

    /** Its spans as a table, made now; for one thread. */
    TraceTable table();

    /**
     * Those of its traces that have a span which starts by a time, in unix nanoseconds. It is the
     * piece itself if these have most of its spans.
     */
    LivePiece startingBy(long nanos);

    /** What was {@link #keep kept} under a key; null if it is not there any more. */
    <T> T kept(Object key, Class<T> type);

    /** Keeps an immutable value that takes so many heap bytes, as long as there is room. */
    void keep(Object key, Object value, long bytes);

    /** Equal for pieces that have the same spans. */
    Object identity();
}
