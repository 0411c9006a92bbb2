package io.tempo.querier.diagnosis;

import io.tempo.core.cause.Outcome;
import io.tempo.core.cause.TraceDetails;
import io.tempo.core.model.TraceId;
import io.tempo.core.search.TraceMatch;
import io.tempo.core.tempopb.TraceCall;

import java.util.List;

/**
 * A trace of a sample.
 *
 * @param weight how many requests it stands for: stored ones that were not drawn, and those that
 *     were dropped by sampling before they were stored
 * @param key its key in rows
 * @param sources the keys of the places that have its parts
 */
public record WeightedTrace(TraceMatch trace, double weight, long key, List<Object> sources) {
    public TraceId id() {
        return trace.traceId();
    }

    public TraceDetails details() {
        return trace.details();
    }

    public List<TraceCall> calls() {
        return details().calls();
    }

    /** The stored requests that it stands for. */
    public double stored() {
        return weight / details().adjustedCount();
    }

    public Outcome outcome() {
        return trace.details().outcome();
    }

    /** The operation of the root; if that is missing, of the top span. */
    public Operation root() {
        return new Operation(trace.topService(), trace.topOperation());
    }
}
