package io.tempo.querier.frontend.context;

import io.tempo.querier.frontend.ResultCache;
import io.tempo.querier.frontend.index.IndexUsageStats;
import io.tempo.querier.job.JobWorkStats;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.plan.ReadPlan;
import io.tempo.querier.sources.TenantSources;

import java.util.List;

/** Is told what is looked at for a query, what is not, and why. Thread-safe. */
public interface ExplainListener {

    /** Keeps nothing. */
    ExplainListener NONE =
            new ExplainListener() {};

    /**
     * The data that there is. Only valid during the call. If it is told again, the query has begun
     * anew, and what was told before does not count.
     */
    default void opened(List<TenantSources> sources) {}

    /** What indexes did before the jobs were planned. */
    default void indexed(IndexUsageStats use) {}

    /** The planner has decided what to read. A query may have several plans. */
    default void planned(ReadPlan plan) {}

    /** A job did not have to be done. */
    default void skipped(PlannedJob job, String reason) {}

    /** A job's result came from the {@link ResultCache}; {@link #done} is told of it as well. */
    default void cached(PlannedJob job) {}

    /** A job was done. */
    default void done(PlannedJob job, JobWorkStats work) {}

    /** The query has its answer, or has failed. */
    default void ended(QueryContext query, QueryWorkStats work) {}
}
