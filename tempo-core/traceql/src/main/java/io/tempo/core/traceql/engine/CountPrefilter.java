package io.tempo.core.traceql.engine;

import io.tempo.core.traceql.AggregateFunction;
import io.tempo.core.traceql.Pipeline;
import io.tempo.core.traceql.ScalarExpression;
import io.tempo.core.traceql.SpansetExpression.SpansetFilter;
import io.tempo.core.traceql.Stage;
import io.tempo.core.traceql.Static;

import java.util.List;

/**
 * Excludes traces with too few matching spans for {@code { … } | by(…) | count() > n}, before any
 * spanset is made. Costs a count of bits for each trace.
 */
final class CountPrefilter {

    private CountPrefilter() {}

    /**
     * The candidates of those traces that have enough of them.
     *
     * @param candidates the spans that passed the pipeline's filters; not changed
     */
    static Bits narrow(Pipeline pipeline, Bits candidates, TableContext context) {
        long tooFew = tooFew(pipeline.stages());
        if (tooFew <= 0) {
            return candidates;
        }
        int[] start = context.table.traceSpanStart();
        int traces = context.table.traceCount();
        Bits enough = Bits.none(candidates.size());
        for (int trace = 0; trace < traces; trace++) {
            if (candidates.count(start[trace], start[trace + 1]) > tooFew) {
                enough.set(start[trace], start[trace + 1]);
            }
        }
        enough.and(candidates);
        return enough;
    }

    /**
     * A number of candidates with which no trace matches. Known only where each candidate is
     * counted once: operators may repeat spans, and later filters remove counted ones.
     */
    private static long tooFew(List<Stage> stages) {
        int at = 0;
        while (at < stages.size() && stages.get(at) instanceof SpansetFilter) {
            at++;
        }
        long tooFew = 0;
        for (Stage stage : stages.subList(at, stages.size())) {
            if (stage instanceof Stage.ScalarFilter filter
                    && filter.left() instanceof ScalarExpression.Aggregate aggregate
                    && filter.right() instanceof ScalarExpression.ScalarLiteral literal) {
                if (aggregate.function() == AggregateFunction.COUNT
                        && literal.value() instanceof Static.IntValue(long count)) {
                    tooFew = Math.max(tooFew, tooFew(filter, Math.max(0, count)));
                }
            } else if (!(stage instanceof Stage.GroupBy || stage instanceof Stage.Select)) {
                return 0;
            }
        }
        return tooFew;
    }

    private static long tooFew(Stage.ScalarFilter filter, long count) {
        return switch (filter.operator()) {
            case GREATER -> count;
            case GREATER_EQUAL, EQUAL -> count - 1;
            default -> 0;
        };
    }
}
