package io.tempo.querier.diagnosis;

import static io.tempo.querier.diagnosis.CallNode.Side.BASELINE;
import static io.tempo.querier.diagnosis.CallNode.Side.CURRENT;

import java.util.Arrays;
import java.util.Optional;

/**
 * Tests whether errors begin in an operation more or less often. Errors that it only passes on are
 * those of another operation.
 */
final class ErrorChange {

    private static final double MIN_FACTOR = 2;
    private static final double MIN_SHARE = 0.02;

    /** Every failed request is worse than a slow one. */
    private static final double FAILURE = 2;

    private ErrorChange() {}

    static Optional<Difference> of(OperationNodes operation) {
        OperationNodes nodes =
                operation
                        .pooled()
                        .where(
                                node ->
                                        node.root().isOnBothSides(RankTest.MIN_VALUES)
                                                && node.requests(CURRENT) > 0);
        RankTest test = new RankTest();
        for (CallNode node : nodes.nodes()) {
            double[] current = node.flags(CURRENT, Visit::isOrigin);
            if (node.requests(BASELINE) > 0) {
                test.add(current, node.flags(BASELINE, Visit::isOrigin));
            } else {
                // A new call has no baseline of its own: compare all requests of its root.
                CallNode root = node.root();
                test.add(
                        Arrays.copyOf(current, Math.max(current.length, root.requests(CURRENT))),
                        new double[root.requests(BASELINE)]);
            }
        }
        double before = nodes.mean(node -> node.share(BASELINE, Visit::isOrigin));
        double after = nodes.mean(node -> node.share(CURRENT, Visit::isOrigin));
        int requests = nodes.requests(CURRENT);
        if (!RankTest.hasEnoughEvents(Math.max(before, after) * requests, requests)
                || !test.confirms(after - before, nodes.tests())
                || Math.abs(after - before) < MIN_SHARE
                || !Figures.differ(before, after, MIN_FACTOR)) {
            return Optional.empty();
        }
        boolean more = after > before;
        double failed =
                nodes.mean(
                        node ->
                                node.share(CURRENT, Visit::isCause)
                                        - node.share(BASELINE, Visit::isCause));
        double harm =
                Math.max(
                        FAILURE * Math.sqrt(Math.max(0, failed)),
                        Difference.HARMLESS * Math.abs(after - before));
        String handled = more && failed < (after - before) / 2 ? " (handled)" : "";
        return Optional.of(
                new Difference(
                        more ? Difference.Kind.ERRORS : Difference.Kind.FEWER_ERRORS,
                        nodes.members(),
                        nodes.service(),
                        Figures.percent(before)
                                + " → "
                                + Figures.percent(after)
                                + " failed"
                                + handled,
                        before,
                        after,
                        0,
                        harm * nodes.reach(requests),
                        Visit.typical(
                                nodes.nodes().stream()
                                        .flatMap(node -> node.visits(CURRENT).stream())
                                        .filter(visit -> visit.isOrigin() == more)
                                        .toList())));
    }
}
