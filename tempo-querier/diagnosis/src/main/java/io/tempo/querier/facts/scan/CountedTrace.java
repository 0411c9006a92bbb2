package io.tempo.querier.facts.scan;

import io.tempo.core.cause.TraceOutcome;
import io.tempo.core.facts.ErrorFact;
import io.tempo.core.facts.SpanDimensions;
import io.tempo.core.facts.TraceFacts;

import java.util.List;

/**
 * A trace as the diagnosis counts it. It is either stored in one piece, or was joined from its
 * fragments (its spans in different blocks, or in blocks and memory). Its top span is its root or,
 * if the root is missing, the span that stands in for the root.
 */
public interface CountedTrace {
    /**
     * Returns the facts of the traces in the row group that holds this trace's root (or topmost)
     * span.
     */
    TraceFacts facts();

    /** Returns this trace's row number in {@link #facts}. */
    int row();

    TraceOutcome outcome();

    /**
     * Returns the spans in which errors began. If one is the cause of the trace's outcome, it comes
     * first.
     */
    List<ErrorFact> errors();

    /**
     * Returns whether the trace is background work ({@link
     * io.tempo.core.cause.BackgroundTraceDetector}), which does not count as a request.
     */
    boolean isBackground();

    /** Returns whether the trace contains the parent of each of its spans. */
    boolean isComplete();

    /**
     * Returns whether the trace's outcome and errors are certain. For a trace that is stored in
     * several blocks, they are inferred from each block's index. An index lacks most error texts
     * and exact times, so the result is sometimes a guess.
     */
    boolean isSure();

    int spanCount();

    /**
     * If the root span is named only by an HTTP method, such as "GET", returns the type of the span
     * below it whose route or operation names the request; otherwise null.
     */
    default SpanDimensions name() {
        return facts().name(row());
    }

    /** Returns the span type of the root, or of the topmost span if the root is missing. */
    default SpanDimensions top() {
        return facts().spanType(facts().top(row()));
    }
}
