package io.tempo.querier.frontend.index;

import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.PlannedJob;

import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.LongToIntFunction;

/** Runs the index jobs of one query. Only the thread that runs the query may use this class. */
public interface IndexJobs {

    /**
     * Returns which querier each {@link io.tempo.querier.job.QuerierAffinity} key prefers now. The
     * numbers only tell the queriers apart.
     */
    LongToIntFunction preferredQueriers();

    /** Runs jobs, and passes on their results in the same order. Throws what ends the query. */
    void run(List<PlannedJob> jobs, BiConsumer<PlannedJob, JobResult> results)
            throws InterruptedException;

    /** Reserves the heap for a selection of this size; selections follow one another. */
    void holdSelection(long bytes);
}
