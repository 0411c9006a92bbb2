package io.tempo.core.columns;

import io.tempo.core.model.SeededHash;

import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.ToIntFunction;
import java.util.function.ToLongFunction;

/**
 * The parent of each span of a trace. A client and a server that share one ID, as Zipkin's do, are
 * parent and child; children of that ID belong to the server, unless they are servers themselves.
 * There are no cycles. Immutable.
 */
public final class SpanParents {

    /** The parent of a span that has none. */
    public static final int NONE = -1;

    private static final int SERVER = 2;
    private static final int CLIENT = 3;

    private final int spans;
    private final long[] kinds;
    private final int[] parents;

    /** The IDs of the spans, followed by those of missing parents. */
    private long[] ids;

    private int idCount;

    /** Indexes in {@code ids} plus one, by hash. */
    private final int[] table;

    private SpanParents(int spans, long[] spanIds, long[] kinds) {
        this.spans = spans;
        this.kinds = kinds;
        parents = new int[spans];
        ids = Arrays.copyOf(spanIds, spans);
        idCount = spans;
        // Every span may have an absent parent.
        table = new int[8 * Integer.highestOneBit(spans + 1)];
    }

    /**
     * The tree of the first {@code spans} entries of some columns.
     *
     * @param parentIds 0 for none
     * @param kinds each span's kind, as OTLP numbers them
     */
    public static SpanParents of(int spans, long[] ids, long[] parentIds, long[] kinds) {
        SpanParents tree = new SpanParents(spans, ids, kinds);
        for (int span = 0; span < spans; span++) {
            tree.enter(span);
        }
        for (int span = 0; span < spans; span++) {
            tree.parents[span] = tree.find(span, parentIds[span]);
        }
        tree.cutCycles();
        return tree;
    }

    /**
     * The tree of spans whose ids are objects. {@link #id} then has no meaning.
     *
     * @param noId the parent id of a root
     */
    public static <S, I> SpanParents of(
            List<S> spans,
            Function<S, I> id,
            Function<S, I> parentId,
            I noId,
            ToIntFunction<S> kind) {
        Map<I, Long> numbers = new HashMap<>(Map.of(noId, 0L));
        ToLongFunction<I> number = key -> numbers.computeIfAbsent(key, _ -> (long) numbers.size());
        return of(
                spans.size(),
                spans.stream().map(id).mapToLong(number).toArray(),
                spans.stream().map(parentId).mapToLong(number).toArray(),
                spans.stream().mapToLong(kind::applyAsInt).toArray());
    }

    /** The number of ids: those of the spans, then those of missing parents. */
    public int idCount() {
        return idCount;
    }

    public long id(int index) {
        return ids[index];
    }

    /** The index of the parent's id; {@link #NONE} for a root. */
    public int parent(int span) {
        return parents[span];
    }

    /** The parent span; {@link #NONE} for a root, and if the parent is not in the trace. */
    public int presentParent(int span) {
        return parents[span] < spans ? parents[span] : NONE;
    }

    private void enter(int index) {
        if (ids[index] == 0) {
            return;
        }
        int slot = slot(ids[index]);
        while (table[slot] != 0) {
            slot = next(slot);
        }
        table[slot] = index + 1;
    }

    private int slot(long id) {
        return SeededHash.of(id) & table.length - 1;
    }

    private int next(int slot) {
        return slot + 1 & table.length - 1;
    }

    private int find(int span, long parent) {
        boolean server = kinds[span] == SERVER;
        int caller = server ? withId(ids[span], CLIENT) : NONE;
        if (caller != NONE) {
            return caller;
        }
        if (parent == 0 || parent == ids[span]) {
            return NONE;
        }
        int client = withId(parent, CLIENT);
        int called = withId(parent, SERVER);
        if (client != NONE && called != NONE) {
            return server ? client : called;
        }
        int any = withId(parent, -1);
        return any != NONE ? any : absent(parent);
    }

    /**
     * Returns the first span with an ID.
     *
     * @param kind only of this kind; -1 for all
     */
    private int withId(long id, int kind) {
        for (int slot = slot(id); id != 0 && table[slot] != 0; slot = next(slot)) {
            int index = table[slot] - 1;
            if (ids[index] == id && (kind < 0 || (index < spans && kinds[index] == kind))) {
                return index;
            }
        }
        return NONE;
    }

    private int absent(long id) {
        if (idCount == ids.length) {
            ids = Arrays.copyOf(ids, 2 * idCount);
        }
        ids[idCount] = id;
        enter(idCount);
        return idCount++;
    }

    /** The span at which a walk up enters a cycle becomes a root. */
    private void cutCycles() {
        int[] walk = new int[spans];
        for (int span = 0; span < spans; span++) {
            int up = span;
            while (walk[up] == 0) {
                walk[up] = span + 1;
                int parent = parents[up];
                if (parent == NONE || parent >= spans) {
                    break;
                }
                if (walk[parent] == span + 1) {
                    parents[parent] = NONE;
                    break;
                }
                up = parent;
            }
        }
    }
}
