package io.tempo.core.facts;

import io.tempo.core.columns.HashIndex;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.names.OperationNamer;
import io.tempo.core.names.RequestBodyOperations;
import io.tempo.core.names.ServiceNamer;
import io.tempo.core.search.TraceOrder;

import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.function.IntToLongFunction;

/**
 * The {@link RequestBodyOperations} of a table that count as routes. Clients choose their names, so
 * only a service's most frequent ones do. The requests of the others keep their server span's name.
 */
final class OperationRoutes {

    /** The most operations of one service in a table. */
    static final int MAX_OPERATIONS = 200;

    private final RequestBodyOperations found;
    private final BitSet naming = new BitSet();

    OperationRoutes(TraceTable table, ServiceNamer services, OperationNamer operations) {
        found = new RequestBodyOperations(table);
        if (found.isEmpty()) {
            return;
        }
        for (int span = 0; span < table.spanCount(); span++) {
            if (found.operationOf(span) >= 0) {
                naming.set(found.operationOf(span));
            }
        }
        IntToLongFunction keys =
                span -> (long) services.idOf(span) << Integer.SIZE | operations.idOf(span);
        long[] sorted = naming.stream().mapToLong(keys).sorted().toArray();
        HashIndex frequent = frequent(sorted);
        for (int span = naming.nextSetBit(0); span >= 0; span = naming.nextSetBit(span + 1)) {
            naming.set(span, frequent.find(TraceOrder.mix(keys.applyAsLong(span))) >= 0);
        }
    }

    /** Names that tie at the limit are all left out, so a flood of random names adds no route. */
    private static HashIndex frequent(long[] sorted) {
        Map<Long, Map<Long, Integer>> byService = new HashMap<>();
        for (int from = 0, to = 0; from < sorted.length; from = to) {
            while (to < sorted.length && sorted[to] == sorted[from]) {
                to++;
            }
            byService
                    .computeIfAbsent(sorted[from] >>> Integer.SIZE, _ -> new HashMap<>())
                    .put(sorted[from], to - from);
        }
        HashIndex frequent = new HashIndex(0);
        for (Map<Long, Integer> counts : byService.values()) {
            int[] ascending = counts.values().stream().mapToInt(count -> count).sorted().toArray();
            int beyond = ascending.length - MAX_OPERATIONS;
            int tooRare = beyond > 0 ? ascending[beyond - 1] : 0;
            counts.forEach((key, count) -> {
                if (count > tooRare) {
                    frequent.add(TraceOrder.mix(key));
                }
            });
        }
        return frequent;
    }

    /** Returns whether a span is an operation that names its request. */
    boolean namesRequest(int span) {
        return naming.get(span);
    }

    /** Returns the operation that names the request of a server span; -1 if none does. */
    int operationOf(int span) {
        int operation = found.operationOf(span);
        return operation >= 0 && naming.get(operation) ? operation : -1;
    }
}
