package io.tempo.querier.diagnosis.incident;

import com.google.common.graph.GraphBuilder;
import com.google.common.graph.Graphs;
import com.google.common.graph.MutableGraph;

import io.tempo.core.index.tracerows.SeriesKey;

import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Which services call which services and dependencies around some steps. Immutable. */
final class CallGraph {

    private final MutableGraph<Node> calls = GraphBuilder.directed().allowsSelfLoops(true).build();

    /** By calling service and address, the service that answers. */
    private final Map<List<String>, String> callees = new HashMap<>();

    /** A service by its full name, or a dependency that sends no spans. */
    record Node(String name, boolean isService) {}

    /** The calls of all series. They change too rarely to be told apart by time. */
    CallGraph(SeriesSet series) {
        for (SeriesKey key : series.ofAllRoutes().keySet()) {
            calls.addNode(service(key.service()));
            // A proxy's address stands for several services.
            if (key.kind() == SeriesKey.Kind.NETWORK && !key.peer().isEmpty()) {
                callees.merge(
                        List.of(key.service(), key.peer()),
                        key.otherService(),
                        (a, b) -> a.equals(b) ? a : "");
            }
        }
        for (SeriesKey key : series.ofAllRoutes().keySet()) {
            Node own = service(key.service());
            if (key.kind() == SeriesKey.Kind.QUEUE) {
                calls.putEdge(service(key.otherService()), own);
            } else if (!key.otherService().isEmpty()) {
                calls.putEdge(own, service(key.otherService()));
            } else if (!key.peer().isEmpty()) {
                calls.putEdge(own, suspectOf(key));
            }
        }
    }

    static Node service(String name) {
        return new Node(name, true);
    }

    /**
     * What is most likely at fault if a series changes: what its calls go to, or else its service.
     */
    Node suspectOf(SeriesKey key) {
        if (key.kind() == SeriesKey.Kind.NETWORK
                || (key.kind() == SeriesKey.Kind.CALLS && !key.otherService().isEmpty())) {
            return service(key.otherService());
        }
        if (key.peer().isEmpty()) {
            return service(key.service());
        }
        String callee = callees.getOrDefault(List.of(key.service(), key.peer()), "");
        return callee.isEmpty() ? new Node(key.peer(), false) : service(callee);
    }

    /** Whether calls lead from one node to another, or both are the same. */
    boolean leadsTo(Node from, Node to) {
        return callersOf(to).contains(from);
    }

    /** Whether one request can reach both nodes. */
    boolean haveOneCaller(Node one, Node other) {
        return !Collections.disjoint(callersOf(one), callersOf(other));
    }

    private Set<Node> callersOf(Node node) {
        return calls.nodes().contains(node)
                ? Graphs.reachableNodes(Graphs.transpose(calls), node)
                : Set.of(node);
    }
}
