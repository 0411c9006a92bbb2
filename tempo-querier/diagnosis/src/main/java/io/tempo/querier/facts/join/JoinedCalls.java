package io.tempo.querier.facts.join;

import com.google.common.collect.Iterables;

import io.tempo.core.calls.CallFinder;
import io.tempo.core.calls.CallSpans;
import io.tempo.core.calls.CallTarget;
import io.tempo.core.calls.ProxyRole;
import io.tempo.core.columns.RequestOutcomes;
import io.tempo.core.facts.BoundarySpan;
import io.tempo.core.facts.SpanDimensions;
import io.tempo.core.model.SpanOutcome;
import io.tempo.core.traceql.SpanKind;
import io.tempo.querier.facts.join.OrphanParents.Orphan;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Finds the calls of a split trace from the facts of all its spans. That is needed if the trace is
 * split at a sidecar, so that one call crosses several fragments. It is also needed if only the
 * root span has the trace's sampling weight, which the other fragments then lack, and if the trace
 * is split between the server spans of one request; see {@link RequestOutcomes}.
 */
public final class JoinedCalls implements CallSpans {

    private final List<Orphan> spans;
    private final int[] parents;
    private final SpanOutcome[] requests;
    private final double traceWeight;
    private final CallFinder finder;

    private record Place(int fragment, int id, SpanKind kind) {
        static Place of(Orphan one) {
            return new Place(one.fragment(), one.span().id(), one.span().type().kind());
        }
    }

    private JoinedCalls(List<FragmentJoin.Fragment> fragments, OrphanParents boundary) {
        spans = boundary.spans();
        parents = new int[spans.size()];
        Map<Place, Integer> numbers = new HashMap<>();
        for (int span = 0, first = 0; span < parents.length; span++) {
            first = spans.get(span).fragment() == spans.get(first).fragment() ? first : span;
            int parent = spans.get(span).span().cause();
            parents[span] = parent < 0 ? -1 : first + parent;
            numbers.put(Place.of(spans.get(span)), span);
        }
        for (Orphan orphan :
                Iterables.concat(boundary.orphans(), SharedIdCalls.misplacedServers(boundary))) {
            Orphan parent = boundary.findParent(orphan);
            if (parent != null) {
                parents[numbers.get(Place.of(orphan))] = numbers.get(Place.of(parent));
            }
        }
        requests =
                spans.stream().map(one -> one.span().type().request()).toArray(SpanOutcome[]::new);
        for (int span = 0; span < parents.length; span++) {
            int parent = parents[span];
            if (parent >= 0 && type(parent).receivesFor(type(span))) {
                requests[parent] = null;
            }
            int outer = is(span, SpanKind.SERVER) ? outermostServer(span) : span;
            if (outer != span) {
                if (requests[outer] != null && outcome(outer) == SpanOutcome.OK) {
                    requests[outer] = requests[outer].worse(outcome(span));
                }
                requests[span] = null;
            }
        }
        traceWeight = JoinedTrace.weightOf(fragments);
        finder = new CallFinder(this);
    }

    private int outermostServer(int span) {
        int outer = span;
        int above = parents[span];
        for (int depth = 0;
                depth < RequestOutcomes.MAX_DEPTH
                        && above >= 0
                        && type(span).worksWithin(type(above));
                depth++, above = parents[above]) {
            outer = is(above, SpanKind.SERVER) ? above : outer;
        }
        return outer;
    }

    /** Whether the spans at which a trace is split do not suffice to correct its calls. */
    public static boolean areNeeded(List<FragmentJoin.Fragment> fragments, OrphanParents boundary) {
        return JoinedTrace.weightOf(fragments) > 1
                || Iterables.any(
                        Iterables.concat(boundary.orphans(), boundary.spans()),
                        one -> one.span().type().proxy().isSidecar())
                || Iterables.any(boundary.orphans(), one -> splitsRequest(one, boundary));
    }

    /**
     * Whether a request's server spans may lie on both sides of an orphan. The usual case needs no
     * other spans: a successful server span directly below another is just subtracted.
     */
    private static boolean splitsRequest(Orphan orphan, OrphanParents boundary) {
        SpanDimensions type = orphan.span().type();
        BoundarySpan parent = boundary.parentOf(orphan);
        if (parent == null || !type.worksWithin(parent.type())) {
            return false;
        }
        if (type.kind() == SpanKind.SERVER) {
            return !type.continuesRequestOf(parent.type()) || type.request() != SpanOutcome.OK;
        }
        return Iterables.any(
                boundary.spans(),
                one ->
                        one.fragment() == orphan.fragment()
                                && one.span().type().mayBeRequestWithin(type));
    }

    /** Empty unless the fragments came with all their spans. */
    public static Optional<JoinedCalls> of(
            List<FragmentJoin.Fragment> fragments, OrphanParents boundary) {
        int all = fragments.stream().mapToInt(one -> one.facts().spanCount(one.row())).sum();
        return boundary.spans().size() == all
                ? Optional.of(new JoinedCalls(fragments, boundary))
                : Optional.empty();
    }

    /** The spans, in the order of their numbers. */
    public List<Orphan> spans() {
        return spans;
    }

    /** The weight of a span in the whole trace. */
    public double weight(int span) {
        return type(span).adjustedCountIn(traceWeight);
    }

    /** The outcome of the request to its service that a span stands for; null if there is none. */
    public SpanOutcome request(int span) {
        return finder.isSkipped(span) ? null : requests[span];
    }

    /** The call for which a span stands; null if there is none. */
    public SpanDimensions.Call call(int span) {
        boolean isUnanswered = finder.isUnanswered(span);
        if (!isUnanswered && !finder.isAnswer(span)) {
            return null;
        }
        int caller = finder.callerOf(span);
        CallTarget target = new CallTarget(CallTarget.Kind.SERVICE, "", "");
        if (isUnanswered) {
            target = targetOf(span);
        } else if (is(caller, SpanKind.CLIENT)) {
            target =
                    new CallTarget(
                            target.kind(), type(caller).peer(), targetOf(caller).rpcService());
        }
        return new SpanDimensions.Call(
                caller < 0 ? "" : type(caller).service(),
                target.text(),
                outcome(finder.worseEnd(span)));
    }

    /** Facts have the RPC service of a client span only if its fragment has no answer to it. */
    private CallTarget targetOf(int span) {
        SpanDimensions type = type(span);
        CallTarget own = type.call() == null ? null : CallTarget.parse(type.call().target());
        CallTarget.Kind kind =
                type.isDatabase() ? CallTarget.Kind.DATABASE : CallTarget.Kind.EXTERNAL;
        return own != null && own.kind() == kind ? own : new CallTarget(kind, type.peer(), "");
    }

    private SpanDimensions type(int span) {
        return spans.get(span).span().type();
    }

    @Override
    public int[] parents() {
        return parents;
    }

    @Override
    public boolean is(int span, SpanKind kind) {
        return type(span).kind() == kind;
    }

    @Override
    public SpanOutcome outcome(int span) {
        return type(span).outcome();
    }

    @Override
    public boolean mayHaveSidecars() {
        return true;
    }

    @Override
    public ProxyRole role(int span) {
        return type(span).proxy();
    }

    @Override
    public boolean entersService(int span, int above) {
        return !type(span).service().equals(type(above).service());
    }

    @Override
    public boolean isStep(int span) {
        return type(span).isStep();
    }

    @Override
    public boolean namesTarget(int span) {
        return !targetOf(span).equals(new CallTarget(CallTarget.Kind.EXTERNAL, "", ""));
    }
}
