package io.tempo.querier.facts;

import io.tempo.core.cause.TraceOutcome;
import io.tempo.core.counts.CountHistogram;
import io.tempo.core.counts.CountKey;
import io.tempo.core.counts.CountSpec;
import io.tempo.core.counts.CountTable;
import io.tempo.core.facts.ErrorFact;
import io.tempo.core.facts.SpanDimensions;
import io.tempo.core.facts.TraceFacts;
import io.tempo.core.tasks.CancellationPoint;
import io.tempo.querier.facts.scan.CountedTrace;

import java.util.Arrays;
import java.util.List;

/**
 * Counts traces, requests and errors. It computes only the kinds of counts that a {@link CountSpec}
 * asks for. Not thread-safe.
 */
final class TraceCounter {
    private static final int OUTCOMES = TraceOutcome.values().length;

    private final CountTable countTable;
    private final CountSpec spec;
    private final ErrorCounts errors;
    private final StratumSizes strata;
    private final boolean countsTraces;
    private final boolean countsRequests;
    private final boolean countsErrors;
    private final boolean withErrorDetails;

    /** A count of requests needs only the totals of errors; a comparison also counts traces. */
    private final boolean onlyErrorTotals;

    // Caches the counters for the most recent sampling weight, since nearly all traces have the
    // same weight.
    private final CountHistogram[] requests = new CountHistogram[4 * OUTCOMES];
    private double requestWeight;
    private CountHistogram traces;
    private double traceWeight;

    /**
     * Creates a counter that adds traces and requests to {@code countTable}, errors to {@code
     * errors}, and the traces of each error or root operation to {@code strata}.
     *
     * @param withErrorDetails see {@link CountTraces#withErrorDetails}
     */
    TraceCounter(
            CountTable countTable,
            ErrorCounts errors,
            StratumSizes strata,
            boolean withErrorDetails) {
        this.withErrorDetails = withErrorDetails;
        this.countTable = countTable;
        this.spec = countTable.spec();
        this.errors = errors;
        this.strata = strata;
        countsTraces = spec.counts(CountKey.Kind.TRACE);
        countsRequests = spec.counts(CountKey.Kind.REQUEST);
        countsErrors = spec.counts(CountKey.Kind.ERROR);
        onlyErrorTotals = countsRequests && !countsTraces && !withErrorDetails;
    }

    /** Counts one trace {@code weight} times, to make up for traces that are not read. */
    void add(CountedTrace trace, double weight) {
        CancellationPoint.pass(256);
        TraceFacts facts = trace.facts();
        int row = trace.row();
        if (facts.isOnlyLogged(row)) {
            return;
        }
        List<ErrorFact> own = countsErrors || countsTraces ? trace.errors() : List.of();
        if (countsTraces && spec.covers(facts.countedSecond(row))) {
            if (traceWeight != weight) {
                traceWeight = weight;
                traces =
                        countTable.tally(
                                CountKey.of(
                                        CountKey.Kind.TRACE, TraceOutcome.NO_ERRORS, 0, weight));
            }
            traces.add(spec, facts.countedSecond(row), 0, 1);
            strata.add(StratumSizes.stratumOf(trace, own), weight, trace.spanCount());
        }
        if (countsRequests && !trace.isBackground() && spec.covers(facts.second(row))) {
            tallyOf(trace, weight).add(spec, facts.second(row), facts.bin(row), 1);
        }
        if (countsErrors && onlyErrorTotals) {
            errors.addToTotals(trace, own, weight, spec);
        } else if (countsErrors && !own.isEmpty()) {
            errors.add(trace, own, weight, spec, withErrorDetails);
        }
    }

    private CountHistogram tallyOf(CountedTrace trace, double weight) {
        SpanDimensions top = trace.top();
        if (requestWeight != weight * top.adjustedCount()) {
            requestWeight = weight * top.adjustedCount();
            Arrays.fill(requests, null);
        }
        int variant =
                (top.isRoot() ? 0 : CountKey.ROOTLESS) + (trace.isSure() ? 0 : CountKey.UNSURE);
        TraceOutcome outcome = trace.outcome();
        int slot = variant * OUTCOMES + outcome.ordinal();
        if (requests[slot] == null) {
            requests[slot] =
                    countTable.tally(
                            CountKey.of(CountKey.Kind.REQUEST, outcome, variant, requestWeight));
        }
        return requests[slot];
    }
}
