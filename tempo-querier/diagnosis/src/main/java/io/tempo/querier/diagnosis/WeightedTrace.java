package io.tempo.querier.diagnosis;

import io.tempo.core.cause.TraceDetails;
import io.tempo.core.cause.TraceOutcome;
import io.tempo.core.model.TraceId;
import io.tempo.core.search.TraceMatch;
import io.tempo.core.split.SourceId;
import io.tempo.core.tempopb.TraceCall;
import io.tempo.querier.facts.ReportNumbers;

import java.util.Collection;
import java.util.List;
import java.util.function.ToDoubleFunction;

/**
 * A trace that was drawn as part of a sample, with the number of requests that it stands for.
 *
 * @param weight how many requests the trace represents. These include stored traces that were not
 *     drawn, and traces that an SDK or a collector dropped by sampling
 * @param key a hash of the trace's id and tenant, by which later queries find the trace again
 * @param sources the keys of the blocks, or of the recent data, that hold its spans
 */
public record WeightedTrace(TraceMatch trace, double weight, long key, List<SourceId> sources) {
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
    public TraceOutcome outcome() {
        return trace.details().outcome();
    }

    /** Returns the operation of the root span, or of the topmost span if the root is missing. */
    public Operation root() {
        return new Operation(trace.topService(), trace.topOperation());
    }

    /**
     * Returns the {@code q}-quantile of a value, such as the duration, over sampled traces, using
     * their weights; 0 if there are no traces.
     */
    public static double quantile(
            Collection<WeightedTrace> traces, ToDoubleFunction<WeightedTrace> figure, double q) {
        return ReportNumbers.quantile(traces, WeightedTrace::weight, figure, q);
    }
}
