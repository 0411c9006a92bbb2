package io.tempo.querier.diagnosis.changes;

import static io.tempo.querier.diagnosis.changes.CallNode.Side.BASELINE;
import static io.tempo.querier.diagnosis.changes.CallNode.Side.CURRENT;

import io.tempo.core.counts.CountHistogram;
import io.tempo.core.counts.CountKey;
import io.tempo.querier.diagnosis.DiagnosisFilter;
import io.tempo.querier.diagnosis.changes.CallCountComparison.Both;
import io.tempo.querier.diagnosis.changes.Difference.Kind;
import io.tempo.querier.diagnosis.statistics.RankSumStatistic;
import io.tempo.querier.facts.ReportNumbers;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Finds root operations that are requested much more or much less often than in the baseline. */
final class RequestRates {

    /** The request rate must change by at least this factor, since traffic varies anyway. */
    private static final double MIN_FACTOR = 3;

    /**
     * The standard deviations by which the rate must change. The bar is high, because requests come
     * in bursts.
     */
    private static final double SIGNIFICANT = 6;

    /** The importance of a changed request rate, which ranks below most changes within requests. */
    private static final double IMPORTANCE = 0.01;

    private RequestRates() {}

    static List<Difference> in(ComparedSamples sides, CallTree tree) throws InterruptedException {
        SampledRequests current = sides.now();
        SampledRequests baseline = sides.before();
        double now = minutes(sides, sides.current(), current);
        double then = minutes(sides, sides.baseline(), baseline);
        if (now <= 0 || then <= 0) {
            return List.of();
        }
        List<Difference> found = new ArrayList<>();
        for (CallNode root : tree.nodes().stream().filter(CallNode::isRoot).toList()) {
            // Prefer the counts of all traces, since a sample may miss an operation.
            Optional<Both> counted =
                    sides.counts()
                            .of(root)
                            .map(CallCountComparison.Calls::spans)
                            .filter(spans -> spans.before() + spans.now() > 0);
            double later = counted.map(Both::now).orElse(root.totalRequests(CURRENT));
            double earlier = counted.map(Both::before).orElse(root.totalRequests(BASELINE));
            // Use the lower of the two sampling rates. A root that was sampled only for a rare
            // error says nothing about its other requests.
            double seen =
                    counted.isPresent()
                            ? 1 / root.adjustedCount()
                            : Math.min(
                                    share(root, CURRENT, current), share(root, BASELINE, baseline));
            double before = earlier / then;
            double after = later / now;
            if (Math.abs(RankSumStatistic.growth(seen * later, seen * earlier, now / then))
                            >= SIGNIFICANT
                    && ReportNumbers.differ(before, after, MIN_FACTOR)) {
                found.add(
                        new Difference(
                                after > before ? Kind.MORE_CALLS : Kind.FEWER_CALLS,
                                List.of(root),
                                root.operation().service(),
                                ReportNumbers.change(before, after) + " requests a minute",
                                before,
                                after,
                                0,
                                IMPORTANCE * ReportNumbers.gap(before, after),
                                NodeCalls.typical(root.visits(CURRENT))));
            }
        }
        return List.copyOf(found);
    }

    /** Returns the share of a root operation's requests that is in the sample. */
    private static double share(CallNode root, CallNode.Side side, SampledRequests traffic) {
        return root.requests(side) > 0
                ? root.requests(side) / root.totalRequests(side)
                : Math.max(1, traffic.size().traces()) / Math.max(1, traffic.requests());
    }

    /**
     * Returns the length of a filter's time range in minutes. The range is cut off at the present,
     * and the earlier range begins only at its first trace.
     */
    private static double minutes(
            ComparedSamples sides, DiagnosisFilter side, SampledRequests traffic)
            throws InterruptedException {
        long start = side.startSeconds();
        long end = Math.min(side.endSeconds(), sides.session().now().getEpochSecond());
        if (start == Math.min(sides.current().startSeconds(), sides.baseline().startSeconds())) {
            start =
                    traffic.filteredTraces().countTable().of(CountKey.Kind.TRACE).values().stream()
                            .mapToLong(CountHistogram::firstSecond)
                            .min()
                            .orElse(end);
        }
        return (end - start) / 60.0;
    }
}
