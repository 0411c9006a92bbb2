package io.tempo.querier.diagnosis.count;

import com.google.common.collect.ListMultimap;
import com.google.common.collect.Multimaps;

import io.tempo.core.index.tracerows.BoundarySpan;
import io.tempo.core.traceql.SpanKind;

import java.util.ArrayList;
import java.util.List;

/** Finds the parents of the orphans of one trace among the joints of its other parts. */
final class OrphanParents {
    /** Up to so many joints are searched one by one. */
    private static final int FEW = 16;

    private final List<Orphan> orphans = new ArrayList<>();
    private final List<Orphan> logged = new ArrayList<>(0);
    private final List<Orphan> parents = new ArrayList<>();
    private final ListMultimap<Integer, Orphan> byId;

    /** A joint, and the position of its part among those of the trace. */
    record Orphan(int fragment, BoundarySpan span) {}

    OrphanParents(List<FragmentJoin.Fragment> fragments) {
        for (int fragment = 0; fragment < fragments.size(); fragment++) {
            for (BoundarySpan span :
                    fragments.get(fragment).rows().boundarySpans(fragments.get(fragment).row())) {
                (!span.isOrphan() ? parents : span.type().isLoggedException() ? logged : orphans)
                        .add(new Orphan(fragment, span));
            }
        }
        byId = parents.size() <= FEW ? null : Multimaps.index(parents, one -> one.span.id());
    }

    List<Orphan> orphans() {
        return orphans;
    }

    /** The logged exceptions whose span is not in their part. They are not among the orphans. */
    List<Orphan> logged() {
        return logged;
    }

    /** The spans that may be parents; of a trace with errors, also its consumers. */
    List<Orphan> spans() {
        return parents;
    }

    /** The parent of an orphan; null if no other part has it. */
    BoundarySpan parentOf(Orphan orphan) {
        boolean isServer = orphan.span.type().kind() == SpanKind.SERVER;
        // With Zipkin, a client and its server share one id.
        BoundarySpan client = isServer ? find(orphan, orphan.span.id(), SpanKind.CLIENT) : null;
        if (client != null && client.type().kind() == SpanKind.CLIENT) {
            return client;
        }
        return find(orphan, orphan.span.parentId(), isServer ? SpanKind.CLIENT : SpanKind.SERVER);
    }

    private BoundarySpan find(Orphan orphan, int id, SpanKind preferred) {
        BoundarySpan found = null;
        for (Orphan one : byId == null ? parents : byId.get(id)) {
            if (one.span.id() == id
                    && one.fragment != orphan.fragment
                    && (found == null || one.span.type().kind() == preferred)) {
                found = one.span;
            }
        }
        return found;
    }
}
