package io.tempo.querier.frontend;

import io.tempo.querier.job.JobControl;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.PlannedJob;

import java.util.List;

/**
 * Combines the results of a query's jobs into its response. Each kind of query has its own
 * implementation. Any thread may call {@link #needs} and {@link #floorNanos}; only the query's
 * thread calls the other methods.
 */
@FunctionalInterface
public interface ResultMerger {

    /** Adds the result of a job, or of one of the jobs that it was split into. */
    void merge(PlannedJob job, JobResult result);

    /**
     * Heap bytes of what has been merged. The query reserves them after each result; 0 if {@link
     * #merge} does that itself.
     */
    default long memoryBytes() {
        return 0;
    }

    /** Whether results must be merged in the order of their jobs. */
    default boolean inOrder() {
        return true;
    }

    /** Whether the result of each job goes into the {@link ResultCache}. */
    default boolean cachesResults() {
        return true;
    }

    /** Whether a job can still change the answer. Asked when its turn comes. */
    default boolean needs(PlannedJob job) {
        return true;
    }

    /** See {@link JobControl#floorNanos}. */
    default long floorNanos() {
        return 0;
    }

    /** Returns the policy for how many jobs may start before results show that more are needed. */
    default JobRampUp rampUp(List<PlannedJob> jobs) {
        return JobRampUp.none();
    }
}
