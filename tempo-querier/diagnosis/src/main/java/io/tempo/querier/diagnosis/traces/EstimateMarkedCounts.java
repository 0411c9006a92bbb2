package io.tempo.querier.diagnosis.traces;

import io.tempo.core.cause.ErrorKey;
import io.tempo.core.cause.TraceOutcome;
import io.tempo.core.counts.CountHistogram;
import io.tempo.core.counts.CountKey;
import io.tempo.core.counts.CountKey.Kind;
import io.tempo.querier.diagnosis.Operation;
import io.tempo.querier.facts.ErrorTally;
import io.tempo.querier.facts.EstimatedCount;
import io.tempo.querier.facts.plan.BlockSample;

import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Predicate;

/**
 * Gives the counts of a {@link FilteredTraces} to reports, and marks those that are estimates. No
 * other class makes this decision; a report only calls {@link EstimatedCount#isEstimate}. A count
 * can be inexact for four reasons, each of which affects different counts: traces were sampled,
 * spans were duplicated, the outcomes of split traces were guessed, or rare errors were merged. Not
 * thread-safe.
 */
public final class EstimateMarkedCounts {
    private final FilteredTraces filteredTraces;

    /**
     * The requests among some traces.
     *
     * @param strata the requests by outcome, time step and duration
     * @param inCells the total again, marked if any cell of {@code strata} is an estimate
     */
    public record Requests(
            Map<CountKey, CountHistogram> strata,
            EstimatedCount total,
            EstimatedCount inCells,
            EstimatedCount failed,
            EstimatedCount withErrors) {}

    EstimateMarkedCounts(FilteredTraces filteredTraces) {
        this.filteredTraces = filteredTraces;
    }

    /** Returns the requests. The traces must have been created to count requests and errors. */
    public Requests requests() throws InterruptedException {
        Map<CountKey, CountHistogram> strata =
                new HashMap<>(filteredTraces.countTable().of(Kind.REQUEST));
        if (!filteredTraces.isExact() && filteredTraces.filter().isEverything()) {
            // Blocks store counts of their root spans, so only the requests without a root are
            // estimated from the sample.
            strata.keySet().removeIf(stratum -> (stratum.variant() & CountKey.ROOTLESS) == 0);
            strata.putAll(filteredTraces.sums(filteredTraces.spec().of(Kind.REQUEST)).tallies());
        }
        EstimatedCount total =
                spans(sum(strata, _ -> true)).markedIf(filteredTraces.mayLackRoots());
        boolean hasGuesses =
                strata.keySet().stream().anyMatch(one -> (one.variant() & CountKey.UNSURE) != 0);
        // Of a long range, the counts of requests are better than any sample of errors.
        boolean isSampled = filteredTraces.readPlan().samplesBlocks();
        return new Requests(
                strata,
                total,
                total.markedIf(hasGuesses),
                isSampled
                        ? sum(strata, TraceOutcome.FAILED::equals).marked()
                        : requestsWithErrors(TraceOutcome.FAILED::equals),
                isSampled
                        ? sum(strata, outcome -> outcome != TraceOutcome.NO_ERRORS).marked()
                        : requestsWithErrors(outcome -> outcome != TraceOutcome.BACKGROUND));
    }

    private EstimatedCount sum(
            Map<CountKey, CountHistogram> strata, Predicate<TraceOutcome> wanted) {
        boolean isScaled =
                filteredTraces.readPlan().samplesBlocks()
                        && !filteredTraces.filter().isEverything();
        EstimatedCount sum = EstimatedCount.NONE;
        for (Map.Entry<CountKey, CountHistogram> one : strata.entrySet()) {
            double weight = one.getKey().adjustedCount();
            if (wanted.test(one.getKey().outcome())) {
                double requests = weight * (double) one.getValue().count();
                sum = sum.plus(EstimatedCount.of(requests, weight == 1 && !isScaled));
            }
        }
        return sum;
    }

    /** Returns the requests with errors whose outcome is one of the wanted ones. */
    public EstimatedCount requestsWithErrors(Predicate<TraceOutcome> wanted)
            throws InterruptedException {
        return filteredTraces
                .errors()
                .requests(wanted)
                .markedIf(!isCertain(filteredTraces) && !isCertain(filteredTraces.ofErrors()));
    }

    /**
     * Returns the requests that have one error.
     *
     * @param operations the operations in which the error began
     */
    public EstimatedCount requestsWith(
            ErrorKey key, ErrorTally error, Collection<Operation> operations)
            throws InterruptedException {
        boolean isDoubtful =
                filteredTraces.errors().isFolded(key) || !isCertain(filteredTraces.ofErrors());
        for (Operation operation : operations) {
            isDoubtful |= filteredTraces.isUnsureOf(operation);
        }
        return error.requests().markedIf(isDoubtful);
    }

    /** Returns a sum of the spans or calls, with its mark. */
    public EstimatedCount spans(EstimatedCount sum) throws InterruptedException {
        return sum.markedIf(!isCertain(filteredTraces));
    }

    /**
     * Returns whether a sum of spans or calls with errors is exact, although {@link #spans} marks
     * it.
     */
    public boolean areOnlyErrorsExact(EstimatedCount errors) throws InterruptedException {
        return filteredTraces.isLimited()
                && !errors.isEstimate()
                && isCertain(filteredTraces.withAllErrors());
    }

    /** Returns the number of stored traces; empty if it would be an estimate. */
    public OptionalLong exactTraces() throws InterruptedException {
        return filteredTraces.isExact()
                ? OptionalLong.of(Math.round(filteredTraces.strata().traces()))
                : OptionalLong.empty();
    }

    /** Returns how many of some counted calls are certain, if all were scaled up from a sample. */
    public long atLeast(long calls) {
        return Math.round((double) calls * filteredTraces.readPlan().window().share());
    }

    /** Returns whether a rare error or call may have occurred although the counts lack it. */
    public boolean mayLackRareEvents() throws InterruptedException {
        return !filteredTraces.withAllErrors().isExact();
    }

    /** Returns whether indexes may have counted errors that these traces lack. */
    public boolean mayMissKnownErrors() {
        return filteredTraces.filter().isEverything()
                && filteredTraces.readPlan().sample().filter(BlockSample::isPartial).isPresent();
    }

    /** Returns whether counts over time have gaps, where no block was read. */
    public boolean hasGaps() {
        return filteredTraces.readPlan().samplesBlocks();
    }

    /**
     * Returns whether the calls of a part of the range can be counted to see that some are absent.
     */
    public boolean canShowAbsence() throws InterruptedException {
        return filteredTraces.isLimited() || filteredTraces.isExact();
    }

    /** Returns whether all traces were read, and no duplicate spans were detected. */
    private static boolean isCertain(FilteredTraces traces) throws InterruptedException {
        return traces.isExact() && traces.repeats() == 0;
    }
}
