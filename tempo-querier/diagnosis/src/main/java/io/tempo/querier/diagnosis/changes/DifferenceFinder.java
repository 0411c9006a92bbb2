package io.tempo.querier.diagnosis.changes;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toList;

import com.google.common.collect.HashMultimap;
import com.google.common.collect.Iterables;
import com.google.common.collect.SetMultimap;

import io.tempo.querier.diagnosis.Operation;
import io.tempo.querier.diagnosis.changes.Difference.Kind;
import io.tempo.querier.diagnosis.statistics.RankSumStatistic;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.DoubleSummaryStatistics;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Finds the differences between the current traces and the baseline in a {@link CallTree}, and
 * ranks causes above their consequences.
 */
final class DifferenceFinder {

    /** A change ranks lower by this factor if it is only the consequence of another change. */
    private static final double CONSEQUENCE = 0.25;

    /** Two delays may have a common cause if they differ by less than this factor. */
    private static final double SIMILAR = 4;

    private DifferenceFinder() {}

    /** With {@code ofRuns}, it also finds the {@link AppRunChanges}. */
    static List<Difference> in(CallTree tree, ComparedSamples sides, boolean ofRuns)
            throws InterruptedException {
        Optional<AppRunChanges> runs = ofRuns ? AppRunChanges.between(sides) : Optional.empty();
        List<Difference> found = new ArrayList<>();
        List<OperationNodes> tested = new ArrayList<>();
        List<CallNode> all = tree.nodesWithRests();
        // In a large system most operations are too rare for any test, and are skipped at once.
        for (OperationNodes nodes :
                grouped(
                        tree,
                        all,
                        CallNode::operation,
                        node -> node.isOnBothSides(1),
                        DifferenceFinder::mayHaveChanged)) {
            OperationNodes pooled = nodes.pooled();
            for (DurationChange.Measure measure : DurationChange.Measure.values()) {
                DurationChange.of(pooled, measure)
                        .or(() -> belowOneParent(nodes, measure))
                        .or(() ->
                                runs.filter(_ -> measure == DurationChange.Measure.SELF)
                                        .flatMap(one -> one.otherDuration(pooled)))
                        .ifPresent(found::add);
            }
            tested.add(pooled);
            runs.flatMap(one -> one.newErrors(pooled))
                    .or(() -> ErrorChange.of(pooled, sides))
                    .or(() -> runs.flatMap(one -> one.otherRefusals(pooled)))
                    .ifPresent(found::add);
        }
        List<CallNode> called = all.stream().filter(CallCountChange::isComparable).toList();
        for (OperationNodes nodes :
                grouped(
                        tree,
                        called,
                        DifferenceFinder::withParent,
                        CallCountChange::varies,
                        _ -> true)) {
            CallCountChange.of(nodes, false)
                    .or(() -> runs.flatMap(one -> one.otherCount(nodes)))
                    .ifPresent(found::add);
        }
        if (runs.isPresent()) {
            found.addAll(UnreachedRoutes.in(tree, sides));
        }
        found.removeAll(RewrittenSql.replacements(found));
        List<Difference> blamed = new ArrayList<>(found);
        if (found.stream().anyMatch(DifferenceFinder::isSlowEdge)) {
            List<Difference> likely =
                    tested.stream().map(DurationChange::likely).flatMap(Optional::stream).toList();
            SetMultimap<String, String> neighbours = neighbours(tree);
            blamed.replaceAll(
                    one -> isSlowEdge(one) ? one.blaming(slowEnd(one, likely, neighbours)) : one);
        }
        blamed.replaceAll(one -> isConsequence(one, found) ? one.weighted(CONSEQUENCE) : one);
        List<Difference> supported =
                blamed.stream().map(one -> one.weighted(support(one, blamed))).toList();
        List<Difference> weighted =
                supported.stream().map(one -> withTimeouts(one, supported)).toList();
        return weighted.stream().map(one -> belowItsErrors(one, weighted)).toList();
    }

