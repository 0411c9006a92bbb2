package io.tempo.querier.diagnosis.changes;

import io.tempo.core.traceql.metrics.Series;
import io.tempo.core.traceql.metrics.TimeAxis;
import io.tempo.querier.diagnosis.Operation;
import io.tempo.querier.diagnosis.Selection;
import io.tempo.querier.diagnosis.errors.ErrorImpact;
import io.tempo.querier.diagnosis.population.DiagnosisSession;
import io.tempo.querier.diagnosis.population.Population;
import io.tempo.querier.diagnosis.statistics.RankScore;

import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** The slow or failed calls of a difference, against the other calls of the same operation. */
final class AffectedCalls {

    /** The time before a selection that says what is usual, as a multiple of its own. */
    private static final int USUAL_TIME = 8;

    private static final double MIN_GROWTH = 2;

    private final DiagnosisSession session;
    private final BadCalls calls;

    private AffectedCalls(DiagnosisSession session, Difference difference, Visit example) {
        this.session = session;
        Operation operation = difference.operation();
        // Halfway between the usual and the slow calls.
        double limitMillis =
                example.totalMillis() / example.count()
                        - (difference.after() - difference.before()) / 2;
        this.calls =
                difference.kind() == Difference.Kind.ERRORS
                        ? BadCalls.failed(operation.service(), operation.name())
                        : BadCalls.slowerThan(operation.service(), operation.name(), limitMillis);
    }

    /** Empty unless the calls fail more or take longer; waiting in a queue is no part of a call. */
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

    /**
     * The attributes that set them apart in the time of a selection, the largest difference first.
     */
    List<ErrorImpact.Field> shared(Population population, ChangeReport.Example span)
            throws InterruptedException {
        return calls.shared(population, span);
    }

    /** Whether about as large a share of the calls was affected before the time of a selection. */
    boolean areUsual(Selection selection) throws InterruptedException {
        long step = selection.seconds();
        long back = Math.min(USUAL_TIME, selection.startSeconds() / step) * step;
        Selection time = selection.during(selection.startSeconds() - back, selection.endSeconds());
        double[] hit = count(calls.bad(), time.axis(step));
        double[] all = count(calls.all(), time.axis(step));
        int now = hit.length - 1;
        // An outage that began a little earlier is not usual, so only the first half counts.
        int from = (int) Arrays.stream(all, 0, now).takeWhile(count -> count == 0).count();
        int to = Math.ceilDiv(from + now, 2);
        double hitBefore = Arrays.stream(hit, from, to).sum();
        return hitBefore >= RankScore.MIN_VALUES
                && hit[now] * Arrays.stream(all, from, to).sum()
                        < MIN_GROWTH * hitBefore * all[now];
    }

    /** The spans in each step, with those that sampling has dropped. */
    private double[] count(String condition, TimeAxis axis) throws InterruptedException {
        String query =
                "{ " + condition + " } | count_over_time() with (extrapolate=true, join=false)";
        List<Series> series = session.metrics(query, axis).series();
        double[] counts =
                series.isEmpty() ? new double[axis.intervals()] : series.getFirst().values();
        return Arrays.stream(counts).map(count -> Double.isNaN(count) ? 0 : count).toArray();
    }
}
