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
 */
public record Member(TraceId trace, long spanId, long second, int units) {

    /** A number from 0 to 1 that follows from the id, so all parts of a trace have the same. */
    public double lot() {
        return TraceOrder.shareUpTo(trace);
    }

    Member plus(Member other) {
        return new Member(trace, spanId, second, IntMath.saturatedAdd(units, other.units));
    }
}
