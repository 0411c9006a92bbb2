package io.tempo.querier.facts.join;

import com.google.common.collect.ListMultimap;
import com.google.common.collect.Multimaps;

import io.tempo.core.facts.BoundarySpan;
import io.tempo.core.traceql.SpanKind;

import java.util.ArrayList;
import java.util.List;

/**
 * For one trace that is stored in several blocks, finds the parent of each orphan: a span whose
 * parent is not in the same block. The parent is looked up among the {@link BoundarySpan}s of the
 * other blocks.
 */
public final class OrphanParents {
    /** Up to this many candidate parents are searched linearly; more are indexed by id. */
    private static final int FEW = 16;

    private final List<Orphan> orphans = new ArrayList<>();
    private final List<Orphan> logged = new ArrayList<>(0);
    private final List<Orphan> parents = new ArrayList<>();
    private final ListMultimap<Integer, Orphan> byId;

    /**
     * A span that may connect two blocks: its parent or one of its children may be in another
     * block. {@code fragment} tells which of the trace's blocks has the span.
     */
    public record Orphan(int fragment, BoundarySpan span) {}

    public OrphanParents(List<FragmentJoin.Fragment> fragments) {
        for (int fragment = 0; fragment < fragments.size(); fragment++) {
            for (BoundarySpan span :
                    fragments.get(fragment).facts().boundarySpans(fragments.get(fragment).row())) {
                (!span.isOrphan() ? parents : span.type().isLoggedException() ? logged : orphans)
                        .add(new Orphan(fragment, span));
            }
        }
        byId = parents.size() <= FEW ? null : Multimaps.index(parents, one -> one.span.id());
    }

    public List<Orphan> orphans() {
        return orphans;
    }

    /**
     * Returns the exceptions from log records whose span is not in the same block. {@link #orphans}
     * does not include them.
     */
    List<Orphan> logged() {
        return logged;
    }

    /**
     * Returns the spans that may have a child in another block. For a trace with errors, the list
     * also has its consumer spans, which show whether a message was retried.
     */
    List<Orphan> spans() {
        return parents;
    }

    /** Returns the parent of a span from one of the trace's other blocks; null if none has it. */
    BoundarySpan parentOf(Orphan orphan) {
        Orphan parent = findParent(orphan);
        return parent == null ? null : parent.span;
    }

    /** Finds the {@link #parentOf parent} of an orphan, with the block that has it. */
    public Orphan findParent(Orphan orphan) {
        boolean isServer = orphan.span.type().kind() == SpanKind.SERVER;
        Orphan client = clientWithIdOf(orphan);
        if (client != null) {
            return client;
        }
        return find(orphan, orphan.span.parentId(), isServer ? SpanKind.CLIENT : SpanKind.SERVER);
    }

    /**
     * In Zipkin's model, a client span and its server span share one span id. Returns that client
     * span from another block; null if there is none.
     */
    Orphan clientWithIdOf(Orphan server) {
        if (server.span.type().kind() != SpanKind.SERVER) {
            return null;
        }
        Orphan other = find(server, server.span.id(), SpanKind.CLIENT);
        return other != null && other.span.type().kind() == SpanKind.CLIENT ? other : null;
    }

    private Orphan find(Orphan orphan, int id, SpanKind preferred) {
        Orphan found = null;
        for (Orphan one : byId == null ? parents : byId.get(id)) {
            if (one.span.id() == id
                    && one.fragment != orphan.fragment
                    && (found == null || one.span.type().kind() == preferred)) {
                found = one;
            }
        }
        return found;
    }
}
