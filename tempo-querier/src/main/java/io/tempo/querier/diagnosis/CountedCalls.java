package io.tempo.querier.diagnosis;

import java.util.Optional;

/**
 * Compares the counts of each operation on two sides, which show changes that their samples are too
 * small for. A query may have no counts of its own; those of all traces are then taken. Immutable.
 */
final class CountedCalls {

    private final OperationCounts now;
    private final OperationCounts before;
    private final boolean areOfAllTraces;
    private final boolean areComparable;

    /** A figure of each side. */
    record Both(double before, double now) {}

    /** As {@link OperationCounts} has them of one operation. */
    record Calls(Both spans, Both failures, Both origins) {

        boolean areOnBothSides() {
            return spans.before > 0 && spans.now > 0;
        }

        /**
         * Tests the shares of the spans that have some errors, of which so many happen together.
         */
        RankScore test(Both errors, double perEvent) {
            return new RankScore()
                    .addShares(
                            spans.now / perEvent,
                            Math.min(1, errors.now / spans.now),
                            spans.before / perEvent,
                            Math.min(1, errors.before / spans.before));
        }
    }

    CountedCalls(SideRequests currentSide, SideRequests baselineSide) {
        Population current = currentSide.population();
        Population baseline = baselineSide.population();
        areOfAllTraces = !current.isCounted() || !baseline.isCounted();
        now = new OperationCounts(current.censusBeside(baseline));
        before = new OperationCounts(baseline.censusBeside(current));
        // Where all traces were examined, their shares are tested directly.
        areComparable =
                (currentSide.size().sampled() || baselineSide.size().sampled())
                        && !current.selection().overlaps(baseline.selection());
    }

    /** Whether the counts include spans that the queries do not select. */
    boolean areOfAllTraces() {
        return areOfAllTraces;
    }

    /** Empty if the counts add nothing to the samples, or do not have the operation. */
    Optional<Calls> of(Operation operation) {
        String service = operation.service();
        Both spans = new Both(before.spansOf(operation), now.spansOf(operation));
        boolean areKnown = now.tellsApart(service) && before.tellsApart(service);
        if (!areComparable || !areKnown || spans.before + spans.now == 0) {
            return Optional.empty();
        }
        return Optional.of(
                new Calls(
                        spans,
                        new Both(before.failuresOf(operation), now.failuresOf(operation)),
                        new Both(before.originsOf(operation), now.originsOf(operation))));
    }
}
