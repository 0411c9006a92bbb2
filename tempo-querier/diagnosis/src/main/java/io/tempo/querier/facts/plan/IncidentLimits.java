package io.tempo.querier.facts.plan;

/**
 * Limits how much a search for incidents reads to describe them. Incidents are described one by
 * one, the worst first, each from the traces that occurred during it. In a long range, only a small
 * sample of blocks is read for each incident, and the search stops when it reaches its limit on the
 * number of jobs. Immutable.
 *
 * @param isLong whether the range exceeds six hours, and has too many blocks to give each a job
 * @param isLarge whether the range and the day before it together have too many blocks to give each
 *     a job
 */
public record IncidentLimits(boolean isLong, boolean isLarge) {

    /**
     * Returns whether a further incident is described.
     *
     * @param jobs those that the earlier ones took
     * @param sampled the earlier incidents of errors that had more blocks than their sample
     */
    public boolean allowsMore(int jobs, int sampled) {
        return jobs <= ReadBudget.INCIDENT_JOBS && sampled < ReadBudget.SAMPLED_ERROR_INCIDENTS;
    }

    /**
     * Returns the limit for the traces of an incident that lasted some seconds.
     *
     * @param incidents the number of all that are to be described
     * @param jobs as for {@link #allowsMore}
     */
    public SampleLimit sampleOf(long seconds, int incidents, int jobs) {
        boolean isCostly =
                jobs > ReadBudget.UNSAMPLED_INCIDENT_JOBS
                        || seconds > ReadBudget.UNSAMPLED_INCIDENT_SECONDS;
        if (!isLong && !(isLarge && isCostly)) {
            return ReadBudget.COMPARED_SAMPLE;
        }
        return incidents <= ReadBudget.INCIDENTS_WITH_NEIGHBOURS
                ? ReadBudget.SMALL_SAMPLE.withNeighbours()
                : ReadBudget.SMALL_SAMPLE;
    }
}