    /**
     * Tests the operation separately below each parent operation. Different database queries often
     * share one name, and the unchanged ones would hide the one that changed.
     */
    private static Optional<Difference> belowOneParent(
            OperationNodes nodes, DurationChange.Measure measure) {
        Collection<List<CallNode>> byParent =
                nodes.nodes().stream()
                        .filter(node -> node.isOnBothSides(RankSumStatistic.MIN_EVENTS))
                        .collect(
                                groupingBy(
                                        DifferenceFinder::withParent, LinkedHashMap::new, toList()))
                        .values();
        if (byParent.size() < 2) {
            return Optional.empty();
        }
        int tests = nodes.tests() * byParent.size();
        return byParent.stream()
                .map(some -> new OperationNodes(some, nodes.allRequests(), tests))
                .flatMap(some -> DurationChange.of(some, measure).stream())
                .max(Comparator.comparingDouble(Difference::importance));
    }

    /**
     * Ranks a change in the number of calls, or a speed-up, below new errors above it or below its
     * parent in the call tree, since these probably cause it.
     */
    private static Difference belowItsErrors(Difference one, List<Difference> found) {
        CallNode node = one.nodes().getFirst();
        if (one.kind() == Kind.ERRORS || one.kind() == Kind.SLOWER || node.isRoot()) {
            return one;
        }
        Predicate<CallNode> isNear =
                failing -> failing.isBelow(node.parent()) || node.isBelow(failing);
        double limit =
                found.stream()
                        .filter(other -> other.kind() == Kind.ERRORS)
                        .filter(errors -> errors.nodes().stream().anyMatch(isNear))
                        .mapToDouble(errors -> errors.importance() / 2)
                        .max()
                        .orElse(Double.MAX_VALUE);
        return one.importance() > limit ? one.weighted(limit / one.importance()) : one;
    }

    /**
     * If calls time out because an operation below them became slower, ranks that slowdown higher
     * and the time-outs lower.
     */
    private static Difference withTimeouts(Difference one, List<Difference> found) {
        Optional<Difference> slower = awaitedBy(one, found);
        if (slower.isPresent()) {
            return one.blaming(slower.get().service()).weighted(CONSEQUENCE);
        }
        double harm =
                found.stream()
                        .filter(other -> explainsTimeouts(one, other))
                        .filter(other -> awaitedBy(other, found).orElseThrow().equals(one))
                        .mapToDouble(Difference::importance)
                        .sum();
        return harm == 0 ? one : one.weighted(1 + harm / one.importance());
    }

    private static Optional<Difference> awaitedBy(Difference errors, List<Difference> found) {
        return found.stream()
                .filter(other -> explainsTimeouts(other, errors))
                .max(Comparator.comparingDouble(Difference::deltaMillis));
    }

    private static boolean explainsTimeouts(Difference slower, Difference errors) {
        return slower.kind() == Kind.SLOWER
                && errors.kind() == Kind.ERRORS
                && errors.example().filter(calls -> calls.calls().getTimedOut()).isPresent()
                && slower.nodes().stream()
                        .anyMatch(node -> errors.nodes().stream().anyMatch(node::isBelow));
    }

    /**
     * Groups nodes by a key, and returns the groups that are {@code wanted}. Each group with a node
     * that {@code isTested} counts as one test in the correction for multiple tests.
     */
    private static List<OperationNodes> grouped(
            CallTree tree,
            List<CallNode> all,
            Function<CallNode, ?> key,
            Predicate<CallNode> isTested,
            Predicate<List<CallNode>> wanted) {
        Collection<List<CallNode>> groups =
                all.stream().collect(groupingBy(key, LinkedHashMap::new, toList())).values();
        int tests = 0;
        for (List<CallNode> nodes : groups) {
            tests += Iterables.any(nodes, isTested::test) ? 1 : 0;
        }
        List<OperationNodes> kept = new ArrayList<>();
        for (List<CallNode> nodes : groups) {
            if (wanted.test(nodes)) {
                kept.add(new OperationNodes(nodes, tree.currentRequests(), tests));
            }
        }
        return kept;
    }

    /**
     * Returns whether the samples have what a test of an operation needs: two current calls and one
     * of the baseline for its duration, or an error that began in it.
     */
    private static boolean mayHaveChanged(List<CallNode> nodes) {
        int current = 0;
        int baseline = 0;
        for (CallNode node : nodes) {
            current += node.requests(CallNode.Side.CURRENT);
            baseline += node.requests(CallNode.Side.BASELINE);
            if (node.hasOrigin()) {
                return true;
            }
        }
        return current >= 2 && baseline >= 1;
    }

