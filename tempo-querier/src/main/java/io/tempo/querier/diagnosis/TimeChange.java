package io.tempo.querier.diagnosis;

import static io.tempo.querier.diagnosis.CallNode.Side.BASELINE;
import static io.tempo.querier.diagnosis.CallNode.Side.CURRENT;

import com.google.common.primitives.Doubles;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** Tests whether the self time of an operation changed: its median, or its share of slow calls. */
final class TimeChange {

    private static final double MIN_FACTOR = 1.5;

    /** A change must be this share of the request; and so long, unless it doubles the request. */
    private static final double MIN_SHARE_OF_REQUEST = 0.03;

    private static final double MIN_MILLIS = 5;

    /** A call is slow if it takes this many times the median of both sides. */
    private static final double SLOW_FACTOR = 3;

    private static final int MIN_SLOW_CALLS = 3;

    private final OperationNodes nodes;
    private final boolean needsProof;
    private final double before;
    private final RankTest ranks = new RankTest();
    private final RatioTest ratios = new RatioTest();

    private TimeChange(OperationNodes nodes, boolean needsProof) {
        this.needsProof = needsProof;
        this.nodes = nodes;
        this.before = nodes.mean(node -> Figures.median(times(node, BASELINE)));
        for (CallNode node : nodes.nodes()) {
            ranks.add(times(node, CURRENT), times(node, BASELINE));
            ratios.add(times(node, CURRENT), times(node, BASELINE));
        }
    }

    /** The change, if chance does not explain it. */
    static Optional<Difference> of(OperationNodes operation) {
        return find(operation, true);
    }

    /** The change, if there probably is one: no finding, but a hint at whose fault another is. */
    static Optional<Difference> likely(OperationNodes operation) {
        return find(operation, false);
    }

    private static Optional<Difference> find(OperationNodes operation, boolean needsProof) {
        OperationNodes nodes = operation.pooled().where(node -> node.isOnBothSides(1));
        if (nodes.requests(CURRENT) < 2) {
            return Optional.empty();
        }
        TimeChange change = new TimeChange(nodes, needsProof);
        return change.ofMedian().or(change::ofSlowCalls);
    }

    private Optional<Difference> ofMedian() {
        double[] shifts =
                nodes.nodes().stream()
                        .flatMapToDouble(
                                node -> {
                                    double usual = Figures.median(times(node, BASELINE));
                                    return Arrays.stream(times(node, CURRENT)).map(t -> t - usual);
                                })
                        .toArray();
        double after = Math.max(0, before + Figures.median(shifts));
        if (!isConfirmed(ranks, after - before) || !Figures.differ(before, after, MIN_FACTOR)) {
            return Optional.empty();
        }
        return difference(
                after, 1, Figures.gap(before, after), "", nodes.nodes().getFirst().visits(CURRENT));
    }

    private Optional<Difference> ofSlowCalls() {
        RankTest test = new RankTest();
        List<Visit> slow = new ArrayList<>();
        double expected = 0;
        for (CallNode node : nodes.nodes()) {
            // A limit that was taken from the baseline alone would favour it.
            double[] both = Doubles.concat(times(node, BASELINE), times(node, CURRENT));
            double limit = SLOW_FACTOR * Figures.median(both);
            Predicate<Visit> isSlow = visit -> visit.selfMillisPerCall() > limit;
            test.add(node.flags(CURRENT, isSlow), node.flags(BASELINE, isSlow));
            expected += node.share(BASELINE, isSlow) * node.requests(CURRENT);
            node.visits(CURRENT).stream().filter(isSlow).forEach(slow::add);
        }
        double after = Visit.typical(slow).map(Visit::selfMillisPerCall).orElse(0.0);
        if (slow.size() < Math.max(MIN_SLOW_CALLS, 2 * expected)
                || after < SLOW_FACTOR * before
                || !isConfirmed(test, 1)) {
            return Optional.empty();
        }
        double requests = nodes.requests(CURRENT);
        String when =
                " in %s of the requests (before: %s)"
                        .formatted(
                                Figures.percent(slow.size() / requests),
                                Figures.percent(expected / requests));
        double share = (slow.size() - expected) / requests;
        return difference(after, share, Figures.gap(expected, slow.size()), when, slow);
    }

    /** Ranks alone cannot confirm a change of a few calls, however large it is. */
    private boolean isConfirmed(RankTest test, double direction) {
        return test.confirms(direction, nodes.tests())
                || (test.suggests(direction)
                        && (!needsProof || ratios.confirms(direction, nodes.tests())));
    }

    /**
     * The difference, if it matters to a request.
     *
     * @param share of the requests that it concerns
     * @param clarity from 0 to 1: a tenfold figure is more likely a fault than a doubled one
     */
    private Optional<Difference> difference(
            double after, double share, double clarity, String when, List<Visit> examples) {
        double calls = nodes.mean(node -> node.sum(CURRENT, Visit::count) / node.requests(CURRENT));
        double delta = (after - before) * calls * share;
        if (Math.abs(delta) < Math.min(MIN_MILLIS, nodes.requestMillis())
                || nodes.shareOfRequest(delta) < MIN_SHARE_OF_REQUEST) {
            return Optional.empty();
        }
        double importance =
                nodes.shareOfRequest(delta) * clarity * nodes.reach(nodes.requests(CURRENT));
        return Optional.of(
                new Difference(
                        delta > 0 ? Difference.Kind.SLOWER : Difference.Kind.FASTER,
                        nodes.members(),
                        nodes.service(),
                        Figures.duration(before) + " → " + Figures.duration(after) + where() + when,
                        before,
                        after,
                        delta,
                        delta > 0 ? importance : importance * Difference.HARMLESS,
                        Visit.typical(examples)));
    }

    private String where() {
        if (nodes.first().operation().isEdge()) {
            return " between the services";
        }
        return nodes.first().children().isEmpty() ? "" : " of self time";
    }

    private static double[] times(CallNode node, CallNode.Side side) {
        return node.values(side, Visit::selfMillisPerCall);
    }
}
