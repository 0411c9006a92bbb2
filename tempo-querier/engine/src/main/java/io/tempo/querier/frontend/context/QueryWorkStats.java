package io.tempo.querier.frontend.context;

import io.tempo.core.search.Caveats;
import io.tempo.querier.job.JobWorkStats;

/**
 * The statistics and warnings of a query so far.
 *
 * @param jobs the number of jobs that the query was split into
 * @param completedJobs the jobs that have finished or were skipped
 * @param blocks blocks among the sources
 * @param blockBytes size of those blocks
 * @param work the summed statistics of the jobs
 * @param caveats the data that was not read. If there is any, not all jobs count as completed
 */
public record QueryWorkStats(
        int jobs,
        int completedJobs,
        int blocks,
        long blockBytes,
        JobWorkStats work,
        Caveats caveats) {}
