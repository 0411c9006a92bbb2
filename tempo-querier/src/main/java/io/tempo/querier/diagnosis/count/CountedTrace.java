package io.tempo.querier.diagnosis.count;

import io.tempo.core.cause.Outcome;
import io.tempo.core.index.tracerows.ErrorRow;
import io.tempo.core.index.tracerows.SpanType;
import io.tempo.core.index.tracerows.TraceRows;

import java.util.List;

/**
 * A trace as the diagnosis counts it. It is either stored in one piece, or was joined from its
 * fragments (its spans in different blocks or segments). Its top span is its root or, if the root
 * is missing, the span that stands in for the root.
 */
public interface CountedTrace {
    /** Returns the table of rows that contains the fragment with the trace's top span. */
    TraceRows rows();

    /** Returns the number, in {@link #rows}, of the fragment that has the trace's top span. */
    int row();

    Outcome outcome();

    /**
     * Returns the spans in which errors began. If one is the cause of the trace's outcome, it comes
     * first.
     */
    List<ErrorRow> errors();

    /**
     * Returns whether the trace is background work ({@link io.tempo.core.cause.Background}), which
     * does not count as a request.
     */
    boolean isBackground();

    /** Returns whether the trace contains the parent of each of its spans. */
    boolean isComplete();

    /**
     * Returns whether the outcome and the errors are certain. They are a guess if the rows of a
     * split trace lack details that only its full spans have.
     */
    boolean isSure();

    int spanCount();

    /**
     * Returns the route or operation that names the request when the top span is named only by an
     * HTTP method, such as "GET"; otherwise null.
     */
    default SpanType name() {
        return rows().name(row());
    }

    /** Returns the span type of the root, or of the topmost span if the root is missing. */
    default SpanType top() {
        return rows().spanType(rows().top(row()));
    }
}
