package io.tempo.querier.diagnosis;

import com.google.common.collect.Iterables;

import io.opentelemetry.proto.common.v1.KeyValue;
import io.tempo.core.model.SpanOutcome;
import io.tempo.core.otlp.KeyValues;
import io.tempo.core.search.AnswerTooLargeException;
import io.tempo.core.traceql.metrics.Series;
import io.tempo.core.traceql.metrics.SeriesLimitException;
import io.tempo.core.traceql.metrics.TimeAxis;
import io.tempo.querier.frontend.MetricsAnswer;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Counts of all spans that meet a condition, by operation and time. Indexes answer them without a
 * scan.
 *
 * @param steps for each stratum, its spans in each step
 * @param warnings what could not be counted
 */
record SpanCounts(Map<Stratum, double[]> steps, List<String> warnings) {

    static final SpanCounts NONE = new SpanCounts(Map.of(), List.of());
    static final String ROOTS = "nestedSetParent < 0";

    static final int MAX_SERIES = 20_000;
    private static final String TOO_MANY =
            "There are too many span names to count them all, so rare errors may be missing. Choose"
                    + " a shorter time or a narrower query.";
    private static final String WEIGHTED = " with (extrapolate=true)";
    private static final String OUTCOME = "span:outcome";

    /** The fields that tell the stratum of an error. */
    static final String ERROR_FIELDS = "span:service, span:operation, " + OUTCOME;

    /** The stored spans with errors. A selection that cannot be counted stands for all traces. */
    static SpanCounts ofErrors(TraceSource source, Selection selection, long stepSeconds)
            throws InterruptedException {
        return count(
                source,
                selection,
                SpanOutcome.ANY_ERROR,
                " by (" + ERROR_FIELDS + ")",
                stepSeconds);
    }

    /** In one step, and with the spans that sampling has dropped. */
    static SpanCounts byOperation(TraceSource source, Selection selection, String condition)
            throws InterruptedException {
        return count(
                source,
                selection,
                condition,
                " by (span:service, span:operation)" + WEIGHTED,
                selection.seconds());
    }

    /**
     * The spans of all operations in each step; if weighted, with those that sampling has dropped.
     */
    static double[] overTime(
            TraceSource source,
            Selection selection,
            String condition,
            boolean weighted,
            long stepSeconds)
            throws InterruptedException {
        return Iterables.getFirst(
                count(source, selection, condition, weighted ? WEIGHTED : "", stepSeconds)
                        .steps
                        .values(),
                new double[(int) Math.ceilDiv(selection.seconds(), stepSeconds)]);
    }

    private static SpanCounts count(
            TraceSource source,
            Selection selection,
            String condition,
            String clauses,
            long stepSeconds)
            throws InterruptedException {
        String query = query(selection, condition, clauses);
        long start = TimeUnit.SECONDS.toNanos(selection.startSeconds());
        long step = TimeUnit.SECONDS.toNanos(Math.min(stepSeconds, selection.seconds()));
        TimeAxis axis =
                new TimeAxis(
                        start,
                        start + step * Math.ceilDiv(selection.seconds(), stepSeconds),
                        step,
                        true);
        MetricsAnswer answer;
        try {
            answer = source.metrics(query, axis, MAX_SERIES);
        } catch (SeriesLimitException | AnswerTooLargeException e) {
            return new SpanCounts(Map.of(), List.of(TOO_MANY));
        }
        Map<Stratum, double[]> steps = new LinkedHashMap<>();
        for (Series series : answer.series()) {
            double[] sums =
                    steps.computeIfAbsent(
                            stratum(series.labels()), _ -> new double[axis.intervals()]);
            Arrays.setAll(
                    sums,
                    i -> sums[i] + (Double.isNaN(series.values()[i]) ? 0 : series.values()[i]));
        }
        List<String> warnings = new ArrayList<>(answer.work().unreadable());
        if (answer.truncated()) {
            warnings.add(TOO_MANY);
        }
        return new SpanCounts(steps, warnings);
    }

    static String query(Selection selection, String condition, String clauses) {
        Selection traces = selection.canBeCounted() ? selection : selection.everything();
        return traces.spans("{ " + condition + " }").query() + " | count_over_time()" + clauses;
    }

    static Stratum stratum(List<KeyValue> labels) {
        String outcome = KeyValues.text(labels, OUTCOME);
        Stratum.Spans errors =
                outcome.equals(SpanOutcome.REFUSED.word())
                        ? Stratum.Spans.REFUSED
                        : Stratum.Spans.FAILED;
        return new Stratum(
                KeyValues.text(labels, "span:service"),
                KeyValues.text(labels, "span:operation"),
                outcome.isEmpty() ? Stratum.Spans.ALL : errors);
    }

    double of(Stratum stratum) {
        return steps.containsKey(stratum) ? Arrays.stream(steps.get(stratum)).sum() : 0;
    }

    /** The most frequent first. */
    List<Stratum> strata() {
        return steps.keySet().stream()
                .filter(one -> of(one) > 0)
                .sorted(Comparator.comparingDouble(this::of).reversed())
                .toList();
    }
}
