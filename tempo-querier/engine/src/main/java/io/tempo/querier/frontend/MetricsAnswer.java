package io.tempo.querier.frontend;

import io.tempo.core.search.Caveats;
import io.tempo.core.traceql.metrics.Series;
import io.tempo.core.traceql.metrics.TimeAxis;
import io.tempo.querier.frontend.context.QueryWorkStats;

import java.util.List;

/**
 * The series of a metrics query.
 *
 * @param fromInterval values of earlier intervals are not complete yet, and not to be shown
 * @param caveats what the series lack, apart from the data that {@code work} has not read
 * @param notes messages for the user that leave the result complete
 * @param work the statistics of the query's jobs
 */
public record MetricsAnswer(
        TimeAxis axis,
        List<Series> series,
        int fromInterval,
        Caveats caveats,
        List<String> notes,
        QueryWorkStats work) {}
