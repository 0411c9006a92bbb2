package io.tempo.core.index.tracerows;

import io.tempo.core.cause.Outcome;
import io.tempo.core.cause.Verdict;

/**
 * A span at which two parts of a trace may meet: an orphan, whose parent is missing in its part, or
 * a span that may be the parent of an orphan in another part.
 *
 * @param id the {@linkplain SpanRows#shortId short id} of the span
 * @param parentId of an orphan, the short id of its parent; else 0
 * @param second when the span started, in unix time
 * @param duration a bucket of {@link Durations}
 * @param outcome of an orphan, that of the {@link Verdict} on it and its siblings
 * @param cause the position of that verdict's cause among the errors of the part; -1 without one
 */
public record BoundarySpan(
        SpanType type,
        int id,
        int parentId,
        long second,
        int duration,
        Outcome outcome,
        Verdict.Reach reach,
        int cause) {
    /** A span of the trace in a row, which may be the parent of an orphan. */
    public static BoundarySpan ofParent(TraceRows traces, int row, SpanRows chunk, int span) {
        return new BoundarySpan(
                traces.spanType(chunk.type(span)),
                chunk.id(span),
                0,
                traces.second(row) + chunk.second(span),
                chunk.duration(span),
                Outcome.NO_ERRORS,
                Verdict.Reach.OTHER,
                -1);
    }

    public boolean isOrphan() {
        return parentId != 0;
    }
}
