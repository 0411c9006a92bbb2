package io.tempo.querier.diagnosis;

import io.tempo.core.cause.Outcome;
import io.tempo.core.cause.TraceDetails;
import io.tempo.core.model.TraceId;
import io.tempo.core.search.TraceMatch;
import io.tempo.core.tempopb.TraceCall;

import java.util.List;

/**
 * A sampled trace with its weight.
 *
 * @param weight how many requests the trace represents, including stored ones that were not drawn
 *     and ones that sampling dropped before storage
 * @param key the hash of the trace's id and tenant, which identifies it in a {@code RowsQuery}
 * @param sources the keys of the sources (blocks, segments or partitions) that hold its spans
 */
public record WeightedTrace(TraceMatch trace, double weight, long key, List<Object> sources) {
    /** Returns the trace id. */
    public TraceId id() {
        return trace.traceId();
    }

    /** Returns the trace's outcome, errors and call tree. */
    public TraceDetails details() {
        return trace.details();
    }

    /**
     * Returns the nodes of the trace's call tree, parents first. Each sums up the spans of one
     * operation at one path from the root.
     */
    public List<TraceCall> calls() {
        return details().calls();
    }

    /**
     * Returns how many stored traces this sampled trace stands for. Unlike {@link #weight}, it
     * leaves out those that sampling dropped before storage.
     */
    public double stored() {
        return weight / details().adjustedCount();
    }

    /** Returns the outcome of the request, such as failed or handled. */
    public Outcome outcome() {
        return trace.details().outcome();
    }

    /** Returns the operation of the root span, or of the topmost span if the root is missing. */
    public Operation root() {
        return new Operation(trace.topService(), trace.topOperation());
    }
}
