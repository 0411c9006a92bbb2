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
    private final int tests;

    /**
     * The shares of an operation's spans that failed.
     *
     * @param growth its spans as a multiple of those of the baseline
     * @param excess its current failures, less those that the share of the baseline would give
     */
    record Failures(double before, double after, double growth, double excess) {}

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
        tests = current.storedCensus().tallies().size();
    }

    /** Whether the counts include spans that the queries do not select. */
    boolean areOfAllTraces() {
        return areOfAllTraces;
    }

    /**
     * The selected spans of an operation as a multiple of the baseline's; 0 if that is not known.
     */
    double growthOf(Operation operation) {
        return areOfAllTraces ? 0 : growth(operation);
    }

    /** Whether both sides have counted an operation. */
    boolean has(Operation operation) {
        return growth(operation) > 0;
    }

    private double growth(Operation operation) {
        double usual = before.spansOf(operation);
        return areComparable && usual > 0 ? now.spansOf(operation) / usual : 0;
    }

    /** Empty if chance explains their difference, or a side has not counted the operation. */
    Optional<Failures> changedFailures(Operation operation) {
        double growth = growth(operation);
        double later = now.failuresOf(operation);
        double earlier = before.failuresOf(operation);
        boolean differ =
                growth > 0
                        && Math.abs(RankScore.growth(later, earlier, growth))
                                >= RankScore.significant(tests);
        return differ
                ? Optional.of(
                        new Failures(
                                earlier / before.spansOf(operation),
                                later / now.spansOf(operation),
                                growth,
                                later - growth * earlier))
                : Optional.empty();
    }
}
