package io.tempo.querier.diagnosis.changes;

import com.google.common.collect.Maps;

import io.tempo.core.cause.ErrorKey;
import io.tempo.core.counts.CountHistogram;
import io.tempo.core.counts.CountKey;
import io.tempo.core.counts.CountSpec;
import io.tempo.core.traceql.metrics.Series;
import io.tempo.core.traceql.metrics.TimeAxis;
import io.tempo.querier.diagnosis.DiagnosisFilter;
import io.tempo.querier.diagnosis.Operation;
import io.tempo.querier.diagnosis.statistics.ErrorFrequencies;
import io.tempo.querier.diagnosis.statistics.Trend;
import io.tempo.querier.diagnosis.traces.DiagnosisSession;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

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

    private final DiagnosisSession session;
    private final SlowOrFailedCalls calls;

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
                        ? SlowOrFailedCalls.failed(operation.service(), operation.name())
                        : SlowOrFailedCalls.slowerThan(
                                operation.service(), operation.name(), limitMillis);
    }

    /**
     * Returns the calls that a change made fail or made slower; empty for any other kind of change,
     * and for a longer wait in a queue.
     */
    static Optional<AffectedCalls> of(DiagnosisSession session, Difference difference) {
        return difference
                .example()
                .filter(visit ->
                        difference.kind() == Difference.Kind.ERRORS
                                || (difference.kind() == Difference.Kind.SLOWER
                                        && visit.selfMillisPerCall() >= difference.after() / 2))
                .map(visit -> new AffectedCalls(session, difference, visit));
    }

    SlowOrFailedCalls calls() {
        return calls;
    }

    /**
     * Returns whether a similar share of the calls was already slow, or had each of their errors,
     * before the queried time range. That takes a scan, so it looks back less far on a busy server,
     * and is false for a long range.
     */
    boolean areUsual(ComparedSamples sides) throws InterruptedException {
        DiagnosisFilter filter = sides.current();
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
        double[] all = count(calls.all(), time.axis(step));
        if (!calls.areFailures()) {
            return compare(count(calls.bad(), time.axis(step)), all).trend() == Trend.USUAL;
        }
        CountSpec spec =
                new CountSpec(
                        time.startSeconds(),
                        time.startSeconds() + all.length * step - 1,
                        step,
                        Set.of(CountKey.Kind.ERROR));
        Map<CountKey, CountHistogram> counts = session.sums(spec).of(CountKey.Kind.ERROR);
        Map<ErrorKey, ErrorFrequencies> errors =
                Maps.toMap(
                        sides.errors().in(calls.operation()),
                        error ->
                                compare(
                                        counts.getOrDefault(
                                                        CountKey.of(error), new CountHistogram())
                                                .bySteps(all.length),
                                        all));
        // Indexes merge the rarest errors, of which nothing is then known.
        return errors.values().stream().allMatch(one -> one.count() > 0)
                && ErrorFrequencies.increased(errors).isEmpty()
                && errors.values().stream().anyMatch(one -> one.trend() == Trend.USUAL);
    }

    /**
     * Compares the last step with only the first half of the earlier calls, so that an outage that
     * began shortly before does not count as usual.
     */
    private static ErrorFrequencies compare(double[] affected, double[] all) {
        int now = all.length - 1;
        double half = Arrays.stream(all, 0, now).sum() / 2;
        double calls = 0;
        double affectedCalls = 0;
        for (int step = 0; calls < half; step++) {
            calls += all[step];
            affectedCalls += affected[step];
        }
        return new ErrorFrequencies(affected[now], all[now], affectedCalls, calls);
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
