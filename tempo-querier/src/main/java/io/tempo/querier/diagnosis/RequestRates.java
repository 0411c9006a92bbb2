package io.tempo.querier.diagnosis;

import static io.tempo.querier.diagnosis.CallNode.Side.BASELINE;
import static io.tempo.querier.diagnosis.CallNode.Side.CURRENT;

import io.tempo.core.census.Tally;
import io.tempo.querier.diagnosis.Difference.Kind;

import java.util.ArrayList;
import java.util.List;

/** Finds root operations that are requested much more or less often than at another time. */
final class RequestRates {

    /** Traffic varies, so only this factor is a change. */
    private static final double MIN_FACTOR = 3;

    /** Standard deviations; many, because requests come in bursts. */
    private static final double SIGNIFICANT = 6;

    /** Below that of most changes within requests. */
    private static final double IMPORTANCE = 0.01;

    private RequestRates() {}

    static List<Difference> in(Sides sides, CallTree tree) {
        SideRequests current = sides.now();
        SideRequests baseline = sides.before();
        double now = minutes(sides, sides.current(), current);
        double then = minutes(sides, sides.baseline(), baseline);
        if (now <= 0 || then <= 0) {
            return List.of();
        }
        List<Difference> found = new ArrayList<>();
        for (CallNode root : tree.nodes().stream().filter(CallNode::isRoot).toList()) {
            // A root that one side has drawn only for a rare error says nothing about its others.
            double seen = Math.min(share(root, CURRENT, current), share(root, BASELINE, baseline));
            double later = seen * root.totalRequests(CURRENT);
            double earlier = seen * root.totalRequests(BASELINE);
            double before = root.totalRequests(BASELINE) / then;
            double after = root.totalRequests(CURRENT) / now;
            // A sample may lack an operation that its side has counted.
            double counted = sides.counts().growthOf(root.operation()) * then / now;
            if (Math.abs(RankScore.growth(later, earlier, now / then)) >= SIGNIFICANT
                    && (counted == 0 || Figures.differ(1, counted, MIN_FACTOR))
                    && Figures.differ(before, after, MIN_FACTOR)) {
                found.add(
                        new Difference(
                                after > before ? Kind.MORE_CALLS : Kind.FEWER_CALLS,
                                List.of(root),
                                root.operation().service(),
                                Figures.change(before, after) + " requests a minute",
                                before,
                                after,
                                0,
                                IMPORTANCE * Figures.gap(before, after),
                                Visit.typical(root.visits(CURRENT))));
            }
        }
        return found;
    }

    /**
     * The share of the requests that was seen: all stored ones if they were counted, else the drawn
     * ones.
     */
    private static double share(CallNode root, CallNode.Side side, SideRequests traffic) {
        double seen =
                traffic.isCalibrated()
                        ? root.total(side, visit -> 1 / visit.request().details().adjustedCount())
                        : root.requests(side);
        double all =
                traffic.isCalibrated() ? (double) traffic.storedTraces() : traffic.size().traces();
        return seen > 0
                ? seen / root.totalRequests(side)
                : Math.max(1, all) / Math.max(1, traffic.requests());
    }

    /** The time range of a side, cut at the present; the earlier one also where its data begins. */
    private static double minutes(Sides sides, Selection side, SideRequests traffic) {
        long start = side.startSeconds();
        long end = Math.min(side.endSeconds(), sides.source().now().getEpochSecond());
        if (start == Math.min(sides.current().startSeconds(), sides.baseline().startSeconds())) {
            start =
                    traffic.population().census().tallies().values().stream()
                            .mapToLong(Tally::firstSecond)
                            .min()
                            .orElse(end);
        }
        return (end - start) / 60.0;
    }
}
