package io.tempo.querier.diagnosis.changes;

import static io.tempo.querier.diagnosis.changes.CallNode.Side.BASELINE;
import static io.tempo.querier.diagnosis.changes.CallNode.Side.CURRENT;

import io.tempo.querier.diagnosis.Operation;
import io.tempo.querier.diagnosis.statistics.RankSumStatistic;
import io.tempo.querier.facts.ReportNumbers;

import java.util.Arrays;
import java.util.Optional;
import java.util.stream.DoubleStream;

/**
 * Tests whether an operation is called more or less often than in the baseline. Calls are counted
 * per call of the parent operation. So if a whole subtree of calls is repeated or missing, only the
 * subtree's top operation is reported as changed.
 */
final class CallCountChange {

    private static final double MIN_FACTOR = 1.5;
    private static final double MIN_CALLS = 0.1;

    /**
     * When changes are ranked, a call that is no longer made counts as much as a change of this
     * share of the request's duration.
     */
    private static final double MISSING = 0.2;

    private CallCountChange() {}

    /** Returns a typical call of a node; if one side makes none, a typical call of its parent. */
    static Optional<NodeCalls> example(CallNode node, CallNode.Side side) {
        boolean isMissing = node.visits(side).isEmpty() && !node.isRoot();
        return NodeCalls.typical((isMissing ? node.parent() : node).visits(side));
    }

    /**
     * Returns whether the node's number of calls varies at all. Tests that cannot find anything are
     * left out of the correction for multiple tests (Tarone, 1990).
     */
    static boolean varies(CallNode node) {
        return DoubleStream.concat(
                                Arrays.stream(node.callsPerParent(CURRENT)),
                                Arrays.stream(node.callsPerParent(BASELINE)))
                        .distinct()
                        .limit(2)
                        .count()
                > 1;
    }

    /** Returns whether the node's parent is sampled often enough to compare its calls. */
    static boolean isComparable(CallNode node) {
        // Skip routes below a proxy, and the proxy's calls above them. Their counts only show which
        // routes were requested.
        return !node.isRoot()
                && node.parent().isOnBothSides(RankSumStatistic.MIN_VALUES)
                && !node.namesRequest()
                && node.children().stream().noneMatch(CallNode::namesRequest);
    }

    /**
     * Returns the change in the number of calls, if it is significant. The given nodes of the call
     * tree must be {@linkplain #isComparable comparable}, and share both their operation and their
     * parent's operation.
     *
     * @param isCertain whether the change is known, and needs no test
     */
    static Optional<Difference> of(OperationNodes nodes, boolean isCertain) {
        RankSumStatistic test = new RankSumStatistic();
        double expectedCalls = 0;
        double calls = 0;
        double addedMillis = 0;
        int requests = 0;
        for (CallNode node : nodes.nodes()) {
            double[] current = node.callsPerParent(CURRENT);
            double[] baseline = node.callsPerParent(BASELINE);
            test.add(current, baseline);
            expectedCalls += ReportNumbers.mean(baseline) * current.length;
            calls += Arrays.stream(current).sum();
            double usualMillis = node.sum(BASELINE, NodeCalls::totalMillis) / baseline.length;
            addedMillis += node.sum(CURRENT, NodeCalls::totalMillis) - usualMillis * current.length;
            requests += current.length;
        }
        double added = calls - expectedCalls;
        boolean isSignificant =
                RankSumStatistic.hasEnoughEvents(Math.abs(added), requests)
                        && test.confirms(added, nodes.tests())
                        && Math.abs(added) >= MIN_CALLS * requests
                        && ReportNumbers.differ(expectedCalls, calls, MIN_FACTOR);
        if (!isSignificant && (!isCertain || added == 0)) {
            return Optional.empty();
        }
        double before = expectedCalls / requests;
        double after = calls / requests;
        double delta = addedMillis / requests;
        double importance =
                added > 0
                        ? Math.max(Difference.HARMLESS, nodes.shareOfRequest(Math.max(0, delta)))
                        : MISSING * Math.min(1, before) * ReportNumbers.gap(before, after);
        // Blame the parent's service, which decides what to call. If the parent is a call to
        // another service, blame that service, since its span is what is missing.
        Operation parent = nodes.first().parent().operation();
        return Optional.of(
                new Difference(
                        added > 0 ? Difference.Kind.MORE_CALLS : Difference.Kind.FEWER_CALLS,
                        nodes.nodes(),
                        parent.isEdge() ? parent.peer() : parent.service(),
                        ReportNumbers.change(before, after)
                                + " calls, "
                                + ReportNumbers.signedDuration(delta),
                        before,
                        after,
                        delta,
                        importance * nodes.reach(node -> node.parent().totalRequests(CURRENT)),
                        example(nodes.first(), CURRENT)));
    }
}
