package io.tempo.querier.diagnosis.changes;

import io.tempo.core.traceql.metrics.Series;
import io.tempo.core.traceql.metrics.TimeAxis;
import io.tempo.querier.diagnosis.DiagnosisFilter;
import io.tempo.querier.diagnosis.Operation;
import io.tempo.querier.diagnosis.statistics.RankSumStatistic;
import io.tempo.querier.diagnosis.traces.DiagnosisSession;

import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Describes the slow or failed calls behind a {@link Difference}, and compares them with the calls
 * before the queried time range.
 */
final class AffectedCalls {

    /**
     * To decide whether calls have always been this slow or failing, look back this many times the
     * length of the queried time range.
     */
    private static final int USUAL_TIME = 8;

    private static final double MIN_GROWTH = 2;

    private final DiagnosisSession session;
    private final BadCalls calls;

    private AffectedCalls(DiagnosisSession session, Difference difference, NodeCalls example) {
        this.session = session;
        Operation operation = difference.operation();
        // Put the threshold for slow calls halfway between the baseline's duration and the
        // example's.
        double limitMillis =
                example.totalMillis() / example.count()
                        - (difference.after() - difference.before()) / 2;
        this.calls =
                difference.kind() == Difference.Kind.ERRORS
                        ? BadCalls.failed(operation.service(), operation.name())
                        : BadCalls.slowerThan(operation.service(), operation.name(), limitMillis);
    }

    /**
     * Returns the calls that a change made fail or made slower; empty for any other kind of change,
     * and for a longer wait in a queue.
     */
    static Optional<AffectedCalls> of(DiagnosisSession session, Difference difference) {
        return difference
                .example()
                .filter(
                        visit ->
                                difference.kind() == Difference.Kind.ERRORS
                                        || (difference.kind() == Difference.Kind.SLOWER
                                                && visit.selfMillisPerCall()
                                                        >= difference.after() / 2))
                .map(visit -> new AffectedCalls(session, difference, visit));
    }

    BadCalls calls() {
        return calls;
    }

    /**
     * Returns whether a similar share of the calls was already slow or failing before the queried
     * time range. That takes a scan, so it looks back less far on a busy server, and is false for a
     * long range.
     */
    boolean areUsual(DiagnosisFilter filter) throws InterruptedException {
        long step = filter.seconds();
        long back = Math.min(USUAL_TIME, filter.startSeconds() / step) * step;
        while (back > 0
                && session.isLong(
                        filter.during(filter.startSeconds() - back, filter.endSeconds()))) {
            back -= step;
        }
        if (back == 0) {
            return false;
        }
        DiagnosisFilter time = filter.during(filter.startSeconds() - back, filter.endSeconds());
        double[] hit = count(calls.bad(), time.axis(step));
        double[] all = count(calls.all(), time.axis(step));
        int now = hit.length - 1;
        // Compare only with the first half of the earlier time, so that an outage that began
        // shortly before that range does not count as usual.
        int from = (int) Arrays.stream(all, 0, now).takeWhile(count -> count == 0).count();
        int to = Math.ceilDiv(from + now, 2);
        double hitBefore = Arrays.stream(hit, from, to).sum();
        return hitBefore >= RankSumStatistic.MIN_VALUES
                && hit[now] * Arrays.stream(all, from, to).sum()
                        < MIN_GROWTH * hitBefore * all[now];
    }

    /** Counts the spans that meet a condition in each step, scaled up for sampling. */
    private double[] count(String condition, TimeAxis axis) throws InterruptedException {
        String query =
                "{ " + condition + " } | count_over_time() with (extrapolate=true, join=false)";
        List<Series> series = session.metrics(query, axis).series();
        double[] counts =
                series.isEmpty() ? new double[axis.intervals()] : series.getFirst().values();
        return Arrays.stream(counts).map(count -> Double.isNaN(count) ? 0 : count).toArray();
    }
}
