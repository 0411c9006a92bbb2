package io.tempo.querier.diagnosis.incident;

import io.tempo.core.index.tracerows.SeriesKey;
import io.tempo.querier.diagnosis.Selection;

import java.util.IntSummaryStatistics;
import java.util.stream.IntStream;

/**
 * A {@link Fault} with its start and end, and the time series in which it was found. Times are Unix
 * seconds.
 *
 * @param end the second after the fault's last step; if it is ongoing, the end of the queried time
 *     range
 */
record DetectedIncident(Fault fault, SeriesSet series, long start, long end, boolean isOngoing) {

    /**
     * If no later requests show that an anomaly is over, it counts as ongoing for this many time
     * steps after its last affected request.
     */
    private static final int UNCERTAIN_STEPS = 2 * TimeGrid.SLICE;

    /** Returns the incident for a fault, as seen at the end of the queried time range. */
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
        return IncidentId.of(start, kind(), fault.suspect(kind()).name() + " " + symptom());
    }

    /**
     * Returns the part of the incident's id that tells it from other incidents that blame the same
     * service or dependency. It names the error, what was slow, or the traffic that stopped.
     */
    private String symptom() {
        SeriesKey cause = fault.cause(kind()).subject();
        if (!kind().isError()) {
            return kind() == Anomaly.Kind.SILENCE ? fault.silenceName() : cause.kind().toString();
        }
        // Leave the error out of the id if callers report it: each words an outage differently, and
        // any of them may have the most errors.
        boolean isSeenByCallers = !fault.suspect(kind()).equals(CallGraph.service(cause.service()));
        return isSeenByCallers && !isFailing() ? "" : fault.errorOf(kind());
    }

    boolean isSilence() {
        return kind() == Anomaly.Kind.SILENCE || kind() == Anomaly.Kind.BLACKOUT;
    }

    /**
     * Returns whether most requests have failed for as far back as was read, so that there is no
     * healthy time to compare with.
     */
    boolean isFailing() {
        return kind().isError() && fault.main().noneMatch(Anomaly::hasUsualLevel);
    }

    /** Returns whether the incident may continue beyond the time that was read. */
    boolean isCutOff() {
        return isOngoing && fault.worst().to() + UNCERTAIN_STEPS >= series.grid().steps();
    }

    /**
     * Returns whether the incident overlaps a time range. A stop in traffic that continues after
     * the range counts only if it could have been detected within the range: by then, it must have
     * lasted long enough, and enough requests must be missing.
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
