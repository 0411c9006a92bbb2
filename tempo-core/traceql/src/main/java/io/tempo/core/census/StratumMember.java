package io.tempo.core.census;

import com.google.common.math.IntMath;

import io.tempo.core.model.TraceId;
import io.tempo.core.search.TraceOrder;

/**
 * A trace of a stratum's sample.
 *
 * @param spanId of an error, an orphan or an unanswered call, the first such span; else 0
 * @param second when it counts, in unix time
 * @param units how much the trace adds to the count of the stratum
 * @param limit the place that it comes from had all traces of the stratum whose {@link #lot} is
 *     below this; at most 1
 */
public record StratumMember(TraceId trace, long spanId, long second, int units, double limit) {

    /** A trace from a place that has all. */
    public StratumMember(TraceId trace, long spanId, long second) {
        this(trace, spanId, second, 1, 1);
    }

    /** A trace that a search has found, by its start in unsigned unix nanoseconds. */
    public static StratumMember of(TraceId trace, long startNanos) {
        return new StratumMember(trace, 0, Long.divideUnsigned(startNanos, 1_000_000_000));
    }

    StratumMember within(double lower) {
        return lower < limit ? new StratumMember(trace, spanId, second, units, lower) : this;
    }

    /** A number from 0 to 1 that follows from the id, so all parts of a trace have the same. */
    public double lot() {
        return TraceOrder.shareUpTo(trace);
    }

    StratumMember plus(StratumMember other) {
        return new StratumMember(
                trace,
                spanId,
                second,
                IntMath.saturatedAdd(units, other.units),
                Math.max(limit, other.limit));
    }
}
