package io.tempo.querier.diagnosis.changes;

import io.tempo.querier.diagnosis.Operation;
import io.tempo.querier.diagnosis.population.OperationCounts;
import io.tempo.querier.diagnosis.population.Population;
import io.tempo.querier.diagnosis.statistics.RankScore;

import java.util.Optional;

/**
 * Compares the counts of each operation on two sides, which show changes that their samples are too
 * small for. Immutable.
 */
final class CountedCalls {

    /** Both are null unless the counts are comparable. */
    private final OperationCounts now;

    private final OperationCounts before;

    private final boolean areComparable;
    private final double growthOfRequests;

    /** A figure of each side. */
    record Both(double before, double now) {}

    /**
     * As {@link OperationCounts} has them of one operation.
     *
     * @param spans 0 on both sides if they were not counted apart from others
     * @param exposure the requests that may call it, as a multiple of those of the baseline
     */
    record Calls(Both spans, Both failures, Both origins, double exposure) {

        boolean areOnBothSides() {
            return spans.before > 0 && spans.now > 0;
        }

        /**
         * The growth of some errors as a share of the spans, in standard deviations.
         *
         * @param perEvent so many of them happen together
         */
        double scoreBySpans(Both errors, double perEvent) {
            return new RankScore()
                    .addShares(
                            spans.now / perEvent,
                            Math.min(1, errors.now / spans.now),
                            spans.before / perEvent,
                            Math.min(1, errors.before / spans.before))
                    .score();
        }

        /** Likewise by the requests, which retries do not multiply. */
        double scoreByRequests(Both errors, double perEvent) {
            double later = errors.now / perEvent;
            double earlier = errors.before / perEvent;
            return Math.round(Math.max(later, earlier)) < RankScore.MIN_EVENTS
                    ? 0
                    : RankScore.growth(later, earlier, exposure);
        }
    }

    CountedCalls(SampledRequests currentSide, SampledRequests baselineSide)
            throws InterruptedException {
        Population current = currentSide.population();
        Population baseline = baselineSide.population();
        growthOfRequests =
                Math.max(1, currentSide.requests()) / Math.max(1, baselineSide.requests());
        // Where all traces were examined, their shares are tested directly.
        areComparable =
                (currentSide.size().sampled() || baselineSide.size().sampled())
                        && !current.selection().overlaps(baseline.selection());
        now = areComparable ? new OperationCounts(current) : null;
        before = areComparable ? new OperationCounts(baseline) : null;
    }

    /** Those of a node's operation; empty if the counts add nothing to the samples. */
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
