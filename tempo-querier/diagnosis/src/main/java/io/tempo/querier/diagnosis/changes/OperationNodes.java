package io.tempo.querier.diagnosis.changes;

import static io.tempo.querier.diagnosis.changes.CallNode.Side.BASELINE;
import static io.tempo.querier.diagnosis.changes.CallNode.Side.CURRENT;

import com.google.common.collect.ImmutableList;

import io.tempo.querier.diagnosis.Operation;
import io.tempo.querier.facts.ReportNumbers;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;

/**
 * The nodes of one operation in a call tree. Each node's current calls are compared with its own
 * baseline calls. The nodes are then averaged with the same weights on both sides, which are their
 * current requests. So a changed mix of call paths does not look like a change of the operation.
 *
 * @param nodes the one with the most current requests first
 * @param allRequests the estimated number of all current requests
 * @param tests how many operations are tested in all, to correct for multiple tests
 */
record OperationNodes(List<CallNode> nodes, double allRequests, int tests) {

    OperationNodes {
        nodes =
                ImmutableList.sortedCopyOf(
                        Comparator.comparingInt(node -> -node.requests(CURRENT)), nodes);
    }

    OperationNodes where(Predicate<CallNode> wanted) {
        List<CallNode> kept = new ArrayList<>(nodes);
        return kept.removeIf(wanted.negate()) ? new OperationNodes(kept, allRequests, tests) : this;
    }

    /**
     * Combines the call paths that occur only in the current sample or only in the baseline into
     * one node for each root operation. In a large system most paths are rare, and would otherwise
     * have nothing to be compared with.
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

    /** Returns the original nodes of the call tree, undoing what {@link #pooled} has combined. */
    List<CallNode> members() {
        return nodes.stream().flatMap(node -> node.members().stream()).toList();
    }

    CallNode first() {
        return nodes.getFirst().members().getFirst();
    }

    /**
     * Returns the service that is responsible for the operation. For a call to another service,
     * this is the callee.
     */
    String service() {
        Operation operation = first().operation();
        return operation.isEdge() ? operation.peer() : operation.service();
    }

    int requests(CallNode.Side side) {
        return nodes.stream().mapToInt(node -> node.requests(side)).sum();
    }

    /**
     * Returns the mean of a value over the operation's nodes in the call tree, each weighted by its
     * current requests.
     */
    double mean(ToDoubleFunction<CallNode> figure) {
        double sum = 0;
        for (CallNode node : nodes) {
            int requests = node.requests(CURRENT);
            sum += requests == 0 ? 0 : figure.applyAsDouble(node) * requests;
        }
        return sum / Math.max(1, requests(CURRENT));
    }

    /** Returns the typical baseline duration of the requests that contain the operation. */
    double requestMillis() {
        return mean(
                node -> ReportNumbers.median(node.root().values(BASELINE, NodeCalls::totalMillis)));
    }

    /** Returns a change in duration as a share of the whole request, including that change. */
    double shareOfRequest(double deltaMillis) {
        double delta = Math.abs(deltaMillis);
        return delta == 0 ? 0 : delta / (requestMillis() + delta);
    }

    /**
     * Returns a factor from 0 to 1 for the share of traffic that reaches the operation. It is the
     * fourth root of that share, so that a rare request that broke can still rank first.
     */
    double reach(ToDoubleFunction<CallNode> requestsOfNode) {
        double requests = nodes.stream().mapToDouble(requestsOfNode).sum();
        return Math.pow(Math.min(1, requests / allRequests), 0.25);
    }
}
