package io.tempo.core.calls;

import io.tempo.core.model.SpanOutcome;
import io.tempo.core.traceql.SpanKind;

/** The spans among which {@link CallFinder} looks for calls, numbered from 0. */
public interface CallSpans {

    /** The parent of each span, or -1. The array is not changed. */
    int[] parents();

    boolean is(int span, SpanKind kind);

    SpanOutcome outcome(int span);

    /** False only if no span is that of a sidecar. */
    boolean mayHaveSidecars();

    /** Returns a span's proxy role, which needs to be correct only for sidecars. */
    ProxyRole role(int span);

    /** Whether a span is work of another service than that of a span above it. */
    boolean entersService(int span, int above);

    /** Whether a client span is only a step of a call; see {@link CallStep}. */
    boolean isStep(int span);

    /** Whether a client or producer span says what it calls. */
    boolean namesTarget(int span);
}
