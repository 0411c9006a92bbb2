package io.tempo.querier.diagnosis.changes;

import io.tempo.querier.diagnosis.Figures;
import io.tempo.querier.diagnosis.Operation;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/** An operation on one path from a root, with its visits on both sides. Not thread-safe. */
final class CallNode {

    /** The two selections that are compared. */
    enum Side {
        CURRENT,
        BASELINE
    }

    private final Operation operation;
    private final CallNode parent;
    private final CallNode root;
    private final Map<Operation, CallNode> children = new LinkedHashMap<>();
    private final List<Visit> current = new ArrayList<>();
    private final List<Visit> baseline = new ArrayList<>();
    private final List<Visit> allCurrent = new ArrayList<>();
    private final List<Visit> allBaseline = new ArrayList<>();
    private List<CallNode> members = List.of(this);

    /** The parent of a root is null. */
    CallNode(Operation operation, CallNode parent) {
        this.operation = operation;
        this.parent = parent;
        this.root = parent == null ? this : parent.root;
    }

    /** A node outside the tree with the visits of some nodes of one operation and one root. */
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

    /** The nodes of the tree that this one stands for: itself, unless it is a pool. */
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
     * Whether this is the route below a root that has none, so that its share is the mix of
     * requests.
     */
    boolean namesRequest() {
        return allVisits().allMatch(visit -> visit.calls().getNamesRequest());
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

    /** The child for an operation; it is added if it is new. */
    CallNode child(Operation called) {
        return children.computeIfAbsent(called, _ -> new CallNode(called, this));
    }

    /** Adds calls; all those of a trace must come before those of the next. */
    void add(Side side, Visit visit, boolean isRepresentative) {
        append(allVisits(side), visit);
        if (isRepresentative) {
            append(visits(side), visit);
        }
    }

    private static void append(List<Visit> visits, Visit visit) {
        boolean sameTrace = !visits.isEmpty() && visits.getLast().trace().equals(visit.trace());
        visits.add(sameTrace ? visits.removeLast().plus(visit.calls()) : visit);
    }

    /** Their weights differ. */
    List<Visit> allVisits(Side side) {
        return side == Side.CURRENT ? allCurrent : allBaseline;
    }

    /** Those of both sides. */
    Stream<Visit> allVisits() {
        return Stream.concat(allCurrent.stream(), allBaseline.stream());
    }

    /** The estimated sum of a figure over all requests, drawn or not. */
    double total(Side side, ToDoubleFunction<Visit> value) {
        double total = 0;
        for (Visit visit : allVisits(side)) {
            total += visit.weight() * value.applyAsDouble(visit);
        }
        return total;
    }

    /** How many requests a stored one stands for by its sampling threshold, on average. */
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
     * Those of the {@link SampledRequests#representatives}, in the order in which they were added.
     */
    List<Visit> visits(Side side) {
        return side == Side.CURRENT ? current : baseline;
    }

    int requests(Side side) {
        return visits(side).size();
    }

    double[] values(Side side, ToDoubleFunction<Visit> value) {
        List<Visit> visits = visits(side);
        double[] values = new double[visits.size()];
        Arrays.setAll(values, i -> value.applyAsDouble(visits.get(i)));
        return values;
    }

    boolean isOnBothSides(int requests) {
        return Math.min(current.size(), baseline.size()) >= requests;
    }

    /** 1 for each visit that has a property, else 0. */
    double[] flags(Side side, Predicate<Visit> property) {
        return values(side, visit -> property.test(visit) ? 1 : 0);
    }

    double share(Side side, Predicate<Visit> property) {
        return Figures.mean(flags(side, property));
    }

    double sum(Side side, ToDoubleFunction<Visit> value) {
        return visits(side).stream().mapToDouble(value).sum();
    }

    /** For each visit of the parent, the calls of this node per call of the parent. */
    double[] callsPerParent(Side side) {
        List<Visit> own = visits(side);
        List<Visit> parents = parent.visits(side);
        double[] calls = new double[parents.size()];
        for (int i = 0, next = 0; i < calls.length && next < own.size(); i++) {
            if (own.get(next).trace().equals(parents.get(i).trace())) {
                calls[i] = (double) own.get(next++).count() / parents.get(i).count();
            }
        }
        return calls;
    }

    /** The nearest other service above this node; "" if there is none. */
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
