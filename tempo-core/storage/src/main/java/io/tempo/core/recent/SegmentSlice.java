package io.tempo.core.recent;

import io.tempo.core.columns.TraceTable;

/**
 * An immutable slice of a live-store's in-memory spans, with a cache for values derived from it. A
 * trace whose spans arrive late has a fragment in several slices. Thread-safe.
 */
public interface SegmentSlice {
    int spanCount();

    /** The arrival time of the first trace, in unix milliseconds. */
    long firstArrivalMillis();

    /** Builds a new table of the spans. The table is not thread-safe. */
    TraceTable table();

    /**
     * Returns the traces that may have begun by {@code nanos} (unix time), or this whole slice if
     * it is small, or if those traces have most of its spans.
     */
    SegmentSlice startingBy(long nanos);

    /** Returns the value that was {@link #keep cached} under the key; null if it was evicted. */
    <T> T kept(Object key, Class<T> type);

    /** Caches an immutable value that takes {@code bytes} of heap, as long as there is room. */
    void keep(Object key, Object value, long bytes);

    /** Returns a cache key that is equal for slices with the same spans. */
    Object identity();
}
