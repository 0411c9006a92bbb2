package io.tempo.querier.diagnosis;

import java.util.Optional;

/**
 * Two selections that are compared. A trace that both select counts only as current, so a baseline
 * that contains the current selection is "the rest".
 */
record Sides(TraceSource source, SideRequests now, SideRequests before) {

    /** Counts both selections, and draws their samples. */
    static Sides of(TraceSource source, Selection current, Selection baseline)
            throws InterruptedException {
        Population ofCurrent = SideRequests.count(source, current);
        Population ofBaseline = SideRequests.count(source, baseline);
        // An error that only one side draws would look like a change.
        Optional<MajorErrors> only =
                SideRequests.isCrowded(ofCurrent) || SideRequests.isCrowded(ofBaseline)
                        ? Optional.of(MajorErrors.between(ofCurrent, ofBaseline))
                        : Optional.empty();
        SideRequests now = SideRequests.of(ofCurrent, only);
        return new Sides(source, now, SideRequests.of(ofBaseline, only).without(now));
    }

    Selection current() {
        return now.population().selection();
    }

    Selection baseline() {
        return before.population().selection();
    }

    /**
     * The counted shares of an operation's spans that failed.
     *
     * @param differ whether chance does not explain their difference
     */
    record Failures(double before, double after, boolean differ) {}

    /**
     * Present among thousands of errors, if both sides have counted the operation. Their samples
     * may then have its failed calls and none of the others.
     */
    Optional<Failures> failuresOf(Operation operation) {
        double exposure = growthOf(operation);
        if (now.isCalibrated() || exposure == 0) {
            return Optional.empty();
        }
        double later = now.failuresOf(operation);
        double earlier = before.failuresOf(operation);
        int tests = now.population().census().tallies().size();
        return Optional.of(
                new Failures(
                        earlier / before.spansOf(operation),
                        later / now.spansOf(operation),
                        Math.abs(RankScore.growth(later, earlier, exposure))
                                >= RankScore.significant(tests)));
    }

    /**
     * The counted calls of an operation as a multiple of the baseline's; 0 if they are not known.
     */
    double growthOf(Operation operation) {
        // Where all traces were examined, their shares are tested directly.
        return before.spansOf(operation) == 0 || !(now.size().sampled() || before.size().sampled())
                ? 0
                : now.spansOf(operation) / before.spansOf(operation);
    }
}
