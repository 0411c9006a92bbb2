package io.tempo.core.columns;

import io.tempo.core.columns.TraceTable.NumberField;

import java.util.HashMap;
import java.util.Map;

/**
 * Finds each span's parent in the order of the actual calls. In Zipkin's model, a server span has
 * the ID and the parent ID of its client span. Tempo's nested sets, and so {@link ParentResolver},
 * make the two siblings; here the server is the client's child. Span IDs are read only if some
 * trace has a client and a server as siblings.
 */
public final class CallParents {

    private static final long KIND_SERVER = 2;
    private static final long KIND_CLIENT = 3;
    private static final byte HAS_SERVER = 1;
    private static final byte HAS_CLIENT = 2;
    private static final int MAX_DEPTH = 1000;

    private final TraceTable table;
    private final int[] stored;
    private final long[] kinds;
    private int[] parents;
    private boolean isCopied;

    private CallParents(TraceTable table) {
        this.table = table;
        stored = ParentResolver.parentsOf(table);
        kinds = table.numbers(NumberField.SPAN_KIND);
        parents = stored;
        byte[] children = new byte[stored.length];
        int[] first = table.traceSpanStart();
        for (int trace = 0; trace < table.traceCount(); trace++) {
            if (mayShareIds(first[trace], first[trace + 1], children)) {
                adoptServers(first[trace], first[trace + 1]);
            }
        }
    }

    /** The row of each span's parent, or -1. The array must not be changed. */
    public static int[] of(TraceTable table) {
        return table.derived(CallParents.class, () -> new CallParents(table)).parents;
    }

    /**
     * Returns whether a trace may have spans that share an ID. A server that received no parent ID
     * shows up as a second root.
     */
    private boolean mayShareIds(int from, int to, byte[] children) {
        int tops = 0;
        boolean hasTopServer = false;
        for (int span = from; span < to; span++) {
            int parent = stored[span];
            if (parent < 0) {
                tops++;
                hasTopServer |= kinds[span] == KIND_SERVER;
            } else if (kinds[span] == KIND_SERVER || kinds[span] == KIND_CLIENT) {
                children[parent] |= kinds[span] == KIND_SERVER ? HAS_SERVER : HAS_CLIENT;
                if (children[parent] == (HAS_SERVER | HAS_CLIENT)) {
                    return true;
                }
            }
        }
        return hasTopServer && tops > 1;
    }

    private void adoptServers(int from, int to) {
        long[] ids = table.numbers(NumberField.SPAN_ID);
        Map<Long, Integer> clients = new HashMap<>();
        for (int span = from; span < to; span++) {
            if (kinds[span] == KIND_CLIENT && ids[span] != 0) {
                clients.putIfAbsent(ids[span], span);
            }
        }
        for (int span = from; span < to; span++) {
            Integer client = kinds[span] == KIND_SERVER ? clients.get(ids[span]) : null;
            if (client != null && parents[span] != client && !mayBeBelow(client, span)) {
                parents = isCopied ? parents : stored.clone();
                isCopied = true;
                parents[span] = client;
            }
        }
    }

    /** Guards against cycles. It gives up at a depth that no real trace has. */
    private boolean mayBeBelow(int span, int ancestor) {
        int at = span;
        for (int depth = 0; at >= 0 && at != ancestor && depth < MAX_DEPTH; depth++) {
            at = parents[at];
        }
        return at >= 0;
    }
}
