package io.tempo.querier.diagnosis.changes;

import static io.tempo.querier.diagnosis.changes.CallNode.Side.BASELINE;
import static io.tempo.querier.diagnosis.changes.CallNode.Side.CURRENT;

import io.tempo.querier.diagnosis.Operation;
import io.tempo.querier.diagnosis.ReportNumbers;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Chooses the nodes of a call tree that a report shows: first the nodes that changed, then the
 * nodes with the most time, each with its ancestors.
 */
final class ReportedNodes {

    private static final int MAX_ROWS = 500;

    private final List<ChangeReport.Node> rows = new ArrayList<>();
    private final Map<CallNode, ChangeReport.Node> byNode = new HashMap<>();

    /** Maps the full name of a service to the name that is shown. */
    final UnaryOperator<String> services;

    ReportedNodes(CallTree tree, List<CallNode> ofFindings, UnaryOperator<String> services) {
        this.services = services;
        Stream<CallNode> byTime =
                tree.nodes().stream()
                        .map(node -> Map.entry(node, totalMillis(node)))
                        .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
                        .map(Map.Entry::getKey);
        Set<CallNode> shown = new HashSet<>();
        for (CallNode node : Stream.concat(ofFindings.stream(), byTime).toList()) {
            if (shown.size() >= MAX_ROWS) {
                break;
            }
            CallNode up = node;
            while (up != null && shown.add(up)) {
                up = up.parent();
            }
        }
        tree.nodes().stream().filter(shown::contains).forEach(this::add);
    }

    List<ChangeReport.Node> rows() {
        return rows;
    }

    /**
     * Returns the ids that the given nodes have in {@link ChangeReport#tree}, skipping nodes that
     * the report leaves out.
     */
    List<Integer> ids(List<CallNode> nodes) {
        return nodes.stream()
                .map(byNode::get)
                .filter(Objects::nonNull)
                .map(ChangeReport.Node::id)
                .toList();
    }

    private static double totalMillis(CallNode node) {
        return node.total(CURRENT, NodeCalls::totalMillis)
                + node.total(BASELINE, NodeCalls::totalMillis);
    }

    private void add(CallNode node) {
        ChangeReport.Node parent = byNode.get(node.parent());
        Operation operation = node.operation().shown(services);
        ChangeReport.Node row =
                new ChangeReport.Node(
                        rows.size(),
                        parent == null ? null : parent.id(),
                        parent == null ? 0 : parent.depth() + 1,
                        operation.service(),
                        operation.name(),
                        operation.peer(),
                        stats(node, CURRENT),
                        stats(node, BASELINE),
                        ReportNumbers.rounded(
                                selfMillis(node, CURRENT) - selfMillis(node, BASELINE)));
        rows.add(row);
        byNode.put(node, row);
    }

    private static double selfMillis(CallNode node, CallNode.Side side) {
        return node.total(side, NodeCalls::selfMillis)
                / Math.max(1, node.root().totalRequests(side));
    }

    private static ChangeReport.Stats stats(CallNode node, CallNode.Side side) {
        if (node.allVisits(side).isEmpty()) {
            return null;
        }
        double requests = node.root().totalRequests(side);
        double calls = node.total(side, NodeCalls::count);
        return new ChangeReport.Stats(
                node.allVisits(side).size(),
                ReportNumbers.rounded(calls / requests),
                ReportNumbers.rounded(selfMillis(node, side)),
                ReportNumbers.rounded(node.total(side, NodeCalls::totalMillis) / requests),
                ReportNumbers.rounded(
                        node.total(side, visit -> visit.calls().getFailed()) / calls));
    }
}
