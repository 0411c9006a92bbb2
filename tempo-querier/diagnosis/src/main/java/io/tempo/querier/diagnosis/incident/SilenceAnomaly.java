package io.tempo.querier.diagnosis.incident;

import io.tempo.core.index.facts.SeriesKey;
import io.tempo.querier.diagnosis.incident.series.Period;
import io.tempo.querier.diagnosis.incident.series.RequestSums;

import java.util.Map;
import java.util.function.IntToDoubleFunction;

/**
 * A period in which the traffic of a service, of a consumer or of all services stopped, or nearly
 * so.
 *
 * @param isBlackout whether all services were silent
 * @param usualPerSecond the requests per second in the hour before
 * @param expected the requests that should have arrived
 * @param arrived the requests that did
 * @param exposureUntil maps a step to the time or the sent messages from the silence's start up to
 *     that step
 */
record SilenceAnomaly(
        SeriesKey subject,
        Period period,
        Map<SeriesKey, Integer> buckets,
        boolean isHarmful,
        boolean isBlackout,
        double usualPerSecond,
        double expected,
        RequestSums arrived,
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
        return subject.kind() == SeriesKey.Kind.QUEUE;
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
}
