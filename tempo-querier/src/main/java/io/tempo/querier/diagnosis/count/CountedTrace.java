package io.tempo.querier.diagnosis.count;

import io.tempo.core.cause.Outcome;
import io.tempo.core.index.tracerows.ErrorRow;
import io.tempo.core.index.tracerows.SpanType;
import io.tempo.core.index.tracerows.TraceRows;

import java.util.List;

/** A trace as pages count it, whether it is whole or was joined from its parts. */
public interface CountedTrace {
    /** The rows that have its top span. */
    TraceRows rows();

    /** The row of the part that has its top span. */
    int row();

    Outcome outcome();

    /** The spans in which errors began; the cause is the first, if there is one. */
    List<ErrorRow> errors();

    /** Whether it is {@link io.tempo.core.cause.Background}, and so no request. */
    boolean isBackground();

    /** Whether the parent of each of its spans is there. */
    boolean isComplete();

    /** Whether its outcome and its errors are certainly those that its spans would give. */
    boolean isSure();

    int spanCount();

    /** The route or operation below a top span whose name is only an HTTP method; or null. */
    default SpanType name() {
        return rows().name(row());
    }

    /** The type of its root; if that is missing, of its top span. */
    default SpanType top() {
        return rows().spanType(rows().top(row()));
    }
}
