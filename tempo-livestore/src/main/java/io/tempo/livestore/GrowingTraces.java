package io.tempo.livestore;

import io.tempo.core.columns.SpanColumns;

import java.util.Arrays;
import java.util.BitSet;

/**
 * Estimates how long the traces of a segment will keep receiving spans. A trace grows until it has
 * been idle for {@code max_trace_idle}, or active for {@code max_trace_live}. Times are Unix
 * milliseconds. Guarded by the tenant's lock.
 */
final class GrowingTraces {

    /**
     * For each trace, by ordinal: when its first span after a pause arrived, and when its last one
     * did.
     */
    private long[] activeSince = {};

    private long[] lastSeen = {};
    private final BitSet continued = new BitSet();
    private long untilMillis = Long.MIN_VALUE;

    /**
     * Notes that the spans from an ordinal on have just arrived.
     *
     * @param cutMillis a trace that wakes up after this time does not keep the segment open; the
     *     largest number for a head
     * @return how many traces got their first span after that time
     */
    int add(
            SpanColumns columns,
            int fromSpan,
            long now,
            long cutMillis,
            LiveStoreSettings settings) {
        if (columns.traceCount > lastSeen.length) {
            lastSeen = Arrays.copyOf(lastSeen, 2 * columns.traceCount);
            activeSince = Arrays.copyOf(activeSince, lastSeen.length);
        }
        long idle = settings.maxTraceIdle().toMillis();
        long live = settings.maxTraceLive().toMillis();
        int before = continued.cardinality();
        for (int span = fromSpan; span < columns.spanCount; span++) {
            int trace = columns.spanTrace[span];
            if (now - lastSeen[trace] >= idle) {
                activeSince[trace] = now;
            }
            if (cutMillis != Long.MAX_VALUE) {
                continued.set(trace);
            }
            lastSeen[trace] = now;
            if (activeSince[trace] <= cutMillis) {
                untilMillis =
                        Math.max(untilMillis, Math.min(now + idle, activeSince[trace] + live));
            }
        }
        return continued.cardinality() - before;
    }

    boolean anyAt(long now) {
        return now < untilMillis;
    }

    long memoryBytes() {
        return 2L * Long.BYTES * lastSeen.length;
    }
}
