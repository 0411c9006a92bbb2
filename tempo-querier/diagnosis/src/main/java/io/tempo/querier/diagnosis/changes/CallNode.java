package io.tempo.querier.diagnosis.changes;

import com.google.common.collect.Iterables;

import io.tempo.querier.diagnosis.Operation;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/**
 * A node of a {@link CallTree}: one operation, as it is reached by one path of calls from the root.
 * It holds the {@link NodeCalls} of each current trace and each baseline trace that reached it. Not
 * thread-safe.
 */
final class CallNode {

    /**
     * Names one of the two samples of traces that are compared: the current ones, or the baseline.
     */
    enum Side {
        CURRENT,
        BASELINE
    }

    private final Operation operation;
    private final CallNode parent;
    private final CallNode root;

    // In a large system most nodes have one visit and at most one child, so all begin small.
    private final Map<Operation, CallNode> children = LinkedHashMap.newLinkedHashMap(1);
    private final List<NodeCalls> current = new ArrayList<>(0);
    private final List<NodeCalls> baseline = new ArrayList<>(0);
    private final List<NodeCalls> allCurrent = new ArrayList<>(0);
    private final List<NodeCalls> allBaseline = new ArrayList<>(0);
    private List<CallNode> members = List.of(this);

    /** Creates a node that no trace has reached yet. {@code parent} is null for a root. */
    CallNode(Operation operation, CallNode parent) {
        this.operation = operation;
        this.parent = parent;
        this.root = parent == null ? this : parent.root;
    }

    /**
     * Returns a node outside the tree that combines the {@link NodeCalls}s of several nodes. These
     * must have the same operation and the same root.
     */
    static CallNode pool(List<CallNode> nodes) {
        CallNode pool = new CallNode(nodes.getFirst().operation, nodes.getFirst().parent);
        pool.members = nodes;
        for (CallNode node : nodes) {
            pool.current.addAll(node.current);
            pool.baseline.addAll(node.baseline);
            pool.allCurrent.addAll(node.allCurrent);
            pool.allBaseline.addAll(node.allBaseline);
        }
        return pool;
    }

    /**
     * Returns the nodes of the tree that {@link #pool} combined into this one; just this node if it
     * is an ordinary one.
     */
    List<CallNode> members() {
        return members;
    }

    Operation operation() {
        return operation;
    }

    boolean isRoot() {
        return parent == null;
    }

    /**
     * Returns whether this node is the route below a root without one, such as a proxy's "GET". How
     * often it is called then only shows which routes were requested.
     */
    boolean namesRequest() {
        return allVisits().allMatch(visit -> visit.calls().getNamesRequest());
    }

    /** Returns whether an error began in this node in any sampled trace. */
    boolean hasOrigin() {
        return Iterables.any(allCurrent, NodeCalls::isOrigin)
                || Iterables.any(allBaseline, NodeCalls::isOrigin);
    }

    CallNode parent() {
        return parent;
    }

    CallNode root() {
        return root;
    }

    Collection<CallNode> children() {
        return children.values();
    }

    /** Returns the child for an operation, and adds it if it does not exist yet. */
    CallNode child(Operation called) {
        return children.computeIfAbsent(called, _ -> new CallNode(called, this));
    }

    /**
     * Records the calls that one trace made to this node. All calls of one trace must be added
     * before those of the next, so that they can be merged.
     */
    void add(Side side, NodeCalls visit, boolean isRepresentative) {
        append(allVisits(side), visit);
        if (isRepresentative) {
            append(visits(side), visit);
        }
    }

    private static void append(List<NodeCalls> visits, NodeCalls visit) {
        boolean sameTrace = !visits.isEmpty() && visits.getLast().trace().equals(visit.trace());
        visits.add(sameTrace ? visits.removeLast().plus(visit.calls()) : visit);
    }

    /**
     * Returns this node's calls in each trace of one sample. The sample favours rare errors, so
     * unlike those of {@link #visits}, these must be weighted.
     */
    List<NodeCalls> allVisits(Side side) {
        return side == Side.CURRENT ? allCurrent : allBaseline;
    }

    /** Returns this node's calls in each trace of both the current and the baseline sample. */
    Stream<NodeCalls> allVisits() {
        return Stream.concat(allCurrent.stream(), allBaseline.stream());
    }

    /**
     * Estimates the sum of a value, such as this node's self time, over all requests, by weighting
     * the sampled traces.
     */
    double total(Side side, ToDoubleFunction<NodeCalls> value) {
        double total = 0;
        for (NodeCalls visit : allVisits(side)) {
            total += visit.weight() * value.applyAsDouble(visit);
        }
        return total;
    }

    /**
     * Returns the average number of requests that a stored trace represents, because of sampling
     * before storage.
     */
    double adjustedCount() {
        return allVisits()
                .mapToDouble(visit -> visit.request().details().adjustedCount())
                .average()
                .orElse(1);
    }

    double totalRequests(Side side) {
        return total(side, _ -> 1);
    }

    /**
     * Returns this node's calls in each of the {@link SampledRequests#representatives}, a uniform
     * sample that needs no weights, in the order in which they were added.
     */
    List<NodeCalls> visits(Side side) {
        return side == Side.CURRENT ? current : baseline;
    }

    int requests(Side side) {
        return visits(side).size();
    }

    double[] values(Side side, ToDoubleFunction<NodeCalls> value) {
        List<NodeCalls> visits = visits(side);
        double[] values = new double[visits.size()];
        Arrays.setAll(values, i -> value.applyAsDouble(visits.get(i)));
        return values;
    }

    boolean isOnBothSides(int requests) {
        return Math.min(current.size(), baseline.size()) >= requests;
    }

    double sum(Side side, ToDoubleFunction<NodeCalls> value) {
        return visits(side).stream().mapToDouble(value).sum();
    }

    /**
     * Returns, for each sampled trace that reaches the parent, how often this node is called per
     * call of the parent.
     */
    double[] callsPerParent(Side side) {
        List<NodeCalls> own = visits(side);
        List<NodeCalls> parents = parent.visits(side);
        double[] calls = new double[parents.size()];
        for (int i = 0, next = 0; i < calls.length && next < own.size(); i++) {
            if (own.get(next).trace().equals(parents.get(i).trace())) {
                calls[i] = (double) own.get(next++).count() / parents.get(i).count();
            }
        }
        return calls;
    }

    /**
     * Returns the nearest service above this node that differs from its own; "" if there is none.
     */
    String caller() {
        CallNode up = parent;
        while (up != null && up.operation.service().equals(operation.service())) {
            up = up.parent;
        }
        return up == null ? "" : up.operation.service();
    }

    boolean isBelow(CallNode other) {
        CallNode up = parent;
        while (up != null && up != other) {
            up = up.parent;
        }
        return up != null;
    }
}
