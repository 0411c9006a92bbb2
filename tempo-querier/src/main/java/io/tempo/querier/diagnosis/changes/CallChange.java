package io.tempo.querier.diagnosis.changes;

import static io.tempo.querier.diagnosis.changes.CallNode.Side.BASELINE;
import static io.tempo.querier.diagnosis.changes.CallNode.Side.CURRENT;

import io.tempo.querier.diagnosis.Figures;
import io.tempo.querier.diagnosis.Operation;
import io.tempo.querier.diagnosis.statistics.RankScore;

import java.util.Arrays;
import java.util.Optional;
import java.util.stream.DoubleStream;

/**
 * Tests whether an operation is called more or less often per call of its parent, so that only the
 * top of a repeated or missing subtree is a change.
 */
final class CallChange {

    private static final double MIN_FACTOR = 1.5;
    private static final double MIN_CALLS = 0.1;

    /** A call that is missing counts like a change of this share of the request's time. */
    private static final double MISSING = 0.2;

    private CallChange() {}

    /** Whether a test could find anything; those that cannot need no correction (Tarone, 1990). */
    static boolean varies(CallNode node) {
        return isComparable(node)
                && DoubleStream.concat(
                                        Arrays.stream(node.callsPerParent(CURRENT)),
                                        Arrays.stream(node.callsPerParent(BASELINE)))
                                .distinct()
                                .limit(2)
                                .count()
                        > 1;
    }

    private static boolean isComparable(CallNode node) {
        // A proxy has a call for each backend, above the routes.
        boolean isRoute =
                node.namesRequest() || node.children().stream().anyMatch(CallNode::namesRequest);
        return !node.isRoot() && !isRoute && node.parent().isOnBothSides(RankScore.MIN_VALUES);
    }

    /** For nodes whose parents have one operation, too. */
    static Optional<Difference> of(OperationNodes operation) {
        OperationNodes nodes = operation.where(CallChange::isComparable);
        RankScore test = new RankScore();
        double expectedCalls = 0;
        double calls = 0;
        double addedMillis = 0;
        int requests = 0;
        for (CallNode node : nodes.nodes()) {
            double[] current = node.callsPerParent(CURRENT);
            double[] baseline = node.callsPerParent(BASELINE);
            test.add(current, baseline);
            expectedCalls += Figures.mean(baseline) * current.length;
            calls += Arrays.stream(current).sum();
            double usualMillis = node.sum(BASELINE, Visit::totalMillis) / baseline.length;
            addedMillis += node.sum(CURRENT, Visit::totalMillis) - usualMillis * current.length;
            requests += current.length;
        }
        double added = calls - expectedCalls;
        if (!RankScore.hasEnoughEvents(Math.abs(added), requests)
                || !test.confirms(added, nodes.tests())
                || Math.abs(added) < MIN_CALLS * requests
                || !Figures.differ(expectedCalls, calls, MIN_FACTOR)) {
            return Optional.empty();
        }
        double before = expectedCalls / requests;
        double after = calls / requests;
        double delta = addedMillis / requests;
        double importance =
                added > 0
                        ? Math.max(Difference.HARMLESS, nodes.shareOfRequest(Math.max(0, delta)))
                        : MISSING * Math.min(1, before) * Figures.gap(before, after);
        // The parent decides what it calls, unless it is the call that was not answered.
        Operation parent = nodes.first().parent().operation();
        return Optional.of(
                new Difference(
                        added > 0 ? Difference.Kind.MORE_CALLS : Difference.Kind.FEWER_CALLS,
                        nodes.nodes(),
                        parent.isEdge() ? parent.peer() : parent.service(),
                        Figures.change(before, after) + " calls, " + Figures.signedDuration(delta),
                        before,
                        after,
                        delta,
                        importance * nodes.reach(node -> node.parent().totalRequests(CURRENT)),
                        Visit.typical(nodes.first().visits(CURRENT))));
    }
}
