package io.tempo.querier.diagnosis;

import static java.util.stream.Collectors.joining;

import io.tempo.core.cause.Outcome;
import io.tempo.core.search.TraceMatch;
import io.tempo.core.tempopb.TraceRequest;

import java.util.Collection;
import java.util.List;

/**
 * A trace of a sample.
 *
 * @param weight how many requests it stands for: stored ones that were not drawn, and those that
 *     were dropped by sampling before they were stored
 */
record WeightedTrace(TraceMatch trace, double weight) {

    /** Selects the root of a trace; if that is missing, the top span. */
    private static final String TOP_SPAN =
            "nestedSetParent < 0 || (nestedSetParent = 1 && trace:rootName = \"\")";

    /** Selects most failed requests, also below a click, and few that handled their errors. */
    static final String FAILED =
            "{ status = error && ("
                    + TOP_SPAN
                    + " || kind = consumer || (kind = server && nestedSetParent = 2)) }";

    static List<WeightedTrace> in(Sample sample) {
        return sample.traces().stream()
                .map(
                        trace ->
                                new WeightedTrace(
                                        trace, sample.weight() * trace.details().adjustedCount()))
                .toList();
    }

    /** The TraceQL filter for the requests that have one of some {@link #root}s. */
    static String withRoots(Collection<Operation> roots) {
        return roots.stream()
                .map(root -> Masks.operation(root.service(), root.name()))
                .collect(joining(") || (", "{ ((", ")) && (" + TOP_SPAN + ") }"));
    }

    /** The warning that figures are weighted by trace states, if they are. */
    static List<String> samplingNote(Collection<WeightedTrace> requests) {
        return requests.stream().anyMatch(one -> one.trace.details().adjustedCount() > 1)
                ? List.of(
                        "These traces were sampled before they were stored. Counts and shares are"
                            + " estimates for all requests, weighted by the threshold in the trace"
                            + " state.")
                : List.of();
    }

    Outcome outcome() {
        return trace.details().outcome();
    }

    /** Whether {@link #FAILED} is likely to select it. */
    boolean hasUnhandledError() {
        return outcome() == Outcome.FAILED || outcome() == Outcome.REFUSED;
    }

    /** The operation of the root; if that is missing, of the top span. */
    Operation root() {
        TraceRequest top = trace.details().request();
        boolean hasRoot = !trace.rootName().isEmpty() || !trace.rootService().isEmpty();
        return new Operation(
                hasRoot ? trace.rootService() : top.getServiceName(),
                Masks.ofName(hasRoot ? trace.rootName() : top.getName()),
                "",
                false);
    }
}
