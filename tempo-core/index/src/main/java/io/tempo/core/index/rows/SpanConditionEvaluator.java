package io.tempo.core.index.rows;

import io.tempo.core.columns.TraceTable;
import io.tempo.core.traceql.FieldExpression;
import io.tempo.core.traceql.Pipeline;
import io.tempo.core.traceql.Position;
import io.tempo.core.traceql.SpansetExpression.SpansetFilter;
import io.tempo.core.traceql.Stage;
import io.tempo.core.traceql.Static;
import io.tempo.core.traceql.engine.QueryPlan;
import io.tempo.core.traceql.engine.TableEvaluation;

import java.util.List;

/** Evaluates conditions on spans as a metrics query does. */
public final class SpanConditionEvaluator {

    private static final FieldExpression TRUE =
            new FieldExpression.Literal(Static.TRUE, Position.NONE);

    private SpanConditionEvaluator() {}

    /** Selects the spans that meet all conditions. */
    public static QueryPlan plan(List<FieldExpression> conditions) {
        List<Stage> stages =
                (conditions.isEmpty() ? List.of(TRUE) : conditions)
                        .stream().<Stage>map(each -> new SpansetFilter(each, each.at())).toList();
        return QueryPlan.of(new Pipeline(stages, TRUE.at()));
    }

    /** Runs a plan without a time window. */
    public static TableEvaluation evaluate(QueryPlan plan, TraceTable table) {
        return plan.evaluate(table, 0, 0, () -> false);
    }
}
