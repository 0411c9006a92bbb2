package io.tempo.core.calls;

import io.tempo.core.model.SpanOutcome;
import io.tempo.core.traceql.SpanKind;

import java.util.Arrays;
import java.util.BitSet;

/**
 * Takes the sidecars of a service mesh out of the calls between applications, in time linear in the
 * spans. A sidecar's span stays if it is the only record of its application or of a call, or if it
 * failed without passing the call on. A span that is not known to be inbound or outbound also
 * stays, unless it has an application's span below it.
 *
 * @param callers for each span its nearest ancestor that stays, or -1; for one that is skipped, its
 *     parent
 * @param skipped the spans that stand for no call and no request
 */
// The arrays have a number for each span, and are never compared.
@SuppressWarnings("ArrayRecordComponent")
public record SidecarFilter(int[] callers, BitSet skipped) {

    /** The most sidecar spans that one call passes through. The limit also breaks cycles. */
    private static final int MAX_SPANS = 16;

    private static final int APPLICATION_BELOW = 1;
    private static final int INBOUND_BELOW = 2;
    private static final int HIDDEN_APPLICATION_BELOW = 4;

    static SidecarFilter of(CallSpans spans) {
        int[] parents = spans.parents();
        BitSet skipped = new BitSet();
        if (!spans.mayHaveSidecars()) {
            return new SidecarFilter(parents, skipped);
        }
        ProxyRole[] roles = new ProxyRole[parents.length];
        Arrays.setAll(roles, spans::role);
        byte[] below = new byte[parents.length];
        int[] applications = new int[parents.length];
        for (int span = 0; span < parents.length; span++) {
            int flag =
                    !roles[span].isSidecar()
                            ? APPLICATION_BELOW
                            : roles[span] == ProxyRole.INBOUND ? INBOUND_BELOW : 0;
            int at = parents[span];
            boolean isHidden = false;
            for (int child = span, depth = 0;
                    at >= 0 && roles[at].isSidecar() && depth < MAX_SPANS;
                    child = at, at = parents[at], depth++) {
                isHidden |= roles[at].hidesApplicationAbove(roles[child]);
                if (isHidden && roles[at] != ProxyRole.INBOUND) {
                    break;
                }
                below[at] |= (byte) (isHidden ? HIDDEN_APPLICATION_BELOW : flag);
            }
            applications[span] = isHidden || at < 0 || roles[at].isSidecar() ? -1 : at;
        }
        for (int span = 0; span < parents.length; span++) {
            if (roles[span].isSidecar()) {
                skipped.set(span, isSkipped(spans, span, applications[span], below[span]));
            }
        }
        int[] callers = parents.clone();
        for (int span = skipped.nextClearBit(0);
                span < callers.length;
                span = skipped.nextClearBit(span + 1)) {
            for (int depth = 0;
                    callers[span] >= 0 && skipped.get(callers[span]) && depth < MAX_SPANS;
                    depth++) {
                callers[span] = parents[callers[span]];
            }
        }
        return new SidecarFilter(callers, skipped);
    }

    /**
     * Decides on the span of a sidecar.
     *
     * @param caller the application's span whose call it passes on; -1 if there is none
     */
    private static boolean isSkipped(CallSpans spans, int span, int caller, int below) {
        boolean isInbound = spans.role(span) == ProxyRole.INBOUND;
        if ((below & (isInbound ? APPLICATION_BELOW : APPLICATION_BELOW | INBOUND_BELOW)) != 0) {
            return isInbound || caller >= 0;
        }
        // Applications have such names too, as thanos-sidecar has.
        return caller >= 0
                && spans.role(span) != ProxyRole.SIDECAR
                && spans.is(caller, SpanKind.CLIENT)
                && spans.outcome(span) != SpanOutcome.FAILED
                && (below & HIDDEN_APPLICATION_BELOW) == 0;
    }
}
