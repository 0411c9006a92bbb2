package io.tempo.core.traceql.metrics;

import io.tempo.core.traceql.Hints;
import io.tempo.core.traceql.MetricsFunction;
import io.tempo.core.traceql.Pipeline;
import io.tempo.core.traceql.SpansetExpression;
import io.tempo.core.traceql.Stage;

import java.util.Optional;

/**
 * Which of the matching spans, or traces, are looked at: all of them, one of {@code every}, or
 * adaptively up to one of ten where so much matches that time is saved and the answer stays close.
 *
 * @param traces whether it is traces that are left out, whole
 * @param every 1 for all; 0 for adaptive
 */
record Sampling(boolean traces, long every) {

    private static final long ADAPTIVE = 0;
    private static final long ADAPTIVE_MOST = 10;

    /** Spans that are always looked at: that takes some milliseconds. */
    private static final int LEAST_SPANS = 100_000;

    /** With so many, a value is wrong by 3 % (one standard deviation). */
    private static final int LEAST_SPANS_PER_INTERVAL = 1000;

    /** Nothing is left out. */
    static final Sampling NONE = new Sampling(false, 1);

    static Sampling of(Hints hints, Pipeline pipeline, MetricsFunction function) {
        Optional<Long> everyTrace = every(hints, "trace_sample");
        if (everyTrace.isPresent()) {
            return new Sampling(true, everyTrace.get());
        }
        Optional<Long> everySpan = every(hints, "span_sample");
        if (everySpan.isPresent()) {
            return new Sampling(false, everySpan.get());
        }
        boolean wholeTraces = needsWholeTraces(pipeline);
        if (hints.findBoolean("sample").orElse(false)) {
            return isExtreme(function) ? NONE : new Sampling(wholeTraces, ADAPTIVE);
        }
        return every(hints, "sample").map(every -> new Sampling(wholeTraces, every)).orElse(NONE);
    }

    private static Optional<Long> every(Hints hints, String name) {
        return hints.findNumber(name)
                .filter(rate -> rate > 0 && rate < 1)
                .map(rate -> (long) Math.floor(1 / rate));
    }

    /** Whether nothing can make up for spans that were left out. */
    private static boolean isExtreme(MetricsFunction function) {
        return switch (function) {
            case MetricsFunction.Compare compare -> false;
            case MetricsFunction.OverTime over ->
                    switch (over.function()) {
                        case MIN_OVER_TIME, MAX_OVER_TIME -> true;
                        case RATE,
                                COUNT_OVER_TIME,
                                SUM_OVER_TIME,
                                AVG_OVER_TIME,
                                HISTOGRAM_OVER_TIME,
                                QUANTILE_OVER_TIME ->
                                false;
                    };
        };
    }

    private static boolean needsWholeTraces(Pipeline pipeline) {
        for (Stage stage : pipeline.stages()) {
            boolean needs =
                    switch (stage) {
                        case SpansetExpression.SpansetFilter filter -> false;
                        case SpansetExpression.SpansetOperation operation -> true;
                        case SpansetExpression.WrappedPipeline wrapped ->
                                needsWholeTraces(wrapped.pipeline());
                        case Stage.ScalarFilter filter -> true;
                        case Stage.GroupBy by -> false;
                        case Stage.Coalesce coalesce -> false;
                        case Stage.Select select -> false;
                    };
            if (needs) {
                return true;
            }
        }
        return false;
    }

    /**
     * Of how many one is kept in a table; 1 for all.
     *
     * @param matching how many spans of the table match
     * @param intervals of the answer
     */
    long rowLength(long matching, int intervals) {
        if (every != ADAPTIVE) {
            return every;
        }
        long least = Math.max(LEAST_SPANS, (long) LEAST_SPANS_PER_INTERVAL * intervals);
        return Math.clamp(matching / least, 1, ADAPTIVE_MOST);
    }
}
