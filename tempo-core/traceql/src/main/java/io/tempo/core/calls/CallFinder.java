package io.tempo.core.calls;

import io.tempo.core.model.SpanOutcome;
import io.tempo.core.traceql.SpanKind;

/**
 * Chooses the spans that stand for calls, in time linear in the spans. {@link SidecarFilter} are
 * skipped. Each call is represented by exactly one span, which is one of these:
 *
 * <ul>
 *   <li>a span whose caller has another service. The call has the worse outcome of its two ends;
 *   <li>a client span with no call below it, since one library often wraps another;
 *   <li>a client or producer span with an error, if no call below it has one.
 * </ul>
 */
public final class CallFinder {

    private static final byte CALL_BELOW = 1;
    private static final byte ERROR_BELOW = 2;

    private final CallSpans spans;
    private final SidecarFilter sidecars;
    private final int[] callers;
    private final boolean[] entersService;
    private final byte[] below;

    public CallFinder(CallSpans spans) {
        this.spans = spans;
        sidecars = SidecarFilter.of(spans);
        callers = sidecars.callers();
        entersService = new boolean[callers.length];
        below = new byte[callers.length];
        for (int span = 0; span < callers.length; span++) {
            entersService[span] =
                    callers[span] >= 0
                            && !isSkipped(span)
                            && spans.entersService(span, callers[span]);
        }
        for (int span = 0; span < callers.length; span++) {
            if (entersService[span]
                    || (spans.is(span, SpanKind.SERVER) && !isSkipped(span))
                    || mayCall(span)) {
                markAbove(span, hasError(worseEnd(span)) ? CALL_BELOW | ERROR_BELOW : CALL_BELOW);
            }
        }
    }

    SidecarFilter sidecars() {
        return sidecars;
    }

    /** The span's parent, or the span above the sidecars that are between; -1 if there is none. */
    public int callerOf(int span) {
        return callers[span];
    }

    /** Whether a span is that of a sidecar which only passes a call on. */
    public boolean isSkipped(int span) {
        return sidecars.skipped().get(span);
    }

    /** Whether a span stands for a call that it makes, and that no span answers. */
    public boolean isUnanswered(int span) {
        return mayCall(span)
                && (below[span] & (hasError(span) ? ERROR_BELOW : CALL_BELOW)) == 0
                && (spans.namesTarget(span) || (hasError(span) && !entersService[span]));
    }

    /** Whether a span answers a call of another service. */
    public boolean isAnswer(int span) {
        return entersService[span];
    }

    /** The span that has the outcome of the call for which a span stands: itself, or its caller. */
    public int worseEnd(int span) {
        int caller = callers[span];
        return entersService[span]
                        && (spans.is(caller, SpanKind.CLIENT)
                                || spans.is(caller, SpanKind.PRODUCER))
                        && (!hasError(span) || spans.outcome(caller) == SpanOutcome.FAILED)
                ? caller
                : span;
    }

    /**
     * Sets flags in {@link #below} for the ancestors of a span, up to the span at which their
     * service was entered.
     */
    private void markAbove(int span, int flags) {
        int at = callers[span];
        while (at >= 0 && (below[at] & flags) != flags) {
            below[at] |= (byte) flags;
            at = entersService[at] ? -1 : callers[at];
        }
    }

    private boolean mayCall(int span) {
        return spans.is(span, SpanKind.CLIENT)
                ? !isSkipped(span) && !spans.isStep(span)
                : spans.is(span, SpanKind.PRODUCER) && hasError(span);
    }

    private boolean hasError(int span) {
        return spans.outcome(span) != SpanOutcome.OK;
    }
}
