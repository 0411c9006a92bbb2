package io.tempo.querier.diagnosis.changes;

/**
 * The last two runs of an application, as {@link AppRunFinder} selects them. Times are Unix
 * seconds, and ends are inclusive.
 *
 * @param service the service whose restart separates the runs
 * @param skippedRuns the runs between the two that had only jobs
 */
public record AppRuns(
        String service,
        long start,
        long end,
        long baselineStart,
        long baselineEnd,
        int skippedRuns) {

    /**
     * The response of {@code /api/changes/runs}.
     *
     * @param runs null if the time range has no two runs, or too many traces to look for them
     * @param reason a sentence that says why {@code runs} is null; otherwise ""
     */
    public record Report(AppRuns runs, String reason) {}
}
