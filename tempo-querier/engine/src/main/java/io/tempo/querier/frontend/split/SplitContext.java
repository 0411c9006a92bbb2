package io.tempo.querier.frontend.split;

import io.tempo.querier.frontend.index.BlockSelector;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.SourceSlice;

import java.util.List;
import java.util.function.BiConsumer;

/**
 * Lets the classes that find split traces access the sources and indexes of the running query. Only
 * the query's thread may use it.
 */
public interface SplitContext {

    /**
     * Lists all sources of the query's tenants.
     *
     * @param leastSources with fewer sources than this, live-stores are omitted, which saves the
     *     request for their time ranges
     */
    List<SourceSlice> listSources(int leastSources) throws InterruptedException;

    /** Returns a selector that asks the indexes of blocks on behalf of the query. */
    BlockSelector selector();

    /** Runs jobs, and passes on their results in the order of the jobs. */
    void runInOrder(List<PlannedJob> jobs, BiConsumer<PlannedJob, JobResult> results)
            throws InterruptedException;

    /** Returns the most memory that {@link #holdPlan} may reserve. */
    long maxPlanBytes();

    /** Reserves so much memory in all for the trace ids in the query's jobs. */
    void holdPlan(long bytes);

    /** Marks the answer as partial, with a message that says what it lacks. */
    void lacks(String what);
}
