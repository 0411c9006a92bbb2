package io.tempo.querier.diagnosis.incident.series;

import com.google.common.graph.GraphBuilder;
import com.google.common.graph.Graphs;
import com.google.common.graph.MutableGraph;

import io.tempo.core.facts.RouteSeriesKey;

import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The graph of which services call which other services and dependencies. It helps to decide
 * whether two anomalies can have one cause. Not thread-safe.
 */
public final class CallGraph {

    private final MutableGraph<Node> calls = GraphBuilder.directed().allowsSelfLoops(true).build();

    /**
     * Maps a calling service and the address that it calls to the service that answers; "" if
     * several do.
     */
    private final Map<List<String>, String> callees = new HashMap<>();

    /** Caches the direct and indirect callers of each node. */
    private final Map<Node, Set<Node>> callers = new HashMap<>();

    /**
     * A service, given by its full name, or a dependency that sends no spans, such as a database.
     */
    public record Node(String name, boolean isService) {}

    /**
     * Builds one graph for the whole time range, from the callers and callees that the keys of the
     * time series name. Who calls whom changes too rarely to track over time.
     */
    public CallGraph(SeriesSet series) {
        for (RouteSeriesKey key : series.ofAllRoutes().keySet()) {
            calls.addNode(service(key.service()));
            // Several services may answer at one address, such as a proxy's. The callee is then
            // unknown.
            if (key.kind() == RouteSeriesKey.Kind.NETWORK && !key.peer().isEmpty()) {
                callees.merge(
                        List.of(key.service(), key.peer()),
                        key.otherService(),
                        (a, b) -> a.equals(b) ? a : "");
            }
        }
        for (RouteSeriesKey key : series.ofAllRoutes().keySet()) {
            Node own = service(key.service());
            if (key.kind() == RouteSeriesKey.Kind.QUEUE) {
                calls.putEdge(service(key.otherService()), own);
            } else if (!key.otherService().isEmpty()) {
                calls.putEdge(own, service(key.otherService()));
            } else if (!key.peer().isEmpty()) {
                calls.putEdge(own, suspectOf(key));
            }
        }
    }

    public static Node service(String name) {
        return new Node(name, true);
    }

    /**
     * Returns the likely culprit if a time series shows errors or delays: the service or dependency
     * whose calls it measures, or else the service that it belongs to.
     */
    public Node suspectOf(RouteSeriesKey key) {
        if (key.kind() == RouteSeriesKey.Kind.NETWORK
                || (key.kind() == RouteSeriesKey.Kind.CALLS && !key.otherService().isEmpty())) {
            return service(key.otherService());
        }
        if (key.peer().isEmpty()) {
            return service(key.service());
        }
        String callee = callees.getOrDefault(List.of(key.service(), key.peer()), "");
        return callee.isEmpty() ? new Node(key.peer(), false) : service(callee);
    }

    /**
     * Returns whether {@code from} calls {@code to}, directly or indirectly, or both are the same
     * node.
     */
    public boolean leadsTo(Node from, Node to) {
        return callersOf(to).contains(from);
    }

    /**
     * Returns whether both nodes have a common direct or indirect caller, so that one request can
     * reach both.
     */
    public boolean haveOneCaller(Node one, Node other) {
        return !Collections.disjoint(callersOf(one), callersOf(other));
    }

    private Set<Node> callersOf(Node node) {
        return calls.nodes().contains(node)
                ? callers.computeIfAbsent(
                        node, _ -> Graphs.reachableNodes(Graphs.transpose(calls), node))
                : Set.of(node);
    }
}
