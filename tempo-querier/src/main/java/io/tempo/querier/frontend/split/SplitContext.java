package io.tempo.querier.frontend.split;

import io.tempo.querier.frontend.index.BlockSelector;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.SourceFragments;

import java.util.List;
import java.util.function.BiConsumer;

/**
 * What finding split traces needs from the query that is being answered. For the query's thread.
 */
public interface SplitContext {

    /**
     * Lists all sources of the query's tenants.
     *
     * @param leastSources with fewer sources, live-stores are not asked for their times, and are
     *     left out
     */
    List<SourceFragments> listSources(int leastSources) throws InterruptedException;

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
