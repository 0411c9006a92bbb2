package io.tempo.querier.diagnosis;

import io.tempo.core.cause.Outcome;
import io.tempo.core.cause.TraceDetails;
import io.tempo.core.census.StratumMember;
import io.tempo.core.model.TraceId;
import io.tempo.core.names.Operations;
import io.tempo.core.search.TraceMatch;
import io.tempo.core.tempopb.TraceCall;
import io.tempo.core.tempopb.TraceRequest;

import java.util.List;

/**
 * A trace of a sample.
 *
 * @param weight how many requests it stands for: stored ones that were not drawn, and those that
 *     were dropped by sampling before they were stored
 */
public record WeightedTrace(TraceMatch trace, double weight) {

    /** Selects the root of a trace; if that is missing, the top span. */
    private static final String TOP_SPAN =
            "nestedSetParent < 0 || (nestedSetParent = 1 && trace:rootName = \"\")";

    /** A trace that stands for so many stored ones. */
    static WeightedTrace of(TraceMatch trace, double stored) {
        return new WeightedTrace(trace, stored * trace.details().adjustedCount());
    }

    TraceId id() {
        return trace.traceId();
    }

    TraceDetails details() {
        return trace.details();
    }

    List<TraceCall> calls() {
        return details().calls();
    }

    StratumMember member() {
        return StratumMember.of(id(), trace.startNanos());
    }

    /** The stored requests that it stands for. */
    double stored() {
        return weight / details().adjustedCount();
    }

    /** The TraceQL condition for the span that has the {@link #name}. */
    String nameCondition() {
        Operation name = name();
        return Operations.condition(name.service(), name.name())
                + (name.equals(root()) ? " && (" + TOP_SPAN + ")" : "");
    }

    Outcome outcome() {
        return trace.details().outcome();
    }

    /** The {@link #root}; if its name is only an HTTP method, the route or operation below it. */
    Operation name() {
        TraceRequest request = trace.details().request();
        return request.getOperation().isEmpty()
                ? root()
                : new Operation(request.getOperationServiceName(), request.getOperation());
    }

    /** The operation of the root; if that is missing, of the top span. */
    Operation root() {
        return new Operation(trace.topService(), trace.topOperation());
    }
}
