package io.tempo.querier.diagnosis.count;

import io.tempo.core.traceql.SpanKind;
import io.tempo.querier.diagnosis.count.OrphanParents.Orphan;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/**
 * Finds the calls that a block misreads in Zipkin's model, where a server span has the id and the
 * parent id of its client span. If A calls B and B calls C, the parent id of C's span is also the
 * id of A's client span. So a block without B's spans counts a call from A to C, and C's span is no
 * orphan there. Only all spans of the trace show this.
 */
public final class SharedIdCalls {

    private SharedIdCalls() {}

    /** The keys of the traces in which an orphan has the id of a client span in another block. */
    public static KeyBloomFilter tracesIn(FragmentJoin join) {
        long[] keys =
                IntStream.range(0, join.size())
                        .filter(trace -> join.isSplit(trace) && hasSharedId(join, trace))
                        .mapToLong(join::key)
                        .toArray();
        KeyBloomFilter traces = new KeyBloomFilter(keys.length);
        for (long key : keys) {
            traces.add(key);
        }
        return traces;
    }

    private static boolean hasSharedId(FragmentJoin join, int trace) {
        OrphanParents spans = new OrphanParents(join.fragments(trace));
        return spans.orphans().stream().anyMatch(orphan -> spans.clientWithIdOf(orphan) != null);
    }

    /** The server spans that have a parent in their own block, but their client in another. */
    static List<Orphan> misplacedServers(OrphanParents spans) {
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
