package io.tempo.querier.diagnosis.incident;

import io.tempo.querier.diagnosis.Selection;

import java.util.IntSummaryStatistics;
import java.util.stream.IntStream;

/**
 * A fault with its times, in the series in which it was found. Times are unix seconds.
 *
 * @param end the second after its last step; of an ongoing one, the end of the time range
 */
record DetectedIncident(Fault fault, SeriesSet series, long start, long end, boolean isOngoing) {

    /** A period without later requests is taken to go on for so many steps. */
    private static final int UNCERTAIN_STEPS = 2 * TimeGrid.SLICE;

    /** The finding as it is at the end of a time range. */
    static DetectedIncident of(Fault fault, SeriesSet series, long rangeEnd) {
        TimeGrid grid = series.grid();
        Anomaly worst = fault.worst();
        IntSummaryStatistics steps =
                fault.main()
                        .filter(Anomaly::isHarmful)
                        .flatMapToInt(one -> IntStream.of(one.from(), one.to()))
                        .summaryStatistics();
        boolean isOngoing =
                !worst.isOver()
                        && grid.second(steps.getMax() + UNCERTAIN_STEPS + worst.slack()) > rangeEnd;
        long start = grid.second(steps.getMin());
        return new DetectedIncident(
                fault,
                series,
                start,
                isOngoing ? Math.max(start + 1, rangeEnd) : grid.second(steps.getMax()),
                isOngoing);
    }

    Anomaly.Kind kind() {
        return fault.worst().kind();
    }

    IncidentId id() {
        Anomaly cause = fault.cause(kind());
        return IncidentId.of(
                start,
                kind(),
                fault.suspect(kind()).name()
                        + " "
                        + (kind().isError()
                                ? fault.errorOf(kind())
                                : cause.subject().kind() + fault.silentConsumer()));
    }

    boolean isSilence() {
        return kind() == Anomaly.Kind.SILENCE || kind() == Anomaly.Kind.BLACKOUT;
    }

    /** Whether most requests have failed for as long as was looked back. */
    boolean isFailing() {
        return kind().isError() && fault.main().noneMatch(Anomaly::hasUsualLevel);
    }

    /** Whether it may go on beyond the time that was read. */
    boolean isCutOff() {
        return isOngoing && fault.worst().to() + UNCERTAIN_STEPS >= series.grid().steps();
    }

    /**
     * Whether it reaches into a range. A silence must have missed some requests by the end of that.
     */
    boolean isIn(Selection range) {
        Anomaly worst = fault.worst();
        int last = series.grid().stepOf(range.endSeconds() + 1);
        return end > range.startSeconds()
                && start <= range.endSeconds()
                && (!isSilence()
                        || last >= worst.to()
                        || (last - worst.from() >= SilenceDetector.LEAST_STEPS
                                && worst.missingBefore(last) >= SilenceDetector.LEAST_MISSING));
    }
}
