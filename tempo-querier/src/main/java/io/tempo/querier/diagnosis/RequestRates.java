package io.tempo.querier.diagnosis;

import static io.tempo.querier.diagnosis.CallNode.Side.BASELINE;
import static io.tempo.querier.diagnosis.CallNode.Side.CURRENT;

import java.util.ArrayList;
import java.util.List;
import java.util.function.ToDoubleFunction;

/** Finds root operations that are requested much more or less often than at another time. */
final class RequestRates {

    /** Traffic varies, so only this factor is a change. */
    private static final double MIN_FACTOR = 3;

    /** Standard deviations; many, because requests come in bursts. */
    private static final double SIGNIFICANT = 6;

    /** Below that of most changes within requests. */
    private static final double IMPORTANCE = 0.01;

    private RequestRates() {}

    static List<Difference> in(Sides sides, CallTree tree, Traffic current, Traffic baseline)
            throws InterruptedException {
        double now = minutes(sides, sides.current(), current);
        double then = minutes(sides, sides.baseline(), baseline);
        if (now <= 0 || then <= 0) {
            return List.of();
        }
        List<CallNode> suspects = new ArrayList<>();
        for (CallNode root : tree.nodes().stream().filter(CallNode::isRoot).toList()) {
            double exposure =
                    now
                            * drawnShare(root, CURRENT, current)
                            / (then * drawnShare(root, BASELINE, baseline));
            if (Math.abs(RankTest.growth(root.requests(CURRENT), root.requests(BASELINE), exposure))
                    >= SIGNIFICANT) {
                suspects.add(root);
            }
        }
        ToDoubleFunction<CallNode> earlier =
                requests(sides.source(), sides.baseline(), BASELINE, baseline, suspects);
        ToDoubleFunction<CallNode> later =
                requests(sides.source(), sides.current(), CURRENT, current, suspects);
        List<Difference> found = new ArrayList<>();
        for (CallNode root : suspects) {
            double before = earlier.applyAsDouble(root) / then;
            double after = later.applyAsDouble(root) / now;
            if (Figures.differ(before, after, MIN_FACTOR)) {
                found.add(
                        new Difference(
                                after > before
                                        ? Difference.Kind.MORE_CALLS
                                        : Difference.Kind.FEWER_CALLS,
                                List.of(root),
                                root.operation().service(),
                                Figures.number(before)
                                        + " → "
                                        + Figures.number(after)
                                        + " requests a minute",
                                before,
                                after,
                                0,
                                IMPORTANCE * Figures.gap(before, after),
                                Visit.typical(root.visits(CURRENT))));
            }
        }
        return found;
    }

    private static double drawnShare(CallNode root, CallNode.Side side, Traffic traffic) {
        return root.requests(side) > 0
                ? root.requests(side) / root.totalRequests(side)
                : Math.max(1, traffic.size().traces()) / Math.max(1, traffic.requests());
    }

    /**
     * Counts where the side is sampled: runs of rows can miss a sender whose ids lie close
     * together.
     */
    private static ToDoubleFunction<CallNode> requests(
            TraceSource source,
            Selection selection,
            CallNode.Side side,
            Traffic traffic,
            List<CallNode> roots)
            throws InterruptedException {
        if (roots.isEmpty() || !traffic.size().sampled() || !selection.canBeCounted()) {
            return root -> root.totalRequests(side);
        }
        SpanCounts counts = SpanCounts.byOperation(source, selection, SpanCounts.ROOTS);
        // A top span whose parent is missing is not counted.
        return root -> {
            double counted = counts.of(Stratum.of(root.operation()));
            return counted > 0 ? counted : root.totalRequests(side);
        };
    }

    /** The time range of a side, cut at the present; the earlier one also where its data begins. */
    private static double minutes(Sides sides, Selection side, Traffic traffic) {
        long start = side.startSeconds();
        long end = Math.min(side.endSeconds(), sides.source().now().getEpochSecond());
        if (start == Math.min(sides.current().startSeconds(), sides.baseline().startSeconds())) {
            start =
                    traffic.traces().stream()
                            .mapToLong(one -> Figures.unixMillis(one.trace().startNanos()) / 1000)
                            .filter(second -> second >= side.startSeconds())
                            .min()
                            .orElse(end);
        }
        return (end - start) / 60.0;
    }
}
