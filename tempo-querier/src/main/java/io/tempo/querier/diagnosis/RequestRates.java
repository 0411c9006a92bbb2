package io.tempo.querier.diagnosis;

import static io.tempo.querier.diagnosis.CallNode.Side.BASELINE;
import static io.tempo.querier.diagnosis.CallNode.Side.CURRENT;

import java.util.ArrayList;
import java.util.List;
import java.util.LongSummaryStatistics;

/** Finds root operations that are requested much more or less often than at another time. */
final class RequestRates {

    /** Traffic varies, so only this factor is a change. */
    private static final double MIN_FACTOR = 3;

    /** Standard deviations; many, because requests come in bursts. */
    private static final double SIGNIFICANT = 6;

    /** Below that of most changes within requests. */
    private static final double IMPORTANCE = 0.01;

    private RequestRates() {}

    static List<Difference> in(CallTree tree, Traffic current, Traffic baseline) {
        double now = observedMinutes(current);
        double then = observedMinutes(baseline);
        if (now == 0 || then == 0) {
            return List.of();
        }
        List<Difference> found = new ArrayList<>();
        for (CallNode root : tree.nodes().stream().filter(CallNode::isRoot).toList()) {
            double before = root.totalRequests(BASELINE) / then;
            double after = root.totalRequests(CURRENT) / now;
            // At equal rates, the share of the current requests is binomial.
            double requests = root.requests(CURRENT) + root.requests(BASELINE);
            double seenNow = now * drawnShare(root, CURRENT, current);
            double p = seenNow / (seenNow + then * drawnShare(root, BASELINE, baseline));
            double score =
                    (root.requests(CURRENT) - requests * p) / Math.sqrt(requests * p * (1 - p));
            if (Math.abs(score) >= SIGNIFICANT && Figures.differ(before, after, MIN_FACTOR)) {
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
                : traffic.size().traces() / traffic.requests();
    }

    /** From the first trace to the last, since data may cover only a part of a time range. */
    private static double observedMinutes(Traffic traffic) {
        LongSummaryStatistics starts =
                traffic.traces().stream()
                        .mapToLong(one -> one.trace().startNanos())
                        .summaryStatistics();
        return starts.getCount() < 2 ? 0 : (starts.getMax() - starts.getMin()) / 60e9;
    }
}
