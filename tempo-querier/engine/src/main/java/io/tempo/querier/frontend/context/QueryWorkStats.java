package io.tempo.querier.frontend.context;

import io.tempo.core.search.Caveats;
import io.tempo.querier.job.JobWorkStats;

/**
 * What was done for an answer so far.
 *
 * @param jobs that the question was cut into
 * @param completedJobs those that were done, or did not have to be
 * @param blocks blocks among the sources
 * @param blockBytes size of those blocks
 * @param work what queriers did
 * @param caveats the data that was not read. If there is any, not all jobs count as completed
 */
public record QueryWorkStats(
        int jobs,
        int completedJobs,
        int blocks,
        long blockBytes,
        JobWorkStats work,
        Caveats caveats) {}
