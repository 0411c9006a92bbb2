package io.tempo.querier.frontend.context;

import io.tempo.querier.frontend.ResultCache;
import io.tempo.querier.frontend.index.IndexUse;
import io.tempo.querier.job.JobWork;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.sources.Sources;

import java.util.List;

/** Is told what is looked at for a query, what is not, and why. Thread-safe. */
public interface Explanation {

    /** Keeps nothing. */
    Explanation NONE =
            new Explanation() {};

    /**
     * The data that there is. Only valid during the call. If it is told again, the query has begun
     * anew, and what was told before does not count.
     */
    default void opened(List<Sources> sources) {}

    /** What indexes did before the jobs were planned. */
    default void indexed(IndexUse use) {}

    /** A job did not have to be done. */
    default void skipped(PlannedJob job, String reason) {}

    /** A job's result came from the {@link ResultCache}; {@link #done} is told of it as well. */
    default void cached(PlannedJob job) {}

    /** A job was done. */
    default void done(PlannedJob job, JobWork work) {}

    /** The query has its answer, or has failed. */
    default void ended(QueryContext query, QueryWork work) {}
}
