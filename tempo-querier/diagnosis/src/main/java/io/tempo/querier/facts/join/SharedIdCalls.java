package io.tempo.querier.facts.join;

import io.tempo.core.traceql.SpanKind;
import io.tempo.querier.facts.join.OrphanParents.Orphan;

import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Corrects the calls of split traces in Zipkin's model, where a server span has the id and the
 * parent id of its client span. If A calls B and B calls C, the parent id of C's span is also the
 * id of A's client span. In a block without B's spans, C's span therefore seems to be a child of
 * A's, and a false call from A to C is counted. This mistake can be detected only from all spans of
 * the trace.
 */
public final class SharedIdCalls {

    private SharedIdCalls() {}

    /** Whether an orphan has the id of a client span in another block. */
    public static boolean areIn(OrphanParents spans) {
        return spans.orphans().stream().anyMatch(orphan -> spans.clientWithIdOf(orphan) != null);
    }

    /** The server spans that have a parent in their own block, but their client in another. */
    public static List<Orphan> misplacedServers(OrphanParents spans) {
        List<Orphan> servers =
                spans.spans().stream().filter(one -> spans.clientWithIdOf(one) != null).toList();
        if (servers.isEmpty()) {
            return servers;
        }
        Set<Place> settled = new HashSet<>();
        spans.orphans().forEach(orphan -> settled.add(Place.of(orphan)));
        spans.spans().stream()
                .filter(one -> one.span().type().kind() == SpanKind.CLIENT)
                .forEach(client -> settled.add(Place.of(client)));
        return servers.stream().filter(server -> !settled.contains(Place.of(server))).toList();
    }

    private record Place(int fragment, int id) {
        static Place of(Orphan one) {
            return new Place(one.fragment(), one.span().id());
        }
    }
}
