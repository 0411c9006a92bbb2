package io.tempo.querier.diagnosis.changes;

import io.tempo.querier.diagnosis.Operation;
import io.tempo.querier.diagnosis.statistics.RankSumStatistic;
import io.tempo.querier.diagnosis.traces.FilteredTraces;
import io.tempo.querier.diagnosis.traces.OperationCounts;

import java.util.Optional;

/**
 * Compares how often each operation occurs in the current traces and in the baseline, counting all
 * traces instead of a sample. The counts reveal changes that are too rare to show in the samples.
 * Immutable.
 */
final class CallCountComparison {

    /**
     * The span counts of the current traces. This field and {@code before} are null if both samples
     * hold all traces, or if the two time ranges overlap.
     */
    private final OperationCounts now;

    private final OperationCounts before;

    private final boolean areComparable;
    private final double growthOfRequests;

    /** One count, in the baseline and in the current traces. */
    record Both(double before, double now) {}

    /**
     * How many spans of one operation there are, how many have an error, and in how many traces an
     * error began in it.
     *
     * @param spans 0 for both samples if the operation was not counted separately
     * @param exposure the current requests that may call the operation, divided by those in the
     *     baseline
     */
    record Calls(Both spans, Both failures, Both origins, double exposure) {

        boolean areOnBothSides() {
            return spans.before > 0 && spans.now > 0;
        }

        /**
         * Returns by how many standard deviations the share of the operation's spans with an error
         * has grown since the baseline.
         *
         * @param perEvent how many errors occur together, and so count as one independent event
         */
        double scoreBySpans(Both errors, double perEvent) {
            return new RankSumStatistic()
                    .addShares(
                            spans.now / perEvent,
                            Math.min(1, errors.now / spans.now),
                            spans.before / perEvent,
                            Math.min(1, errors.before / spans.before))
                    .score();
        }

        /**
         * Returns by how many standard deviations the errors per request have grown. Unlike the
         * number of spans, the number of requests is not inflated by retries.
         */
        double scoreByRequests(Both errors, double perEvent) {
            double later = errors.now / perEvent;
            double earlier = errors.before / perEvent;
            return Math.round(Math.max(later, earlier)) < RankSumStatistic.MIN_EVENTS
                    ? 0
                    : RankSumStatistic.growth(later, earlier, exposure);
        }
    }

    CallCountComparison(SampledRequests currentSide, SampledRequests baselineSide)
            throws InterruptedException {
        FilteredTraces current = currentSide.filteredTraces();
        FilteredTraces baseline = baselineSide.filteredTraces();
        growthOfRequests =
                Math.max(1, currentSide.requests()) / Math.max(1, baselineSide.requests());
        // The counts are needed only if traces were sampled. Otherwise the samples already contain
        // every trace.
        areComparable =
                (currentSide.size().sampled() || baselineSide.size().sampled())
                        && !current.filter().overlaps(baseline.filter());
        now = areComparable ? new OperationCounts(current) : null;
        before = areComparable ? new OperationCounts(baseline) : null;
    }

    /**
     * Returns the span and error counts of a node's operation in all traces; empty if the samples
     * already hold all traces, or the two time ranges overlap.
     */
    Optional<Calls> of(CallNode node) {
        if (!areComparable) {
            return Optional.empty();
        }
        Operation operation = node.operation();
        Both roots = spansOf(node.root().operation());
        return Optional.of(
                new Calls(
                        spansOf(operation),
                        new Both(before.failuresOf(operation), now.failuresOf(operation)),
                        new Both(before.originsOf(operation), now.originsOf(operation)),
                        roots.before > 0 && roots.now > 0
                                ? roots.now / roots.before
                                : growthOfRequests));
    }

    private Both spansOf(Operation operation) {
        return now.tellsApart(operation.service()) && before.tellsApart(operation.service())
                ? new Both(before.spansOf(operation), now.spansOf(operation))
                : new Both(0, 0);
    }
}
