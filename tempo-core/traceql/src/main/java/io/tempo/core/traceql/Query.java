package io.tempo.core.traceql;

import io.tempo.core.traceql.MetricsExpression.MetricsQuery;

import java.util.stream.Stream;

/**
 * A parsed TraceQL query, with its hints.
 *
 * @param body the query without its hints
 * @param hints the last {@code with(...)} list; {@link Hints#NONE} without one
 */
public record Query(QueryBody body, Hints hints) {

    /** Canonical text: parses to an equal query. */
    public String text() {
        return CanonicalText.of(this);
    }

    /** Whether the query computes metrics: a metrics function, or arithmetic between such. */
    public boolean isMetrics() {
        return body instanceof MetricsExpression || body instanceof MetricsMath;
    }

    /** The pipeline of a search, or those of all {@link #metrics()}. */
    public Stream<Pipeline> pipelines() {
        return body instanceof Pipeline search
                ? Stream.of(search)
                : metrics().map(MetricsQuery::pipeline);
    }

    /** The metrics queries in it, from left to right; none in a search. */
    public Stream<MetricsQuery> metrics() {
        return switch (body) {
            case Pipeline _ -> Stream.of();
            case MetricsQuery one -> Stream.of(one);
            case MetricsMath math -> metrics(math.expression());
        };
    }

    private static Stream<MetricsQuery> metrics(MetricsExpression expression) {
        return switch (expression) {
            case MetricsQuery one -> Stream.of(one);
            case MetricsExpression.MetricsOperation both ->
                    Stream.concat(metrics(both.left()), metrics(both.right()));
            case MetricsExpression.MetricsConstant _ -> Stream.of();
        };
    }
}
