package io.tempo.querier.frontend;

import io.tempo.querier.job.JobControl;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.PlannedJob;

import java.util.List;
import java.util.function.BiConsumer;

/**
 * Makes the answer of one kind of query out of the results of its jobs. {@link #needs} and {@link
 * #floorNanos} are called by any thread, the others by the query's.
 */
interface Merger {

    /** Adds the result of a job, or of one of the jobs that it was split into. */
    void merge(PlannedJob job, JobResult result);

    /** Heap bytes of what has been merged. The query reserves them after each result. */
    long memoryBytes();

    /** Whether results must be merged in the order of their jobs. */
    default boolean inOrder() {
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

    /** How many of the jobs may begin before results show that more are needed. */
    default RampUp rampUp(List<PlannedJob> jobs) {
        return RampUp.none();
    }

    /** Passes results, in order, to a consumer that reserves what it keeps. */
    static Merger of(BiConsumer<PlannedJob, JobResult> results) {
        return new Merger() {
            @Override
            public void merge(PlannedJob job, JobResult result) {
                results.accept(job, result);
            }

            @Override
            public long memoryBytes() {
                return 0;
            }
        };
    }
}
