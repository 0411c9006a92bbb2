package io.tempo.core.search;

import io.tempo.core.model.TraceId;

/**
 * The sort key of a trace, or of a fragment of one, in a {@link TraceOrder}.
 *
 * @param startNanos unix time, unsigned
 * @param durationNanos unsigned
 */
public record TracePosition(TraceId traceId, long startNanos, long durationNanos) {

    /** Returns the sort key of a match. */
    public static TracePosition of(TraceMatch trace) {
        return new TracePosition(trace.traceId(), trace.startNanos(), trace.durationNanos());
    }
}
