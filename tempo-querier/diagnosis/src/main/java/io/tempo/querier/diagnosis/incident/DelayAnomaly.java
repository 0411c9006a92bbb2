package io.tempo.querier.diagnosis.incident;

import io.tempo.core.facts.RouteSeriesKey;
import io.tempo.querier.diagnosis.incident.series.AnomalyPeriod;
import io.tempo.querier.diagnosis.incident.series.RequestSums;

import java.util.Map;

/**
 * A period in which requests spent far longer than usual in one place, such as a database or their
 * own code, or called a dependency far more often.
 *
 * @param addedMillis the waiting time that the delay has added, for all requests together
 * @param slow the slow requests
 * @param usual the totals that the same requests would have if they had been as fast as in the
 *     baseline
 */
record DelayAnomaly(
        RouteSeriesKey subject,
        AnomalyPeriod period,
        Map<RouteSeriesKey, Integer> buckets,
        boolean isHarmful,
        double addedMillis,
        RequestSums usual,
        RequestSums slow)
        implements Anomaly {

    @Override
    public Kind kind() {
        return Kind.DELAY;
    }

    @Override
    public double harm() {
        return addedMillis;
    }

    boolean hasMoreCalls() {
        return subject.kind() == RouteSeriesKey.Kind.CALLS;
    }
}