    /**
     * Returns the factor by which a change should rank higher. A service that is short of resources
     * is a little slower in many operations. So its worst slowdown, which may also consist of more
     * calls, gets the importance of all of them together.
     */
    private static double support(Difference difference, List<Difference> found) {
        DoubleSummaryStatistics slower =
                found.stream()
                        .filter(DifferenceFinder::addsTime)
                        .filter(other -> other.service().equals(difference.service()))
                        .mapToDouble(Difference::importance)
                        .summaryStatistics();
        return addsTime(difference) && difference.importance() == slower.getMax()
                ? Math.max(1, Math.min(1, slower.getSum()) / slower.getMax())
                : 1;
    }

    private static boolean addsTime(Difference difference) {
        return difference.kind() == Kind.SLOWER
                || (difference.kind() == Kind.MORE_CALLS && difference.deltaMillis() > 0);
    }

    private static List<Operation> withParent(CallNode node) {
        return node.isRoot()
                ? List.of(node.operation())
                : List.of(node.parent().operation(), node.operation());
    }

    /** Maps each service to the services that it calls or is called by, in both samples. */
    private static SetMultimap<String, String> neighbours(CallTree tree) {
        SetMultimap<String, String> neighbours = HashMultimap.create();
        for (CallNode node : tree.nodes()) {
            Operation edge = node.operation();
            if (edge.isEdge() && node.isOnBothSides(1)) {
                neighbours.put(edge.service(), edge.peer());
                neighbours.put(edge.peer(), edge.service());
            }
        }
        return neighbours;
    }

    private static boolean isSlowEdge(Difference difference) {
        return difference.kind() == Kind.SLOWER && difference.operation().isEdge();
    }

    /**
     * Returns the service to blame for time that is lost between a caller and its callee. By
     * default this is the callee. It is the caller if the callee's own work is not slower, and the
     * caller either is slow towards most of the services that it talks to (a slow network) or is
     * slow in its own work too (no free processor).
     */
    private static String slowEnd(
            Difference edge, List<Difference> found, SetMultimap<String, String> neighbours) {
        SetMultimap<String, String> slow = HashMultimap.create();
        for (Difference other : found) {
            if (isSlowEdge(other) && isAsSlow(other, edge)) {
                slow.put(other.operation().service(), other.operation().peer());
                slow.put(other.operation().peer(), other.operation().service());
            }
        }
        String caller = edge.operation().service();
        String callee = edge.operation().peer();
        int ofCaller = slow.get(caller).size();
        boolean towardsMost =
                ofCaller > slow.get(callee).size() && 2 * ofCaller > neighbours.get(caller).size();
        return !isSlowItself(callee, edge, found)
                        && (towardsMost || isSlowItself(caller, edge, found))
                ? caller
                : callee;
    }

    private static boolean isSlowItself(String service, Difference edge, List<Difference> found) {
        return found.stream()
                .filter(other -> other.kind() == Kind.SLOWER && other.operation().peer().isEmpty())
                .anyMatch(other -> other.service().equals(service) && isAsSlow(other, edge));
    }

    private static boolean isAsSlow(Difference one, Difference other) {
        return SIMILAR * (one.after() - one.before()) >= other.after() - other.before();
    }

    /**
     * Returns whether a drop in the number of calls is explained by another change. A caller stops
     * early if an earlier call fails, or returns without doing its work.
     */
    private static boolean isConsequence(Difference difference, List<Difference> found) {
        if (difference.kind() != Kind.FEWER_CALLS) {
            return false;
        }
        CallNode parent = difference.nodes().getFirst().parent();
        return found.stream()
                .anyMatch(one -> one.nodes().stream().anyMatch(endsEarly(one, parent)));
    }

    private static Predicate<CallNode> endsEarly(Difference difference, CallNode parent) {
        Kind kind = difference.kind();
        return node ->
                (kind == Kind.ERRORS && (node == parent || node.isBelow(parent)))
                        || (kind == Kind.FEWER_CALLS && node.parent().isBelow(parent));
    }
}
