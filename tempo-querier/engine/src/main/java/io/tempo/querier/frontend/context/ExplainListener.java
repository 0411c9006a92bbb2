package io.tempo.querier.frontend.context;

import io.tempo.querier.frontend.ResultCache;
import io.tempo.querier.frontend.index.IndexUsageStats;
import io.tempo.querier.job.JobWorkStats;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.plan.ReadPlan;
import io.tempo.querier.sources.TenantSources;

import java.util.List;

/**
 * Is notified of which data a query reads, which it skips, and why, for {@code explain}.
 * Thread-safe.
 */
public interface ExplainListener {

    /** A listener that ignores all events. */
    ExplainListener NONE =
            new ExplainListener() {};

    /**
     * Called with the query's sources, which are valid only during the call. A second call means
     * that the query has restarted, and that earlier events no longer count.
     */
    default void opened(List<TenantSources> sources) {}

    /** Called with the effect of the indexes, before the jobs are planned. */
    default void indexed(IndexUsageStats use) {}

    /** The planner has decided what to read. A query may have several plans. */
    default void planned(ReadPlan plan) {}

    /** Called for a job that did not need to run. */
    default void skipped(PlannedJob job, String reason) {}

    /** A job's result came from the {@link ResultCache}; {@link #done} is told of it as well. */
    default void cached(PlannedJob job) {}

    /** Called for a job that has finished. */
    default void done(PlannedJob job, JobWorkStats work) {}

    /** The query has its answer, or has failed. */
    default void ended(QueryContext query, QueryWorkStats work) {}
}
