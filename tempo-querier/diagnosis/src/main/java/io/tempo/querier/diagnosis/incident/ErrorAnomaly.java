package io.tempo.querier.diagnosis.incident;

import io.tempo.core.counts.CountKey;
import io.tempo.core.facts.RouteSeriesKey;
import io.tempo.querier.diagnosis.incident.series.AnomalyPeriod;
import io.tempo.querier.diagnosis.incident.series.BadRequestRate;

import java.util.Map;

/**
 * A period in which far more requests had an error than in the baseline.
 *
 * @param fails whether the error fails requests, as opposed to an error that is handled, or that
 *     only refuses a request
 * @param extraRequests the requests with the error beyond those that the baseline predicts. Unlike
 *     the shares and the buckets of failures, it includes those that handled the error
 */
record ErrorAnomaly(
        RouteSeriesKey subject,
        AnomalyPeriod period,
        Map<RouteSeriesKey, Integer> buckets,
        boolean isHarmful,
        boolean fails,
        double extraRequests,
        BadRequestRate before,
        BadRequestRate inside)
        implements Anomaly {

    @Override
    public Kind kind() {
        return fails ? Kind.FAILURES : Kind.OTHER_ERRORS;
    }

    @Override
    public Scope scope() {
        return Scope.of(subject);
    }

    @Override
    public double harm() {
        return extraRequests;
    }

    /** Returns this anomaly as one of its whole service. */
    ErrorAnomaly ofAllRoutes() {
        return new ErrorAnomaly(
                subject.ofAllRoutes(),
                period,
                buckets,
                isHarmful,
                fails,
                extraRequests,
                before,
                inside);
    }

    /** Returns whether an error of precomputed counts has this one's service and operation. */
    boolean mayBeOf(CountKey error) {
        return error.service().equals(subject.service())
                && (subject.operation().isEmpty() || error.operation().equals(subject.operation()));
    }

    /** Returns whether the time before had enough requests to compare with. */
    boolean hasBaseline() {
        return before.all().stored() >= ChangePointSearch.LEAST_USUAL_REQUESTS;
    }
}
