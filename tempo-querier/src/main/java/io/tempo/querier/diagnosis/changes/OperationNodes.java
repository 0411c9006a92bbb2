package io.tempo.querier.diagnosis.changes;

import static io.tempo.querier.diagnosis.changes.CallNode.Side.BASELINE;
import static io.tempo.querier.diagnosis.changes.CallNode.Side.CURRENT;

import io.tempo.querier.diagnosis.Figures;
import io.tempo.querier.diagnosis.Operation;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;

/**
 * The nodes of one operation in a call tree. Like is compared with like: each node with itself on
 * the other side, and the figures of both sides are weighted by the current requests.
 *
 * @param nodes the one with most current requests first
 * @param allRequests the estimated requests of the current side
 * @param tests how many operations are tested with this one
 */
record OperationNodes(List<CallNode> nodes, double allRequests, int tests) {

    OperationNodes {
        nodes = nodes.stream().sorted(Comparator.comparingInt(n -> -n.requests(CURRENT))).toList();
    }

    OperationNodes where(Predicate<CallNode> wanted) {
        return new OperationNodes(nodes.stream().filter(wanted).toList(), allRequests, tests);
    }

    /**
     * Pools the nodes that only one side has, by their root. In a large system most paths are rare,
     * and would otherwise have nothing to be compared with.
     */
    OperationNodes pooled() {
        List<CallNode> strata = new ArrayList<>();
        Map<CallNode, List<CallNode>> rare = new LinkedHashMap<>();
        for (CallNode node : nodes) {
            if (node.isOnBothSides(1) || node.isRoot()) {
                strata.add(node);
            } else {
                rare.computeIfAbsent(node.root(), _ -> new ArrayList<>()).add(node);
            }
        }
        rare.values().forEach(ofRoot -> strata.add(CallNode.pool(ofRoot)));
        return new OperationNodes(strata, allRequests, tests);
    }

    /** The nodes of the tree, also those in pools. */
    List<CallNode> members() {
        return nodes.stream().flatMap(node -> node.members().stream()).toList();
    }

    CallNode first() {
        return nodes.getFirst().members().getFirst();
    }

    /** The time and the errors of a call belong to the service that is called. */
    String service() {
        Operation operation = first().operation();
        return operation.isEdge() ? operation.peer() : operation.service();
    }

    int requests(CallNode.Side side) {
        return nodes.stream().mapToInt(node -> node.requests(side)).sum();
    }

    /** The mean of a figure of each node, weighted by its current requests. */
    double mean(ToDoubleFunction<CallNode> figure) {
        double sum = 0;
        for (CallNode node : nodes) {
            int requests = node.requests(CURRENT);
            sum += requests == 0 ? 0 : figure.applyAsDouble(node) * requests;
        }
        return sum / Math.max(1, requests(CURRENT));
    }

    /** How long the requests that have the operation used to take. */
    double requestMillis() {
        return mean(node -> Figures.median(node.root().values(BASELINE, Visit::totalMillis)));
    }

    /** A change of time as a share of the request that includes it. */
    double shareOfRequest(double deltaMillis) {
        double delta = Math.abs(deltaMillis);
        return delta == 0 ? 0 : delta / (requestMillis() + delta);
    }

    /** Grows slowly with the share of traffic, so that a rare request that broke still leads. */
    double reach(ToDoubleFunction<CallNode> requestsOfNode) {
        double requests = nodes.stream().mapToDouble(requestsOfNode).sum();
        return Math.pow(Math.min(1, requests / allRequests), 0.25);
    }
}
