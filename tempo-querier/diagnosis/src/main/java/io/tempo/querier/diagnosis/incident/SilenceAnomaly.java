package io.tempo.querier.diagnosis.incident;

import io.tempo.core.facts.RouteSeriesKey;
import io.tempo.querier.diagnosis.incident.series.AnomalyPeriod;
import io.tempo.querier.diagnosis.incident.series.RequestSums;

import java.util.Map;
import java.util.function.IntToDoubleFunction;

/**
 * A period in which the traffic of a service, of a consumer or of all services stopped, or nearly
 * so.
 *
 * @param isBlackout whether all services were silent
 * @param isAnswering whether calls to the service still succeed, so that only its spans are missing
 * @param usualPerSecond the requests per second in the hour before
 * @param expected the requests that should have arrived
 * @param arrived the requests that did arrive
 * @param storedShare the share of the usual requests that a sampler keeps
 * @param exposureUntil returns the time from the start of the silence to a given time step. For a
 *     consumer, it returns the number of messages sent in that time instead. The number of missing
 *     requests is assumed to be proportional to this value
 */
record SilenceAnomaly(
        RouteSeriesKey subject,
        AnomalyPeriod period,
        Map<RouteSeriesKey, Integer> buckets,
        boolean isHarmful,
        boolean isBlackout,
        boolean isAnswering,
        double usualPerSecond,
        double expected,
        RequestSums arrived,
        double storedShare,
        IntToDoubleFunction exposureUntil)
        implements Anomaly {

    @Override
    public Kind kind() {
        return isBlackout ? Kind.BLACKOUT : Kind.SILENCE;
    }

    @Override
    public double harm() {
        return expected - arrived.requests();
    }

    @Override
    public boolean hasSubjectOf(Anomaly other) {
        return other instanceof SilenceAnomaly && subject.equals(other.subject());
    }

    /** Returns whether a consumer stopped while messages were still sent to it. */
    boolean hasProducers() {
        return subject.kind() == RouteSeriesKey.Kind.QUEUE;
    }

    /** Returns whether both are stops in the traffic of one service that began together. */
    boolean stoppedWith(Anomaly other) {
        return !isBlackout
                && other.kind() == Kind.SILENCE
                && subject.service().equals(other.subject().service())
                && period.beginsWith(other.period());
    }

    /** Returns how many requests were missing before a step, if they were spread evenly. */
    double missingBefore(int step) {
        return harm()
                * exposureUntil.applyAsDouble(Math.min(step, to()))
                / exposureUntil.applyAsDouble(to());
    }

    /** Returns how many of these would have been stored. */
    double storedMissingBefore(int step) {
        return storedShare * missingBefore(step);
    }

    /** Returns the same silence as one that only probes show. */
    SilenceAnomaly ofProbes() {
        return new SilenceAnomaly(
                subject.ofProbes(true),
                period,
                buckets,
                isHarmful,
                isBlackout,
                false,
                usualPerSecond,
                expected,
                arrived,
                storedShare,
                exposureUntil);
    }
}
