package io.tempo.core.facts;

import io.tempo.core.cause.ErrorAnalysis;
import io.tempo.core.cause.TraceOutcome;

/**
 * A span at which two fragments of a split trace may connect. A fragment consists of the spans that
 * a trace has in one block or segment. A boundary span is either an orphan, whose parent is not in
 * its fragment, or a possible parent of an orphan in another fragment.
 *
 * @param id the {@linkplain SpanFacts#shortId short id} of the span
 * @param parentId for an orphan, the short id of its parent; otherwise 0
 * @param second the start of the span, in Unix seconds
 * @param duration a bucket of {@link DurationBuckets}
 * @param outcome for an orphan, the outcome of the {@link ErrorAnalysis} on it and its siblings
 * @param cause the index of that verdict's cause among the fragment's errors; -1 if it has none. If
 *     all spans of a fragment are listed as possible parents, the index of the span's own parent
 */
public record BoundarySpan(
        SpanDimensions type,
        int id,
        int parentId,
        long second,
        int duration,
        TraceOutcome outcome,
        ErrorAnalysis.Reach reach,
        int cause) {
    /**
     * Describes a span of the trace in {@code row} as a possible parent of a span that is stored in
     * another block.
     */
    public static BoundarySpan ofParent(TraceFacts traces, int row, SpanFacts chunk, int span) {
        return ofParent(traces, row, chunk, span, -1);
    }

    /**
     * Creates the boundary span of a parent, with the index of its own parent among the trace's
     * spans, or -1.
     */
    public static BoundarySpan ofParent(
            TraceFacts traces, int row, SpanFacts chunk, int span, int parent) {
        return new BoundarySpan(
                traces.spanType(chunk.type(span)),
                chunk.id(span),
                0,
                traces.second(row) + chunk.second(span),
                chunk.duration(span),
                TraceOutcome.NO_ERRORS,
                ErrorAnalysis.Reach.OTHER,
                parent);
    }

    /**
     * Returns whether this span's parent is missing from its fragment. If not, the span is a
     * possible parent.
     */
    public boolean isOrphan() {
        return parentId != 0;
    }
}
