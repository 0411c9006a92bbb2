package io.tempo.core.traceql.metrics;

import io.tempo.core.traceql.MetricsFunction;
import io.tempo.core.traceql.Pipeline;

/**
 * One function of a metrics query that counts every matching span, so that it can be computed from
 * precomputed counts.
 *
 * @param pipeline selects the spans
 * @param isWeighted whether each span counts with its weight from sampling
 */
public record Aggregation(
        Pipeline pipeline,
        MetricsFunction.OverTime function,
        ExemplarSlots exemplars,
        boolean isWeighted) {}
