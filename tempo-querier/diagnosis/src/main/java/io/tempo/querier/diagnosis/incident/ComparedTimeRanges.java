package io.tempo.querier.diagnosis.incident;

import io.tempo.querier.diagnosis.incident.IncidentReport.Comparison;
import io.tempo.querier.diagnosis.incident.series.StepGrid;

import java.util.Comparator;
import java.util.List;

/**
 * Chooses the two time ranges that the page <i>Changes</i> compares for an incident: the incident's
 * own time, and a healthy time before it.
 */
final class ComparedTimeRanges {

    /**
     * An incident is preferably compared with at least this many time steps before it. A longer
     * incident is compared with a time of its own length, up to {@link StepGrid#USUAL} steps.
     */
    private static final int BASELINE_STEPS = 4 * StepGrid.SLICE;

    private static final int LEAST_BASELINE_STEPS = 6;

    /** A test of a time range, in Unix seconds. */
    @FunctionalInterface
    interface BaselineTest {
        boolean test(long start, long end) throws InterruptedException;
    }

    private ComparedTimeRanges() {}

    /**
     * Chooses the time ranges for comparing an incident with a healthy time before it, the
     * baseline. An incident of more than four steps loses its first and last step, which it covers
     * only in part. The baseline avoids earlier incidents, since the recovery from one would look
     * like a change.
     *
     * @param isTooLong tells whether a baseline has more traces than a comparison needs
     */
    static Comparison of(
            DetectedIncident detected, List<DetectedIncident> detections, BaselineTest isTooLong)
            throws InterruptedException {
        int stepSeconds = detected.series().grid().stepSeconds();
        long length = detected.end() - detected.start();
        long margin = length > 4L * stepSeconds ? stepSeconds : 0;
        long wanted =
                Math.clamp(
                        length,
                        (long) BASELINE_STEPS * stepSeconds,
                        (long) StepGrid.USUAL * stepSeconds);
        long earliest = detected.start() - (long) StepGrid.USUAL * stepSeconds;
        long least = (long) LEAST_BASELINE_STEPS * stepSeconds;
        long to = detected.start();
        // Halving keeps the length the same while compaction changes the estimate of the traces.
        while (wanted >= 2 * least && isTooLong.test(Math.max(0, to - wanted), to)) {
            wanted /= 2;
        }
        long from = to - wanted;
        List<DetectedIncident> ended =
                detections.stream()
                        .filter(one ->
                                !one.isOngoing()
                                        && one.start() < detected.start()
                                        && one.end() <= detected.start() + stepSeconds)
                        .sorted(Comparator.comparingLong(one -> -one.end()))
                        .toList();
        for (DetectedIncident earlier : ended) {
            if (to - earlier.end() > least) {
                from = Math.max(from, earlier.end() + stepSeconds);
            } else if (earlier.start() < to && earlier.start() > earliest && !earlier.isFailing()) {
                to = earlier.start();
                from = to - wanted;
            }
        }
        return new Comparison(
                detected.start() + margin,
                detected.isOngoing() ? detected.end() : detected.end() - margin - 1,
                Math.max(0, from),
                Math.max(0, to - 1));
    }
}
