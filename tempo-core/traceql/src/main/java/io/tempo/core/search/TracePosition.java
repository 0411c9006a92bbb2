package io.tempo.core.search;

import io.tempo.core.model.TraceId;

/**
 * All that decides where a trace, or a fragment of one, stands in a {@link TraceOrder}.
 *
 * @param startNanos unix time, unsigned
 * @param durationNanos unsigned
 */
public record TracePosition(TraceId traceId, long startNanos, long durationNanos) {

    /** Where a match stands. */
    public static TracePosition of(TraceMatch trace) {
        return new TracePosition(trace.traceId(), trace.startNanos(), trace.durationNanos());
    }
}
